package io.murmur.redis.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.redis.rdb.RedisValue;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RdbValueConverterTest {
    private record EmptyPages() implements PageContext {
        @Override
        public TreeShape shape() {
            return TreeShape.DEFAULT;
        }

        @Override
        public @Nullable Page page(PageName name) {
            return null;
        }

        @Override
        public CollectionId newId() {
            return new CollectionId(0, 1, 1);
        }
    }

    @Test
    void restoresDelayedEntries() {
        StreamEntry entry = new StreamEntry(new StreamId(1, 0), List.of(new byte[1], new byte[1]));
        RedisValue.Group delayed = new RedisValue.Group(
                RdbStreamConverter.DELAYED_GROUP,
                StreamId.MAX,
                ConsumerGroup.UNKNOWN,
                List.of(new GroupConsumer(entry.bytes(), 0, GroupConsumer.NEVER_ACTIVE)),
                List.of());
        RedisValue dump =
                new RedisValue.Stream(List.of(), new StreamHistory(StreamId.MIN, StreamId.MIN, 0), List.of(delayed));

        assertThat(RdbValueConverter.fromRedis(dump, new EmptyPages()).isCollection())
                .isTrue();
    }
}
