package io.murmur.cli.admin;

import io.murmur.cli.common.PrintableWriter;
import io.murmur.migration.progress.RemainingTime;
import io.murmur.model.Backoff;
import io.murmur.model.Units;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Polls a ring change until it ends, and prints a progress bar with the estimated remaining time. */
final class RingChangeProgress {

    /** Short, because a change that moves little data ends within milliseconds. */
    private static final long FIRST_DELAY_MILLIS = 100;

    private final AdminHttpClient node;
    private final PrintableWriter out;

    RingChangeProgress(AdminHttpClient node, PrintableWriter out) {
        this.node = node;
        this.out = out;
    }

    /**
     * Blocks until the change ends. Interrupting this method does not abort the change.
     *
     * @param startEpoch ring epoch in which the change was in progress, or completed if it moves no data
     * @return true if the change completed, false if it was aborted
     */
    boolean awaitCompletion(ChangeStatus change, long startEpoch) throws IOException, InterruptedException {
        RemainingTime estimate = new RemainingTime(System.nanoTime());
        ProgressBar bar = new ProgressBar(out);
        Backoff backoff = Backoff.doubling(
                Duration.ofMillis(FIRST_DELAY_MILLIS), Duration.ofMillis(bar.isTerminal() ? 200 : 1000));
        int polls = 0;
        ClusterStatus status = poll();
        boolean wasRunning = false;
        // Behind a load balancer, a node that does not know of the change yet may answer.
        while (status.epoch() < startEpoch || isRunning(change, status)) {
            wasRunning |= isRunning(change, status);
            String left = estimate.left(status.done(), status.total(), System.nanoTime());
            bar.show(status.done(), status.total(), details(status, left));
            Thread.sleep(backoff.after(polls++));
            status = poll();
        }
        bar.erase();
        boolean isDone = isDone(change, startEpoch, status, wasRunning);
        out.printf(
                Locale.ROOT,
                "%s %s; ring epoch %d%n",
                isDone ? "done in" : "aborted after",
                Units.seconds(estimate.seconds(System.nanoTime())),
                status.epoch());
        ChangeStatus.Ended ended = endOf(change, startEpoch, status);
        if (ended != null && ended.abandonedBecause() != null) {
            out.printf(
                    "The cluster abandoned the change because %s; ./murmur status shows what to do.%n",
                    ended.abandonedBecause());
        }
        return isDone;
    }

    private static boolean isRunning(ChangeStatus change, ClusterStatus status) {
        return status.change() != null && change.isSame(status.change().change());
    }

    /**
     * Returns whether a change that has ended was completed. A node remembers only the last outcome since its start,
     * and none for a change that moved no data.
     *
     * @throws IOException if the outcome is unknown
     */
    static boolean isDone(ChangeStatus change, long startEpoch, ClusterStatus status, boolean wasRunning)
            throws IOException {
        ChangeStatus.Ended ended = endOf(change, startEpoch, status);
        if (ended != null) {
            return ended.completed();
        }
        boolean isInRing =
                status.participants().stream().anyMatch(member -> member.id().equals(change.subject()));
        return switch (change.kind()) {
            case "Join", "Replace" -> isInRing;
            case "Leave", "Remove" -> !isInRing;
            default -> {
                if (wasRunning) {
                    throw new IOException(
                            "the ring change has ended, but may have been aborted; check with ./murmur ring show");
                }
                yield true;
            }
        };
    }

    /** Returns the outcome of a change, or null if the node does not remember it. */
    private static ChangeStatus.@Nullable Ended endOf(ChangeStatus change, long startEpoch, ClusterStatus status) {
        ChangeStatus.Ended last = status.lastChange();
        return last != null && last.change().isSame(change) && last.epoch() > startEpoch ? last : null;
    }

    private ClusterStatus poll() throws IOException, InterruptedException {
        try {
            return node.clusterWithProgress();
        } catch (IOException e) {
            throw new IOException("cannot read the progress, but the ring change continues: " + e.getMessage(), e);
        }
    }

    private static String details(ClusterStatus status, String left) {
        List<String> unavailable = status.nodes().stream()
                .filter(line -> line.done() < line.total() && !line.isAlive())
                .map(line -> line.name() + " (" + line.state() + ")")
                .toList();
        return unavailable.isEmpty() ? left : ", waiting for " + String.join(", ", unavailable);
    }
}
