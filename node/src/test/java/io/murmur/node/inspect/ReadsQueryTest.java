package io.murmur.node.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Counters;
import io.murmur.node.inspect.ReadsQuery.Answer;
import io.murmur.quorum.common.QuorumCounter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReadsQueryTest {

    private final Counters<QuorumCounter> shard = new Counters<>(QuorumCounter.class);
    private final ReadsQuery query = new ReadsQuery(() -> CompletableFuture.completedFuture(List.of(shard, shard)));

    @Test
    void coversTheCurrentAndThePreviousPeriodOfAllShards() {
        shard.add(QuorumCounter.READS, 100);
        query.startPeriod();
        shard.add(QuorumCounter.READS, 10);
        shard.add(QuorumCounter.READS_IN_ZONE, 9);
        assertThat(query.answerLocally()).isCompletedWithValue(new Answer(220, 18));

        query.startPeriod();
        assertThat(query.answerLocally()).isCompletedWithValue(new Answer(20, 18));

        query.startPeriod();
        assertThat(query.answerLocally()).isCompletedWithValue(new Answer(0, 0));
    }

    @Test
    void weighsNodesByTheirReads() {
        assertThat(query.merge(Map.of("a", new Answer(90, 75), "b", new Answer(10, 0)), KeyNames.visibleTo(null)))
                .hasToString("{\"reads\":100,\"readsInZone\":75,\"shareInZone\":0.75}");
    }

    @Test
    void hasNoShareWithoutReads() {
        assertThat(query.merge(Map.of("a", new Answer(0, 0)), KeyNames.visibleTo(null))
                        .get("shareInZone")
                        .isNull())
                .isTrue();
    }
}
