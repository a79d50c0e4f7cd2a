package io.murmur.node.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;

/**
 * Snapshots of all nodes for one backup, made within a pause of changes of several keys ({@link io.murmur.quorum.DecisionPause}). A node that fails at any step is
 * left out. The nodes keep the files until this is closed.
 */
final class ClusterSnapshots implements AutoCloseable {

    private final NodeHttp node;
    private final Map<String, String> missing = new LinkedHashMap<>();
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

    ClusterSnapshots(NodeHttp node) {
        this.node = node;
    }

    /** Returns the snapshots that count. Each step ends at all nodes before the next one begins. */
    List<Snapshot> make(ClusterPage cluster) throws InterruptedException {
        List<ClusterPage.Line> members = cluster.nodes().stream()
                .filter(line -> !line.role().equals("none"))
                .toList();
        // These first snapshots write the memtables to disk and find the nodes that are away. So the pause is short.
        begun = atOnce(members, member -> member, member -> {
            String at = node.addressOf(cluster, member);
            return new Snapshot(member, at, node.makeSnapshot(at));
        });
        long pausedNanos = System.nanoTime();
        List<Snapshot> paused = tell(begun, "pause");
        List<Snapshot> renewed = atOnce(
                paused,
                Snapshot::member,
                one -> new Snapshot(one.member, one.at, node.stepOfSnapshot(one.at, one.id(), "renew")));
        tell(paused, "resume");
        pause = Duration.ofNanos(System.nanoTime() - pausedNanos);
        return renewed.stream()
                .filter(one -> !missing.containsKey(one.member.name()))
                .toList();
    }

    /** Returns by name the nodes that are left out, and why. */
    Map<String, String> missing() {
        return missing;
    }

    /** Returns how long the nodes have paused, at most. */
    Duration pause() {
        return pause;
    }

    private List<Snapshot> tell(List<Snapshot> snapshots, String step) throws InterruptedException {
        return atOnce(snapshots, Snapshot::member, one -> {
            node.stepOfSnapshot(one.at, one.id(), step);
            return one;
        });
    }

    /** Takes a step at all nodes at once, and returns the snapshots of those that did not fail. */
    private <T> List<Snapshot> atOnce(List<T> all, Function<T, ClusterPage.Line> memberOf, Step<T> step)
            throws InterruptedException {
        List<Snapshot> done = new ArrayList<>();
        Map<String, Future<Snapshot>> asked = new LinkedHashMap<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            all.forEach(one -> asked.put(memberOf.apply(one).name(), threads.submit(() -> step.take(one))));
            for (Map.Entry<String, Future<Snapshot>> one : asked.entrySet()) {
                try {
                    done.add(one.getValue().get());
                } catch (ExecutionException e) {
                    Throwable why = e.getCause();
                    missing.putIfAbsent(one.getKey(), String.valueOf((why == null ? e : why).getMessage()));
                }
            }
        }
        return done;
    }

    /** Lets the files go. A node that does not hear of that lets them go after 2 min. */
    @Override
    public void close() {
        try {
            tell(begun, "end");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
