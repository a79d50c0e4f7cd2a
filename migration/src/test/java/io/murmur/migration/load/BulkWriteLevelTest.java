package io.murmur.migration.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.ConsistencyLevel;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Database;
import io.murmur.model.Durability;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BulkWriteLevelTest {

    @ParameterizedTest
    @CsvSource({"ONE, QUORUM", "LOCAL_QUORUM, QUORUM", "SERIAL, QUORUM", "THREE, THREE", "ALL, ALL"})
    void writesAtQuorumUnlessCacheNeedsMore(String ofCache, String expected) {
        List<Member> members = IntStream.rangeClosed(1, 3)
                .mapToObj(i -> new Member(new NodeId(0, i), "n" + i, "host", 7000 + i, "region", "zone" + i, 1))
                .toList();
        CacheSettings cache =
                new CacheSettings("cache", 3, Consistency.ONE, Consistency.parse(ofCache), Durability.FSYNC, null);
        Ring ring = new Ring(
                        1,
                        1,
                        3,
                        members,
                        List.of(members.stream().map(Member::id).toList()))
                .withCaches(List.of(cache), List.of());

        assertThat(BulkEntryWriter.level(ring, "cache")).isEqualTo(ConsistencyLevel.parse(expected));
        assertThat(BulkEntryWriter.level(ring, new Database("cache", 1).cache()))
                .isEqualTo(ConsistencyLevel.parse(expected));
        assertThat(BulkEntryWriter.level(ring, "unknown")).isEqualTo(ConsistencyLevel.QUORUM);
    }
}
