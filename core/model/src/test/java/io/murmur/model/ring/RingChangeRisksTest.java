package io.murmur.model.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.RingSteps.Refused;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The name of a node consists of its region, its zone and a number. */
class RingChangeRisksTest {
    private static NodeId id(String name) {
        return new NodeId(1, name.hashCode());
    }

    private static Member member(String name) {
        return new Member(id(name), name, name, 7000, name.substring(0, 1), name.substring(1, 2), 1);
    }

    private static Ring ring(String names, int replicasOfCache) {
        return RingPlanner.first(
                        16,
                        3,
                        Arrays.stream(names.split(" "))
                                .map(RingChangeRisksTest::member)
                                .toList())
                .withCaches(List.of(CacheSettings.named("c").withReplicas(replicasOfCache)), List.of());
    }

    private static List<String> risks(Ring ring, RingChange change) throws Refused {
        return RingChangeRisks.of(ring, change, node -> false);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ea1 ea2 eb1 eb2 ec1         | ec1 | zone 'e/a' would then leave no quorum for 8
            ea1 eb1 ec1                 | ec1 | node 'ea1' would then leave no quorum for 16
            ea1 ea2 ea3 eb1             | eb1 | zone 'e/a' would then leave no replica for 16
            ea1 ea2 eb1 ec1 wa1 wb1 wc1 | ec1 | zone 'e/a' would then leave no quorum for 16
            ea1 eb1 ec1 wa1             | wa1 | region 'e' would then leave no replica for 16
            """)
    void reportsFailureThatIsNoLongerTolerated(String nodes, String leaving, String risk) throws Refused {
        assertThat(risks(ring(nodes, 3), new RingChange.Leave(id(leaving))))
                .containsExactly("a failure of " + risk + " of 16 partitions of caches 'c', 'murmur.locks'");
    }

    @ParameterizedTest
    @CsvSource({"ea1 ea2 eb1 ec1", "ea1 eb1 ec1 ed1", "ea1 ea2 ea3 ea4", "ea1 ea2 eb1 eb2"})
    void leaveThatKeepsToleranceHasNoRisk(String nodes) throws Refused {
        for (int replicas = 1; replicas <= 3; replicas++) {
            assertThat(risks(ring(nodes, replicas), new RingChange.Leave(id("ea1"))))
                    .isEmpty();
        }
    }

    @Test
    void checksEveryKindOfChangeUnlessItHasStarted() throws Refused {
        Ring ring = ring("ea1 ea2 eb1 eb2 ec1", 3);
        for (RingChange change : List.of(
                new RingChange.Remove(id("ec1")),
                new RingChange.Move(id("ec1"), "a", 1),
                new RingChange.Replace(id("ec1"), member("ea3")),
                new RingChange.SetReplicas(null, 4),
                new RingChange.SetReplicas("c", 2))) {
            assertThat(risks(ring, change)).singleElement().asString().contains("no quorum");
            Ring started = RingSteps.start(ring, change);
            assertThat(risks(started, change)).isEmpty();
            assertThat(risks(started, new RingChange.Abort(change.subject()))).isEmpty();
        }
    }

    @Test
    void reportsEntriesThatOnlyTheDeadNodeHas() throws Refused {
        for (RingChange change :
                List.of(new RingChange.Remove(id("ed1")), new RingChange.Replace(id("ed1"), member("ed2")))) {
            assertThat(risks(ring("ea1 eb1 ec1 ed1", 1), change))
                    .containsExactly("all entries would be lost in 4 of 16 partitions of cache 'c'");
        }
    }

    @Test
    void reportsDeadNodeThatMustReceiveData() throws Refused {
        assertThat(RingChangeRisks.of(ring("ea1 ea2 eb1 ec1", 3), new RingChange.Leave(id("ea1")), id("ea2")::equals))
                .singleElement()
                .asString()
                .startsWith("'ea2' is down");
    }

    @Test
    void reportsDeadSourceOnlyIfTheOthersDoNotSuffice() throws Refused {
        RingChange leave = new RingChange.Leave(id("ea1"));
        RingChange replace = new RingChange.Replace(id("ec1"), member("ec2"));
        Predicate<NodeId> isDead = id("ea1")::equals;

        assertThat(RingChangeRisks.of(ring("ea1 ea2 eb1 ec1", 3), leave, isDead))
                .isEmpty();
        assertThat(RingChangeRisks.of(ring("ea1 ea2 eb1 ec1", 1), leave, isDead))
                .singleElement()
                .asString()
                .startsWith("'ea1' is down");
        assertThat(RingChangeRisks.of(ring("ea1 eb1 ec1", 3), replace, isDead))
                .singleElement()
                .asString()
                .startsWith("'ea1' is down");
    }
}
