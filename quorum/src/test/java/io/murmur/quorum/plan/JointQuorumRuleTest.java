package io.murmur.quorum.plan;

import static io.murmur.quorum.Layouts.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.Layouts;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;

/** Compares joint quorum rules with a reference implementation, for random owner lists in up to three regions. */
class JointQuorumRuleTest {

    private static final String SEED = "20260101";
    private static final int TRIES = 600;

    /** Levels whose read and write quorums intersect. */
    private static final List<Consistency> MAJORITIES =
            List.of(Consistency.QUORUM, Consistency.LOCAL_QUORUM, Consistency.EACH_QUORUM, Consistency.ALL);

    /** Two random owner lists, which may be equal or disjoint. */
    private static final class Change {
        final Random random;
        final List<Member> members;
        final List<NodeId> current;
        final List<NodeId> next;
        final Ring joint;
        final ReplicaPlan plan;

        Change(long seed) {
            random = new Random(seed);
            int[] regions = new int[1 + random.nextInt(3)];
            for (int region = 0; region < regions.length; region++) {
                regions[region] = 2 + random.nextInt(4 - regions.length + 1);
            }
            members = Layouts.members(regions);
            current = anyOf(members);
            next = random.nextInt(4) == 0 ? shuffled(current) : anyOf(members);
            joint = Layouts.moving(2, members, current, next);
            plan = Layouts.plan(joint, 1);
        }

        private List<NodeId> anyOf(List<Member> all) {
            List<NodeId> ids = shuffled(all.stream().map(Member::id).toList());
            return List.copyOf(ids.subList(0, 1 + random.nextInt(Math.min(5, ids.size()))));
        }

        private List<NodeId> shuffled(List<NodeId> ids) {
            List<NodeId> shuffled = new ArrayList<>(ids);
            Collections.shuffle(shuffled, random);
            return shuffled;
        }

        Set<NodeId> nodeIds(int indexes) {
            Set<NodeId> nodeIds = new HashSet<>();
            for (int index = 0; index < plan.size(); index++) {
                if ((indexes & (1 << index)) != 0) {
                    nodeIds.add(plan.node(index));
                }
            }
            return nodeIds;
        }

        int[] anyOrder() {
            int[] order = new int[plan.size()];
            for (int i = 0; i < order.length; i++) {
                int other = random.nextInt(i + 1);
                order[i] = order[other];
                order[other] = i;
            }
            return order;
        }

        /** Evaluates a level for one list, using node ids instead of bit masks. */
        boolean meets(Consistency level, List<NodeId> list, Set<NodeId> answered) {
            long size = list.size();
            long got = count(list, answered, null);
            String local = joint.regionOf(node(1));
            return switch (level) {
                case Consistency.Count count -> got >= count.replicas();
                case Consistency.Named nodeIds ->
                    switch (nodeIds) {
                        case ANY, ONE -> got >= 1;
                        case TWO -> got >= 2;
                        case THREE -> got >= 3;
                        case QUORUM, SERIAL -> 2 * got > size;
                        case ALL -> got == size;
                        case LOCAL_ONE -> count(list, answered, local) >= 1;
                        case LOCAL_QUORUM, LOCAL_SERIAL -> 2 * count(list, answered, local) > count(list, list, local);
                        case EACH_QUORUM ->
                            list.stream()
                                    .map(joint::regionOf)
                                    .allMatch(region -> 2 * count(list, answered, region) > count(list, list, region));
                    };
            };
        }

        private long count(List<NodeId> list, Collection<NodeId> among, @Nullable String region) {
            return list.stream()
                    .filter(among::contains)
                    .filter(id -> region == null || region.equals(joint.regionOf(id)))
                    .count();
        }

        boolean meetsJoint(Consistency level, Set<NodeId> answered) {
            return meets(level, current, answered) && meets(level, next, answered);
        }
    }

    @Provide
    Arbitrary<Consistency> levels() {
        return Arbitraries.oneOf(
                Arbitraries.of(Consistency.Named.values()),
                Arbitraries.integers().between(1, 6).map(Consistency.Count::new));
    }

    @Provide
    Arbitrary<Consistency> majorities() {
        return Arbitraries.of(MAJORITIES);
    }

    @Property(seed = SEED, tries = TRIES)
    void ruleMatchesReferenceForBothLists(@ForAll long seed, @ForAll("levels") Consistency level) {
        Change change = new Change(seed);
        QuorumRule rule = QuorumRule.of(level, change.plan);

        for (int owners = 0; owners <= change.plan.all(); owners++) {
            boolean met = rule.isMetBy(owners, change.plan);
            assertThat(met).isEqualTo(change.meetsJoint(level, change.nodeIds(owners)));
            assertThat(rule.counted(owners, change.plan) >= rule.required(owners, change.plan))
                    .as("counted >= required exactly when the rule is met")
                    .isEqualTo(met);
            assertThat(rule.counted(owners, change.plan)).isLessThanOrEqualTo(Integer.bitCount(owners));
        }
    }

