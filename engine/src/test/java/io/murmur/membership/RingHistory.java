package io.murmur.membership;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.CacheSteps;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.Transition;
import io.murmur.simulation.Violation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Records the rings that all nodes adopt, and checks the consensus invariants on them. */
final class RingHistory {

    private final Consumer<Violation> violations;
    private final TreeMap<Long, Ring> byEpoch = new TreeMap<>();
    private final Map<NodeId, Long> newest = new LinkedHashMap<>();

    RingHistory(Consumer<Violation> violations) {
        this.violations = violations;
    }

    /** Records that a node adopted a ring or loaded it from disk. */
    void adopted(NodeId node, Ring ring) {
        Long previous = newest.put(node, ring.epoch());
        if (previous != null && ring.epoch() < previous) {
            violated("epochs never regress", node + " had the ring of epoch " + previous + " and has " + ring);
        }
        Ring known = byEpoch.putIfAbsent(ring.epoch(), ring);
        if (known != null && !known.equals(ring)) {
            violated("an epoch has one ring", known + " and " + ring);
        }
    }

    /** Records that a node started without a ring. */
    void startedWithoutRing(NodeId node) {
        if (newest.containsKey(node)) {
            violated("epochs never regress", node + " had the ring of epoch " + newest.get(node) + " and has none");
        }
    }

    /** Checks that each ring follows from its predecessor by one valid step. */
    void check() {
        Ring before = null;
        for (Ring ring : byEpoch.values()) {
            if (before == null ? ring.epoch() != 1 : ring.epoch() != before.epoch() + 1 || !isStep(before, ring)) {
                violated("consecutive rings differ by one step", before + " and " + ring);
            }
            before = ring;
        }
    }

    long epochs() {
        return byEpoch.size();
    }

    /** Returns whether the step was in progress or complete in any ring. */
    boolean contains(RingUpdate step) {
        return byEpoch.values().stream().anyMatch(ring -> shows(ring, step));
    }

    private static boolean shows(Ring ring, RingUpdate step) {
        Transition transition = ring.transition();
        return (transition != null && step.equals(new RingUpdate.Change(transition.change()))) || step.isApplied(ring);
    }

    private static boolean isStep(Ring before, Ring ring) {
        List<RingChange> possible = new ArrayList<>();
        if (ring.transition() != null) {
            possible.add(ring.transition().change());
        }
        if (before.transition() != null) {
            possible.add(new RingChange.Abort(before.transition().change().subject()));
        }
        for (Member member : ring.participants()) {
            possible.add(new RingChange.Relocate(member.id(), member.host(), member.port()));
            possible.add(new RingChange.Move(member.id(), member.zone(), member.weight()));
            possible.add(new RingChange.Join(member));
        }
        for (Member member : before.members()) {
            possible.add(new RingChange.Leave(member.id()));
            for (Member by : ring.members()) {
                possible.add(new RingChange.Replace(member.id(), by)); // One step if no data moves.
            }
        }
        Set<String> names = new TreeSet<>(before.caches().keySet());
        names.addAll(ring.caches().keySet());
        return names.stream().anyMatch(name -> isStep(before, ring, name))
                || possible.stream().anyMatch(change -> leadsTo(ring, () -> RingSteps.start(before, change)))
                || RingSteps.pendingNodes(before).stream()
                        .anyMatch(node -> leadsTo(ring, () -> RingSteps.synced(before, node)));
    }

    /** Returns whether one change to {@code cache} turns {@code before} into {@code ring}. */
    private static boolean isStep(Ring before, Ring ring, String cache) {
        List<CacheChange> possible =
                new ArrayList<>(List.of(new CacheChange.Close(cache), new CacheChange.Drop(cache)));
        CacheSettings previous = before.caches().get(cache);
        CacheSettings now = ring.caches().get(cache);
        if (now != null) {
            possible.add(previous == null ? new CacheChange.Create(now) : new CacheChange.Alter(previous, now));
        }
        return possible.stream().anyMatch(change -> leadsTo(ring, () -> CacheSteps.change(before, change)));
    }

    private interface RingSupplier {
        Ring step() throws RingSteps.Refused;
    }

    private static boolean leadsTo(Ring ring, RingSupplier supplier) {
        try {
            return supplier.step().equals(ring);
        } catch (RingSteps.Refused e) {
            return false;
        }
    }

    private void violated(String invariant, String detail) {
        violations.accept(new Violation(invariant, detail));
    }
}
