package io.murmur.cli.admin;

import io.murmur.migration.progress.RemainingTime;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Polls a ring change until it ends, and prints a progress bar with the estimated remaining time. */
final class RingChangeProgress {

    /** Short, because a change that moves little data ends within milliseconds. */
    private static final long FIRST_DELAY_MILLIS = 100;

    private final AdminHttpClient node;
    private final PrintWriter out;

    RingChangeProgress(AdminHttpClient node, PrintWriter out) {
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
        long delayMillis = FIRST_DELAY_MILLIS;
        ClusterStatus status = poll();
        while (status.change() != null && change.isSame(status.change().change())) {
            String left = estimate.left(status.done(), status.total(), System.nanoTime());
            bar.show(status.done(), status.total(), details(status, left));
            TimeUnit.MILLISECONDS.sleep(delayMillis);
            delayMillis = Math.min(2 * delayMillis, bar.isTerminal() ? 200 : 1000);
            status = poll();
        }
        ChangeStatus.Ended last = status.lastChange();
        boolean isAborted = last != null && last.change().isSame(change) && last.epoch() > startEpoch && !last.done();
        bar.erase();
        out.printf(
                Locale.ROOT,
                "%s %.1f s; ring epoch %d%n",
                isAborted ? "aborted after" : "done in",
                estimate.seconds(System.nanoTime()),
                status.epoch());
        out.flush();
        return !isAborted;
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
