package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.node.config.Setting;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParameterException;

/** A command that uses the HTTP API of the node that {@code --http} selects. */
abstract class AdminCommand extends Subcommand {

    private static final long POLL_MILLIS = 500;

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    final AdminHttpClient node() {
        return node;
    }

    /** A condition to poll for. */
    interface Condition {

        /** Returns why the condition does not hold yet, or null if it does. */
        @Nullable
        String reasonToWait() throws IOException, InterruptedException;
    }

    /**
     * Polls a condition, and prints each new reason to wait.
     *
     * @param duration the value of {@code --wait}
     * @throws IOException if the condition does not hold after that time
     */
    final void await(String duration, Condition condition) throws IOException, InterruptedException {
        long deadline;
        try {
            deadline = System.nanoTime() + Setting.duration(duration).toNanos();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command(), "--wait is '" + duration + "': " + e.getMessage());
        }
        String printed = "";
        for (String reason = condition.reasonToWait(); reason != null; reason = condition.reasonToWait()) {
            if (System.nanoTime() - deadline >= 0) {
                throw new IOException("timed out after " + duration + ": " + reason);
            }
            if (!reason.equals(printed)) {
                err().println("Waiting: " + reason);
                printed = reason;
            }
            Thread.sleep(POLL_MILLIS);
        }
    }
}