    /** Joint consensus: the quorums of consecutive rings intersect. */
    @Property(seed = SEED, tries = TRIES)
    void jointQuorumIntersectsQuorumsOfOldAndNewRing(@ForAll long seed, @ForAll("majorities") Consistency level) {
        Change change = new Change(seed);
        ReplicaPlan joint = change.plan;
        QuorumRule inBoth = QuorumRule.of(level, joint);
        for (List<NodeId> list : List.of(change.current, change.next)) {
            ReplicaPlan rest = Layouts.plan(Layouts.owning(1, change.members, list), 1);
            QuorumRule atRest = QuorumRule.of(level, rest);
            for (int some = 0; some <= joint.all(); some++) {
                if (!inBoth.isMetBy(some, joint)) {
                    continue;
                }
                int others = rest.all();
                for (NodeId owner : change.nodeIds(some)) {
                    int index = rest.indexOf(owner);
                    others &= index < 0 ? -1 : ~(1 << index);
                }
                assertThat(atRest.isMetBy(others, rest))
                        .as("%s of %s without any of %s", level, list, change.nodeIds(some))
                        .isFalse();
            }
        }
    }

    @Property(seed = SEED, tries = TRIES / 3)
    void nearestSetIsSufficientAndMinimal(@ForAll long seed, @ForAll("levels") Consistency level) {
        Change change = new Change(seed);
        ReplicaPlan plan = change.plan;
        QuorumRule rule = QuorumRule.of(level, plan);
        int candidates = change.random.nextBoolean() ? plan.all() : change.random.nextInt(plan.all() + 1);

        int chosen = rule.nearest(candidates, change.anyOrder(), plan);

        assertThat(chosen & ~candidates).isZero();
        int smallest = Integer.MAX_VALUE;
        for (int some = candidates; some > 0; some = (some - 1) & candidates) {
            if (rule.isMetBy(some, plan)) {
                smallest = Math.min(smallest, Integer.bitCount(some));
            }
        }
        assertThat(rule.isMetBy(chosen, plan)).isEqualTo(smallest != Integer.MAX_VALUE);
        if (smallest != Integer.MAX_VALUE) {
            assertThat(Integer.bitCount(chosen)).isEqualTo(smallest);
        }
    }

    /** Justifies choosing replacement replicas greedily. */
    @Property(seed = SEED, tries = TRIES)
    void addingReplicasStepwiseReachesQuorumWheneverPossible(@ForAll long seed, @ForAll("levels") Consistency level) {
        Change change = new Change(seed);
        ReplicaPlan plan = change.plan;
        QuorumRule rule = QuorumRule.of(level, plan);
        int possible = change.random.nextInt(plan.all() + 1);
        int have = possible & change.random.nextInt();
        int[] order = change.anyOrder();

        for (int further = rule.additionalReplicas(have, possible & ~have, order, plan);
                further != 0;
                further = rule.additionalReplicas(have, possible & ~have, order, plan)) {
            assertThat(further & (have | ~possible)).isZero();
            assertThat(Integer.bitCount(further)).isLessThanOrEqualTo(plan.listCount());
            have |= further;
        }

        assertThat(rule.isMetBy(have, plan)).isEqualTo(rule.isMetBy(possible, plan));
    }

    @Property(seed = SEED, tries = TRIES)
    void additionalReplicasRestoreQuorumAfterOneFailure(@ForAll long seed, @ForAll("levels") Consistency level) {
        Change change = new Change(seed);
        ReplicaPlan plan = change.plan;
        QuorumRule rule = QuorumRule.of(level, plan);
        int[] order = change.anyOrder();
        int chosen = rule.nearest(plan.all(), order, plan);
        int rejecting = order[change.random.nextInt(order.length)];
        int left = chosen & ~(1 << rejecting);
        int candidates = plan.all() & ~chosen & ~(1 << rejecting);

        int further = rule.additionalReplicas(left, candidates, order, plan);

        assertThat(rule.isMetBy(left | further, plan)).isEqualTo(rule.isMetBy(left | candidates, plan));
    }

    @Property(seed = SEED, tries = TRIES)
    void roundMatchesReferenceForBothLists(@ForAll long seed, @ForAll("levels") Consistency level) {
        Change change = new Change(seed);
        ReplicaPlan plan = change.plan;
        int possible = change.random.nextInt(plan.all() + 1);
        CountingRound responses = new CountingRound(plan, level, possible);
        int acknowledged = 0;
        int lost = plan.all() & ~possible;
        for (int step = 0; step < 12; step++) {
            int index = change.random.nextInt(plan.size());
            int bit = 1 << index;
            if (change.random.nextBoolean()) {
                responses.onSuccess(index);
                acknowledged |= bit;
                lost &= ~bit;
            } else {
                responses.onFailure(index);
                lost |= bit & ~acknowledged;
            }
            assertThat(responses.isMet()).isEqualTo(change.meetsJoint(level, change.nodeIds(acknowledged)));
            assertThat(responses.cannotSucceed())
                    .isEqualTo(!change.meetsJoint(level, change.nodeIds(plan.all() & ~lost)));
        }
    }

    @Property(seed = SEED, tries = TRIES)
    void planCombinesOldAndNewOwnersWithoutDuplicates(@ForAll long seed) {
        Change change = new Change(seed);
        ReplicaPlan plan = change.plan;

        Set<NodeId> union = new HashSet<>(change.current);
        union.addAll(change.next);
        assertThat(plan.owners()).doesNotHaveDuplicates().containsExactlyInAnyOrderElementsOf(union);
        assertThat(plan.owners().subList(0, change.current.size())).isEqualTo(change.current);
        boolean areEqual = new HashSet<>(change.current).equals(new HashSet<>(change.next));
        assertThat(plan.listCount()).isEqualTo(areEqual ? 1 : 2);
        assertThat(change.nodeIds(plan.list(0))).isEqualTo(new HashSet<>(change.current));
        assertThat(change.nodeIds(plan.list(plan.listCount() - 1))).isEqualTo(new HashSet<>(change.next));
        assertThat(plan.epoch()).isEqualTo(2);
    }
}
