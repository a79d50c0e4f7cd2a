package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import com.google.common.primitives.Longs;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EndedRingChange;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the last hour of the cluster in memory (docs/design/operations.md#dashboard). A node records all events that it
 * sees, and the gossiped load of itself and of the next two members. The history of a node therefore survives its
 * crash, and the size of an answer does not depend on the size of the cluster. Thread-safe.
 */
public final class ClusterHistory implements ClusterQuery<ClusterHistory.Answer> {

    private static final long RETENTION_MILLIS = 3_600_000;
    static final int MAX_EVENTS = 500;
    private static final long STEP_MILLIS = 10_000;

    /** The number of nodes that record the load of each node. */
    private static final int COPIES = 3;

    /** Events with the same description count as one event if different nodes see them within this time. */
    private static final long SAME_EVENT_MILLIS = 15_000;

    /**
     * The delays after which a restarted node copies the history from before its start. The second attempt covers slow
     * connections.
     */
    private static final List<Integer> COPY_DELAYS_SECONDS = List.of(3, 30);

    /**
     * A change of a node's state or of the ring.
     *
     * @param at the cluster time in epoch milliseconds
     * @param seenBy the name of a node that has seen the change
     */
    public record Event(long at, String description, String seenBy) {

        boolean isSame(Event other) {
            return description.equals(other.description)
                    && Math.abs(at - other.at) <= (seenBy.equals(other.seenBy) ? 0 : SAME_EVENT_MILLIS);
        }
    }

    /**
     * The history that one node has.
     *
     * @param samples the highest {@linkplain #valuesOf values} of each step, by node name and start in epoch milliseconds
     */
    public record Answer(Map<String, Map<Long, long[]>> samples, List<Event> events) {}

    /** The last observation of a node. The state is null until that process has been seen alive. */
    private record Seen(long generation, @Nullable String state) {}

    private final String self;
    private final Clock clock;
    private final Table<String, Long, long[]> samples = TreeBasedTable.create();
    private final List<Event> events = new ArrayList<>();
    private final Map<NodeId, Seen> seen = new HashMap<>();
    private @Nullable Ring previous;
    private @Nullable Boolean hasMajority;
    private List<String> recordedNodes = List.of();

    /** Creates the history of the node named {@code self}, which is starting. */
    public ClusterHistory(String self, Clock clock) {
        this.self = self;
        this.clock = clock;
        log(self + " has started");
    }

    /** Records the cluster every second, until {@code loop} shuts down. Calls {@code view} on that loop. */
    public void start(ScheduledExecutorService loop, Supplier<ClusterView> view, ClusterInspector inspector) {
        loop.scheduleWithFixedDelay(() -> record(view.get()), 0, 1, TimeUnit.SECONDS);
        loop.execute(() -> {
            Ring stored = view.get().ring();
            if (stored != null && stored.members().size() > 1) {
                for (int delay : COPY_DELAYS_SECONDS) {
                    loop.schedule(() -> inspector.ask(name(), KeyNames.visibleTo(null)), delay, TimeUnit.SECONDS);
                }
            }
        });
    }

    synchronized void record(ClusterView view) {
        Ring ring = view.ring();
        if (ring == null) {
            return;
        }
        long now = clock.wallMillis();
        List<String> names =
                ring.participants().stream().map(Member::name).sorted().toList();
        recordedNodes = IntStream.range(0, COPIES)
                .mapToObj(next -> names.get(Math.floorMod(names.indexOf(self) + next, names.size())))
                .toList();
        boolean mayBeCutOff = view.mayBeCutOff();
        logMajority(!mayBeCutOff);
        for (Member member : ring.participants()) {
            view.endpoint(member.id()).ifPresent(node -> {
                boolean isCredible = !mayBeCutOff || view.hasStopped(member.id());
                logState(member, node, view.faults(member.id()).isFaulty(), isCredible);
                EndpointLoad load = node.state().attributes().load();
                if (node.liveness() == LivenessState.ALIVE && recordedNodes.contains(member.name())) {
                    samples.row(member.name()).merge(now - now % STEP_MILLIS, valuesOf(load), ClusterHistory::max);
                }
            });
        }
        logRingChange(Objects.requireNonNullElse(previous, ring), ring, view.ended());
        previous = ring;
        seen.keySet().removeIf(node -> ring.member(node) == null);
        samples.cellSet().removeIf(sample -> Math.abs(now - sample.getColumnKey()) > RETENTION_MILLIS);
        events.removeIf(event -> Math.abs(now - event.at) > RETENTION_MILLIS);
    }

    /**
     * Returns the values of a sample, in the order that the HTTP reference documents. Add new values only at the end.
     */
    private static long[] valuesOf(EndpointLoad load) {
        long[] values = {load.requestsPerSecond(), load.p99Micros(), load.hints(), load.storedBytes()};
        Vitals vitals = load.vitals();
        return vitals == null
                ? values
                : Longs.concat(values, new long[] {
                    vitals.errorsPerSecond(),
                    vitals.cpuPercent(),
                    vitals.memoryBytes(),
                    vitals.diskFreeBytes(),
                    vitals.throttledPercent(),
                    vitals.cpuWaitPercent()
                });
    }

    private static long[] max(long[] first, long[] second) {
        long[] max = Arrays.copyOf(first, Math.max(first.length, second.length));
        Arrays.setAll(max, index -> index < second.length ? Math.max(max[index], second[index]) : max[index]);
        return max;
    }

    private void logMajority(boolean reachesMajority) {
        if (hasMajority != null && !hasMajority.equals(reachesMajority)) {
            log(self + (reachesMajority ? " reaches most members again" : " reaches at most half of the members"));
        }
        // A node that starts has yet to discover the others.
        if (hasMajority != null || reachesMajority) {
            hasMajority = reachesMajority;
        }
    }

    /**
     * Logs restarts and changes of state. Ignores suspicions, which would displace the other events under overload.
     *
     * @param isCredible false if a failure may be this node's own. It is then not logged, even after this node has
     *     reconnected to other members
     */
    private void logState(Member member, EndpointView node, boolean isFaulty, boolean isCredible) {
        long generation = node.state().digest().generation();
        Seen before = seen.getOrDefault(member.id(), new Seen(generation, null));
        boolean isUp = node.liveness() == LivenessState.ALIVE || node.liveness() == LivenessState.SUSPECT;
        String state = isUp ? (isFaulty ? "not ready" : "alive") : node.stateName();
        boolean isKnown = before.generation == generation && before.state != null && (isUp || isCredible);
        if (before.generation != generation) {
            log(member.name() + " has started");
        } else if (isKnown && !state.equals(before.state)) {
            log(member.name() + " is " + state);
        }
        seen.put(member.id(), new Seen(generation, isKnown || isUp ? state : null));
    }

    private void logRingChange(Ring old, Ring ring, @Nullable EndedRingChange ended) {
        boolean hasEnded = ended != null && (previous == null || ended.epoch() > old.epoch());
        if (hasEnded) {
            log(String.valueOf(ended));
        }
        if (ring.transition() != null && (hasEnded || old.transition() == null)) {
            log(RingSteps.describe(ring, ring.transition().change()) + ": started");
        } else if (ring.transition() == null && !hasEnded && ring.epoch() != old.epoch()) {
            log("Ring changed to epoch " + ring.epoch());
        }
    }

    private void log(String description) {
        add(new Event(clock.wallMillis(), description, self));
    }

    private void add(Event event) {
        if (events.stream().noneMatch(event::isSame)) {
            events.add(event);
            events.sort(Comparator.comparingLong(Event::at));
            events.subList(0, Math.max(0, events.size() - MAX_EVENTS)).clear();
        }
    }

    /** Returns the events that this node has seen or copied, the oldest first. */
    public synchronized List<Event> events() {
        return List.copyOf(events);
    }

    @Override
    public String name() {
        return "history";
    }

    @Override
    public synchronized CompletableFuture<Answer> answerLocally() {
        return CompletableFuture.completedFuture(
                new Answer(HashBasedTable.create(samples).rowMap(), events()));
    }

    /**
     * Merges the nodes' histories. Also copies the events and samples that this node has missed, so that the history
     * survives a rolling restart.
     */
    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        Table<String, Long, long[]> all = TreeBasedTable.create();
        for (Answer answer : answersByNode.values()) {
            answer.samples.forEach((node, steps) ->
                    steps.forEach((at, values) -> all.row(node).merge(at, values, ClusterHistory::max)));
            synchronized (this) {
                answer.events.forEach(this::add);
                recordedNodes.forEach(node -> all.row(node).forEach(samples.row(node)::putIfAbsent));
            }
        }
        return JsonNodeFactory.instance
                .objectNode()
                .putPOJO("samples", all.rowMap())
                .putPOJO("events", events());
    }
}
