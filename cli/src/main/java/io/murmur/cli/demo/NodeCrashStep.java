package io.murmur.cli.demo;

import io.murmur.model.Units;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Demo step that kills one node with SIGKILL after 50% of the requests and restarts it after 60%. */
final class NodeCrashStep {

    private static final int VICTIM = 1;

    private final LocalCluster cluster;
    private final DemoOutput report;
    private final int killAt;
    private final int restartAt;
    private Stage stage = Stage.BEFORE;
    private long restartedNanos;
    private long readyAfterMillis;

    /** Phases of the outage. */
    enum Stage {
        BEFORE,
        DOWN,
        RETURNING,
        OVER
    }

    NodeCrashStep(LocalCluster cluster, int requests, DemoOutput report) {
        this.cluster = cluster;
        this.report = report;
        this.killAt = requests / 2;
        this.restartAt = killAt + requests / 10;
    }

    Stage stage() {
        return stage;
    }

    /** Returns the time from restart to readiness, or 0 until the node is ready. */
    long readyAfterMillis() {
        return readyAfterMillis;
    }

    /** Kills the node, restarts it or checks its recovery, depending on the number of completed requests. */
    void advance(int done) throws IOException, InterruptedException {
        if (stage == Stage.BEFORE && done >= killAt) {
            cluster.kill(VICTIM);
            stage = Stage.DOWN;
            report.line("  %,10d requests: kill -9 of node %s", done, LocalCluster.name(VICTIM));
        } else if (stage == Stage.DOWN && done >= restartAt) {
            restart();
            report.line("  %,10d requests: restarting node %s", done, LocalCluster.name(VICTIM));
        } else if (stage == Stage.RETURNING && cluster.isReady(VICTIM)) {
            markRecovered();
            report.line(
                    "  %,10d requests: node %s is ready, %s after its restart",
                    done, LocalCluster.name(VICTIM), Units.millis(readyAfterMillis));
        }
    }

    /** Restarts the node if the replay ended during the outage, and waits until it is ready. */
    void awaitEnd() throws IOException, InterruptedException {
        if (stage == Stage.DOWN) {
            restart();
        }
        if (stage == Stage.RETURNING) {
            cluster.awaitReady(VICTIM);
            markRecovered();
        }
    }

    private void restart() throws IOException {
        restartedNanos = System.nanoTime();
        cluster.start(VICTIM);
        stage = Stage.RETURNING;
    }

    private void markRecovered() {
        readyAfterMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - restartedNanos);
        stage = Stage.OVER;
    }
}
