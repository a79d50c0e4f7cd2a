package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Snapshots of all nodes for one backup, made within a pause of changes of several keys ({@link io.murmur.quorum.replica.DecisionPause}). A node that fails at any step is
 * left out. So is a node that holds up the pause when the backup can do without it. The nodes keep the files until this is closed.
 */
final class ClusterSnapshots implements AutoCloseable {

    private final NodeHttp node;
    private final Duration grace;
    private final Predicate<Set<String>> canDoWithout;
    private final Map<String, String> missing = new TreeMap<>();
    private List<Snapshot> begun = List.of();
    private Duration pause = Duration.ZERO;

    /**
     * Snapshot of one node.
     *
     * @param at the node's HTTP address
     * @param page the node's answer, with the files
     */
    record Snapshot(ClusterPage.Line member, String at, JsonNode page) {
        String id() {
            return page.path("id").asText();
        }
    }

    /** Request to one node. */
    private interface Step<T> {
        Snapshot take(T of) throws IOException, InterruptedException;
    }

    /**
     * @param grace time for the last nodes to answer a step, once enough others have. To do without a node that hangs, twice this time has to fit into a pause, which nodes end after 5 s
     * @param canDoWithout whether a backup is whole without the nodes of these names
     */
    ClusterSnapshots(NodeHttp node, Duration grace, Predicate<Set<String>> canDoWithout) {
        this.node = node;
        this.grace = grace;
        this.canDoWithout = canDoWithout;
    }

    /** Returns the snapshots that count. Each step ends at all nodes that are not left out before the next one begins. */
    List<Snapshot> make(ClusterPage cluster) throws InterruptedException {
        List<ClusterPage.Line> members = cluster.nodes().stream()
                .filter(line -> !line.role().equals("none"))
                .toList();
        // These first snapshots write the memtables to disk and find the nodes that are away. So the pause is short.
        begun = atOnce(members, member -> member, late -> false, member -> {
            String at = node.addressOf(cluster, member);
            return new Snapshot(member, at, node.makeSnapshot(at));
        });
        long pausedNanos = System.nanoTime();
        List<Snapshot> paused = tell(begun, "pause", canDoWithout);
        List<Snapshot> renewed = atOnce(
                paused,
                Snapshot::member,
                canDoWithout,
                one -> new Snapshot(one.member, one.at, node.stepOfSnapshot(one.at, one.id(), "renew")));
        tell(paused, "resume", canDoWithout);
        pause = Duration.ofNanos(System.nanoTime() - pausedNanos);
        return renewed.stream().filter(this::counts).toList();
    }

    /** Returns whether a snapshot's node has not been left out. */
    boolean counts(Snapshot snapshot) {
        return !missing.containsKey(snapshot.member.name());
    }

    /** Leaves a node out of the backup. */
    void leaveOut(ClusterPage.Line member, Throwable why) {
        missing.putIfAbsent(member.name(), String.valueOf(why.getMessage()));
    }

    /** Returns by name the nodes that are left out, and why. */
    Map<String, String> missing() {
        return missing;
    }

    /** Returns how long the nodes have paused, at most. */
    Duration pause() {
        return pause;
    }

    private List<Snapshot> tell(List<Snapshot> snapshots, String step, Predicate<Set<String>> mayLeaveOut)
            throws InterruptedException {
        return atOnce(snapshots, Snapshot::member, mayLeaveOut, one -> {
            node.stepOfSnapshot(one.at, one.id(), step);
            return one;
        });
    }

    /**
     * Takes a step at all nodes at once, and returns the snapshots of those that did not fail.
     *
     * @param mayLeaveOut given the names of the nodes that are missing or have not answered yet: whether to wait no longer than {@link #grace} for them
     */
    private <T> List<Snapshot> atOnce(
            List<T> all, Function<T, ClusterPage.Line> memberOf, Predicate<Set<String>> mayLeaveOut, Step<T> step)
            throws InterruptedException {
        IdentityHashMap<Future<Snapshot>, ClusterPage.Line> waiting = new IdentityHashMap<>();
        List<Snapshot> done = new ArrayList<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            CompletionService<Snapshot> answers = new ExecutorCompletionService<>(threads);
            all.forEach(one -> waiting.put(answers.submit(() -> step.take(one)), memberOf.apply(one)));
            long graceEndNanos = System.nanoTime() + grace.toNanos();
            while (!waiting.isEmpty()) {
                Set<String> absent = new HashSet<>(missing.keySet());
                waiting.values().forEach(member -> absent.add(member.name()));
                Future<Snapshot> answer;
                if (mayLeaveOut.test(absent)) {
                    answer = answers.poll(graceEndNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
                } else {
                    answer = answers.take();
                    graceEndNanos = System.nanoTime() + grace.toNanos();
                }
                if (answer == null) {
                    String why = "it did not answer within " + grace.toMillis() + " ms of the others";
                    waiting.values().forEach(member -> missing.putIfAbsent(member.name(), why));
                    break;
                }
                ClusterPage.Line member = Objects.requireNonNull(waiting.remove(answer));
                try {
                    done.add(answer.get());
                } catch (ExecutionException e) {
                    leaveOut(member, Objects.requireNonNullElse(e.getCause(), e));
                }
            }
        } finally {
            threads.shutdownNow();
        }
        return done;
    }

    /** Lets the files go. A node that does not hear of that lets them go after 2 min. */
    @Override
    public void close() {
        try {
            tell(begun, "end", late -> true);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
