package io.murmur.protocol.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import java.time.Duration;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ConsumerGroupStateTest {

    private static final ConsumerStateEntry<ConsumerGroupState> ENTRY = ConsumerStateEntry.group("cache", "group");

    private static ChangePosition at(long number) {
        return new ChangePosition(1, number, 1000 + number, ClientReply.Keys.NO_SLOT, null, 0);
    }

    /** Members join, commit, pause and leave in random order, each acting on a possibly stale assignment. */
    @Property(tries = 20, seed = "1")
    void rebalancesEvenlyWithoutRevokingFromLiveMembers(@ForAll long seed) {
        Random random = new Random(seed);
        int members = 1 + random.nextInt(20);
        Map<String, Map<Integer, ChangePosition>> lastAssignments = new HashMap<>();
        ConsumerGroupState group = ConsumerGroupState.NEW;
        long now = 0;
        for (int step = 1; step <= 100; step++) {
            now += random.nextInt(4000);
            String member = "m" + random.nextInt(members);
            ChangePosition reached = at(step);
            Map<Integer, ChangePosition> own = lastAssignments.getOrDefault(member, new HashMap<>());
            own.replaceAll((share, previous) -> reached);
            ConsumerGroupState saved = group.withCommit(member, own, now);
            ConsumerGroupState next = random.nextInt(10) == 0 ? saved.without(member) : saved.balanced(member);
            for (int share = 0; share < ConsumerGroupState.SHARES; share++) {
                ConsumerGroupState.Share before = group.shares().get(share);
                boolean isOwn = before.holder().equals(member);
                assertThat(next.shares().get(share).position()).isEqualTo(isOwn ? reached : before.position());
                if (!isOwn && group.liveMembers(now).containsKey(before.holder())) {
                    assertThat(next.shares().get(share)).isEqualTo(before);
                }
            }
            lastAssignments.put(member, next.sharesOf(member));
            group = ENTRY.decode(ENTRY.encode(next));
            assertThat(group).isEqualTo(next);
        }

        // Three rounds: members join, release surplus shares, and acquire unassigned shares.
        for (int turn = 0; turn < 3 * members; turn++) {
            group = group.withCommit("m" + turn % members, Map.of(), now).balanced("m" + turn % members);
        }
        IntSummaryStatistics parts = group.members().keySet().stream()
                .map(group::sharesOf)
                .mapToInt(Map::size)
                .summaryStatistics();
        assertThat(parts.getSum()).isEqualTo(ConsumerGroupState.SHARES);
        assertThat(parts.getMax() - parts.getMin()).isLessThanOrEqualTo(1);
    }

    @Test
    void reassignsSharesAfterSessionTimeout() {
        ConsumerGroupState group =
                ConsumerGroupState.NEW.withCommit("a", Map.of(), 0).balanced("a");
        assertThat(group.withCommit("b", Map.of(), 30_000).balanced("b").sharesOf("b"))
                .isEmpty();
        assertThat(group.withCommit("b", Map.of(), 30_001).balanced("b").sharesOf("b"))
                .hasSize(ConsumerGroupState.SHARES);
    }

    @Test
    @Tag("random")
    void rebalancesUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(5), this::rebalancesEvenlyWithoutRevokingFromLiveMembers);
    }
}
