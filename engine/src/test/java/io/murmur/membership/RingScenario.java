package io.murmur.membership;

import static io.murmur.simulation.BoundedCaches.withSizeLimit;

import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.simulation.NetworkConditions;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One simulation run. Nodes create a cluster and receive random change requests during crashes and network faults.
 * After the faults stop, all nodes must converge on one stable ring and still accept changes.
 */
final class RingScenario {

    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);

    private final World world;
    private final RandomGenerator random;
    private final ConsensusMutant mutant;
    private final List<NodeId> nodes;
    private final SeedLookup lookup;
    private final int seeds;
    private final ClusterFounding.InitialSettings terms;
    private final RingHistory history;
    private final Map<NodeId, MembershipProcess> processes = new LinkedHashMap<>();
    private final List<Submission> submissions = new ArrayList<>();
    private final long gapMillis;
    private int weights = 1;
    private boolean areFaultsStopped;

    /** Which nodes a node takes for the seeds. */
    enum SeedLookup {
        /** All nodes list the same seeds. */
        LISTED,
        /** One name stands for all nodes, and each lookup returns a random majority of them. */
        MAJORITY,
        /** Each lookup returns at most half of the nodes, which is unsafe. */
        HALF
    }

    /** An operator's request and its result. */
    private static final class Submission {
        final RingUpdate step;
        final MembershipProcess process;

        @Nullable
        RingChangeResult result;

        Submission(RingUpdate step, MembershipProcess process) {
            this.step = step;
            this.process = process;
        }
    }

    private RingScenario(long seed, ConsensusMutant mutant, Transcript transcript) {
        this(seed, mutant, SeedLookup.LISTED, transcript);
    }

    private RingScenario(long seed, ConsensusMutant mutant, SeedLookup lookup, Transcript transcript) {
        this.lookup = lookup;
        this.world = new World(seed, WorldSettings.DEFAULT, this::start, transcript);
        this.random = world.newRandom();
        this.mutant = mutant;
        this.nodes = Nodes.ids(random.nextInt(3, 8));
        this.seeds = switch (lookup) {
            case LISTED -> random.nextInt(1, 4);
            case MAJORITY -> nodes.size() / 2 + 1;
            case HALF -> nodes.size() / 2;
        };
        this.terms = new ClusterFounding.InitialSettings(
                Nodes.PARTITIONS,
                random.nextInt(1, 4),
                random.nextInt(1, nodes.size() + 1),
                seeds,
                List.of(),
                Map.of());
        this.history = new RingHistory(world::violation);
        this.gapMillis = random.nextLong(30, 600);
        for (int node = 0; node < nodes.size(); node++) {
            world.addNode(nodes.get(node), Nodes.name(node));
        }
    }

    static List<Violation> run(long seed, ConsensusMutant mutant) {
        return new RingScenario(seed, mutant, Transcript.NONE).run();
    }

    static List<Violation> run(long seed, SeedLookup lookup) {
        return new RingScenario(seed, ConsensusMutant.NONE, lookup, Transcript.NONE).run();
    }

    /** Runs a seed and returns a hash of its events. */
    static long digest(long seed) {
        RingScenario scenario = new RingScenario(seed, ConsensusMutant.NONE, Transcript.NONE);
        scenario.run();
        return scenario.world.digest();
    }

    static List<Violation> replay(long seed, ConsensusMutant mutant) {
        return new RingScenario(seed, mutant, Transcript.to(System.out::println)).run();
    }

    /** Runs a seed and returns the number of rings adopted. */
    static long epochs(long seed) {
        RingScenario scenario = new RingScenario(seed, ConsensusMutant.NONE, Transcript.NONE);
        scenario.run();
        return scenario.history.epochs();
    }

    private MembershipProcess start(NodeEnvironment environment) throws Exception {
        NodeId self = environment.id();
        int number = nodes.indexOf(self);
        MembershipProcess process = new MembershipProcess(environment, mutant, ring -> history.adopted(self, ring));
        if (process.ring() == null) {
            history.startedWithoutRing(self);
        }
        processes.put(self, process);
        // Occasionally restart the node on a different port.
        Member member = Nodes.member(number);
        int port = random.nextInt(8) == 0 ? random.nextInt(7000, 8000) : member.port();
        return process.founding(terms, this::discovered)
                .joining(new Member(
                        self, member.name(), member.host(), port, member.region(), member.zone(), member.weight()))
                .gossiping(nodes);
    }

    /** Returns a discovery view that never reports a ring, so that only consensus prevents a second first ring. */
    private ClusterFounding.Discovered discovered() {
        List<Member> ringless = new ArrayList<>();
        for (int node = 0; node < nodes.size(); node++) {
            MembershipProcess process = processes.get(nodes.get(node));
            if (process != null && process.ring() == null && random.nextInt(4) > 0) {
                ringless.add(Nodes.member(node));
            }
        }
        List<NodeId> resolved = new ArrayList<>(nodes);
        if (lookup != SeedLookup.LISTED) {
            Collections.shuffle(resolved, random);
        }
        return new ClusterFounding.Discovered(
                ringless, resolved.subList(0, seeds), false, ClusterVersion.SUPPORTED.newest());
    }

    private List<Violation> run() {
        scheduleFaults();
        world.startAll();
        scheduleChanges();
        world.run(Duration.ofSeconds(random.nextInt(5, 25)));
        areFaultsStopped = true;
        world.heal();
        expectEventually("every change gets a result", this::allHaveResults);
        // Give voters time to complete abandoned proposals.
        world.run(Duration.ofMillis(3 * MembershipProcess.SETTINGS.finishMillis()));
        expectEventually("all nodes converge on a stable ring", this::isStable);
        Submission one = Objects.requireNonNull(submit(nodes.get(random.nextInt(nodes.size())), moveOfAMember()));
        Submission other = Objects.requireNonNull(submit(nodes.get(random.nextInt(nodes.size())), moveOfAMember()));
        expectEventually("two concurrent changes both get a result", this::allHaveResults);
        if (!(one.result instanceof RingChangeResult.Started) && !(other.result instanceof RingChangeResult.Started)) {
            world.violation(new Violation("one of two changes starts", one.result + " and " + other.result));
        }
        expectEventually("the ring stabilizes again", this::isStable);
        history.check();
        submissions.forEach(this::checkResult);
        return world.violations();
    }

    private void expectEventually(String description, BooleanSupplier condition) {
        // Poll at intervals, because a check costs more than a simulated event.
        long end = world.nowNanos() + RECOVERY_TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (world.nowNanos() > end) {
                world.violation(new Violation(description, "not within " + RECOVERY_TIMEOUT + ": " + state()));
                return;
            }
            world.run(Duration.ofMillis(100));
        }
    }

    private String state() {
        StringBuilder state = new StringBuilder();
        processes.forEach((node, process) -> state.append(node.abbreviated())
                .append(' ')
                .append(world.isUp(node) ? "" : "down ")
                .append(process.ring())
                .append(' ')
                .append(process.progress())
                .append("; "));
        return state.toString();
    }

    private boolean isStable() {
        Ring ring = null;
        for (NodeId node : nodes) {
            MembershipProcess process = processes.get(node);
            if (!world.isUp(node) || process == null || process.ring() == null) {
                return false;
            }
            Ring local = process.ring();
            if (local.transition() != null
                    || process.wantsToJoin(node)
                    || (ring != null && local.epoch() != ring.epoch())) {
                return false;
            }
            ring = local;
        }
        return true;
    }

    private boolean allHaveResults() {
        return submissions.stream()
                .allMatch(one -> one.result != null
                        || processes.values().stream().noneMatch(process -> process.equals(one.process)));
    }

    private void checkResult(Submission one) {
        // These changes are unique within a run, so a ring that contains one must result from this request.
        boolean isUnique = switch (one.step) {
            case RingUpdate.Change change ->
                change.change() instanceof RingChange.Move || change.change() instanceof RingChange.Relocate;
            case RingUpdate.Caches caches ->
                caches.change() instanceof CacheChange.Create || caches.change() instanceof CacheChange.Alter;
            default -> false;
        };
        if (one.result instanceof RingChangeResult.Started && isUnique && !history.contains(one.step)) {
            world.violation(new Violation("a started change appears in a ring", one.step + " was never seen"));
        }
        if (one.result instanceof RingChangeResult.Refused refused && isUnique && history.contains(one.step)) {
            world.violation(new Violation("a rejected change has no effect", one.step + ": " + refused.reason()));
        }
    }

    // ---- operators

    private void scheduleChanges() {
        world.after(Duration.ofMillis(random.nextLong(1_500)), () -> {
            if (!areFaultsStopped) {
                int times = random.nextInt(1, 4);
                for (int i = 0; i < times; i++) {
                    NodeId node = nodes.get(random.nextInt(nodes.size()));
                    if (random.nextInt(4) == 0) {
                        submitCacheChange(node);
                    } else {
                        submit(node, randomChange());
                    }
                }
                scheduleChanges();
            }
        });
    }

    private @Nullable Submission submit(NodeId node, RingChange change) {
        return submit(node, new RingUpdate.Change(change), (consensus, callback) -> consensus.change(change, callback));
    }

    /** Requests a random cache change, using a unique size limit to identify it. */
    private void submitCacheChange(NodeId node) {
        String name = "cache-" + random.nextInt(3);
        MembershipProcess process = processes.get(node);
        Ring ring = process == null ? null : process.ring();
        CacheSettings there = ring == null ? null : ring.caches().get(name);
        CacheSizeLimit budget = new CacheSizeLimit(Long.MAX_VALUE, weights++, CacheSizeLimit.Eviction.LRU);
        CacheSettings wanted = withSizeLimit(
                new CacheSettings(name, 1, Consistency.QUORUM, Consistency.QUORUM, Durability.FSYNC, null), budget);
        CacheChange change = there == null
                ? new CacheChange.Create(wanted)
                : switch (random.nextInt(4)) {
                    case 0 -> new CacheChange.Close(name);
                    case 1 -> new CacheChange.Drop(name);
                    case 2 -> new CacheChange.Create(wanted);
                    default -> new CacheChange.Alter(there, wanted);
                };
        submit(node, new RingUpdate.Caches(change), (consensus, callback) -> consensus.change(change, callback));
    }

    /** Submits the change that corresponds to a step. */
    private interface Request {
        void send(RingConsensus consensus, Consumer<RingChangeResult> callback);
    }

    private @Nullable Submission submit(NodeId node, RingUpdate step, Request request) {
        MembershipProcess process = processes.get(node);
        if (process == null || !world.isUp(node)) {
            return null;
        }
        Submission one = new Submission(step, process);
        submissions.add(one);
        process.run(consensus -> request.send(consensus, result -> {
            if (one.result != null) {
                world.violation(new Violation("a change has one result", one.result + ", then " + result));
            }
            one.result = result;
        }));
        return one;
    }

    private RingChange randomChange() {
        int number = random.nextInt(nodes.size());
        NodeId node = nodes.get(number);
        return switch (random.nextInt(13)) {
            case 0 -> new RingChange.Leave(node);
            case 1 -> new RingChange.Remove(node);
            case 2, 3 -> new RingChange.Join(Nodes.member(number));
            case 4, 5 -> new RingChange.Abort(node);
            case 8 -> new RingChange.Replace(node, Nodes.member(random.nextInt(nodes.size())));
            case 6, 7 -> new RingChange.Relocate(node, "host-" + weights++, 7000);
            default -> randomMove();
        };
    }

    private RingChange randomMove() {
        return moveOf(nodes.get(random.nextInt(nodes.size())));
    }

    private RingChange moveOfAMember() {
        Ring ring = Objects.requireNonNull(
                Objects.requireNonNull(processes.get(nodes.getFirst())).ring());
        return moveOf(ring.members().get(random.nextInt(ring.members().size())).id());
    }

    private RingChange moveOf(NodeId node) {
        return new RingChange.Move(node, "zone-" + random.nextInt(4), 1 + weights++);
    }

    // ---- faults

    private void scheduleFaults() {
        world.after(Duration.ofMillis(random.nextLong(2 * gapMillis)), () -> {
            if (!areFaultsStopped) {
                injectFault();
                scheduleFaults();
            }
        });
    }

    private void injectFault() {
        NodeId node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(9)) {
            case 0 -> {
                world.kill(node);
                scheduleRecovery(() -> world.start(node));
            }
            case 1 -> {
                world.crash(node);
                scheduleRecovery(() -> world.start(node));
            }
            case 2, 3 -> world.disk(node).crashInside(random.nextInt(1, 12));
            case 4 -> {
                Set<NodeId> one = new LinkedHashSet<>();
                Set<NodeId> other = new LinkedHashSet<>();
                nodes.forEach(each -> (random.nextBoolean() ? one : other).add(each));
                Runnable there = world.cut(one, other);
                Runnable back = world.cut(other, one);
                scheduleRecovery(() -> {
                    there.run();
                    back.run();
                });
            }
            case 5 -> {
                Set<NodeId> others = new LinkedHashSet<>(nodes);
                others.remove(node);
                scheduleRecovery(
                        random.nextBoolean() ? world.cut(Set.of(node), others) : world.cut(others, Set.of(node)));
            }
            case 6 -> {
                world.conditions(NetworkConditions.HEALTHY
                        .withLoss(random.nextDouble(0.3))
                        .withDuplication(random.nextDouble(0.4))
                        .withDelays(random.nextLong(100, 50_000), random.nextDouble(0.2), 2_000_000));
                scheduleRecovery(() -> world.conditions(NetworkConditions.HEALTHY));
            }
            case 7 -> {
                world.slowDisk(node, random.nextInt(2, 200));
                scheduleRecovery(() -> world.slowDisk(node, 1));
            }
            default -> world.stall(node, Duration.ofMillis(random.nextLong(10, 1_500)));
        }
    }

    private void scheduleRecovery(Runnable end) {
        world.after(Duration.ofMillis(random.nextLong(20, 2_000)), () -> {
            if (!areFaultsStopped) {
                end.run();
            }
        });
    }
}
