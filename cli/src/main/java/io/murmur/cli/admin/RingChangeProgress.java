package io.murmur.cli.admin;

import io.murmur.migration.progress.RemainingTime;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Polls a ring change until it ends, and prints a progress bar with the estimated remaining time. */
final class RingChangeProgress {

    private static final int BAR_WIDTH = 30;

    private final AdminHttpClient node;
    private final PrintWriter out;
    private final boolean isTerminal = Boolean.getBoolean("murmur.terminal");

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
    boolean awaitCompletion(ClusterStatus.Change change, long startEpoch) throws IOException, InterruptedException {
        RemainingTime estimate = new RemainingTime(System.nanoTime());
        String previous = "";
        ClusterStatus status = poll();
        while (change.isSame(status.change())) {
            String line = line(status, estimate.left(status.done(), status.total(), System.nanoTime()));
            if (!line.equals(previous)) {
                out.print(isTerminal ? "\r\033[2K" + line : line + System.lineSeparator());
                out.flush();
                previous = line;
            }
            TimeUnit.MILLISECONDS.sleep(isTerminal ? 200 : 1000);
            status = poll();
        }
        ClusterStatus.Ended last = status.last();
        boolean isAborted = last != null && last.change().isSame(change) && last.epoch() > startEpoch && !last.isDone();
        out.print(isTerminal && !previous.isEmpty() ? "\r\033[2K" : "");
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

    private static String line(ClusterStatus status, String left) {
        double share = status.total() == 0 ? 0 : (double) status.done() / status.total();
        int filled = (int) (share * BAR_WIDTH);
        List<String> unavailable = status.nodes().stream()
                .filter(line -> line.done() < line.total() && !line.state().equals("alive"))
                .map(line -> line.name() + " (" + line.state() + ")")
                .toList();
        return String.format(
                Locale.ROOT,
                "[%s%s] %d of %d partitions%s",
                "#".repeat(filled),
                ".".repeat(BAR_WIDTH - filled),
                status.done(),
                status.total(),
                unavailable.isEmpty() ? left : ", waiting for " + String.join(", ", unavailable));
    }
}
