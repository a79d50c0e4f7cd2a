package io.murmur.protocol.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class FollowerGroupTest {

    private static final FollowerEntry<FollowerGroup> ENTRY = FollowerEntry.group("cache", "group");

    private static ChangePosition at(long number) {
        return new ChangePosition(1, number, 1000 + number, ClientReply.Keys.NO_SLOT, null, 0);
    }

    /** Members come, work, stand still and leave in any order. Each goes by what it last heard. */
    @Property(tries = 200)
    void noShareIsTakenFromTheLivingOrMovedByOthersAndAllAreSharedInTheEnd(@ForAll long seed) {
        Random random = new Random(seed);
        int members = 1 + random.nextInt(20);
        Map<String, Map<Integer, ChangePosition>> believed = new HashMap<>();
        FollowerGroup group = FollowerGroup.NEW;
        long now = 0;
        for (int step = 1; step <= 100; step++) {
            now += random.nextInt(4000);
            String member = "m" + random.nextInt(members);
            ChangePosition reached = at(step);
            Map<Integer, ChangePosition> own = believed.getOrDefault(member, new HashMap<>());
            own.replaceAll((share, former) -> reached);
            FollowerGroup saved = group.saved(member, own, now);
            FollowerGroup next = random.nextInt(10) == 0 ? saved.without(member) : saved.balanced(member);
            for (int share = 0; share < FollowerGroup.SHARES; share++) {
                FollowerGroup.Share before = group.shares().get(share);
                boolean isOwn = before.holder().equals(member);
                assertThat(next.shares().get(share).position()).isEqualTo(isOwn ? reached : before.position());
                if (!isOwn && group.living(now).containsKey(before.holder())) {
                    assertThat(next.shares().get(share)).isEqualTo(before);
                }
            }
            believed.put(member, next.sharesOf(member));
            group = ENTRY.decode(ENTRY.encode(next));
            assertThat(group).isEqualTo(next);
        }

        // All join, all give up what is too much, all take what is free.
        for (int turn = 0; turn < 3 * members; turn++) {
            group = group.saved("m" + turn % members, Map.of(), now).balanced("m" + turn % members);
        }
        IntSummaryStatistics parts = group.members().keySet().stream()
                .map(group::sharesOf)
                .mapToInt(Map::size)
                .summaryStatistics();
        assertThat(parts.getSum()).isEqualTo(FollowerGroup.SHARES);
        assertThat(parts.getMax() - parts.getMin()).isLessThanOrEqualTo(1);
    }

    @Test
    void theSharesOfASilentMemberGoToAnother() {
        FollowerGroup group = FollowerGroup.NEW.saved("a", Map.of(), 0).balanced("a");
        assertThat(group.saved("b", Map.of(), 30_000).balanced("b").sharesOf("b"))
                .isEmpty();
        assertThat(group.saved("b", Map.of(), 30_001).balanced("b").sharesOf("b"))
                .hasSize(FollowerGroup.SHARES);
    }
}
