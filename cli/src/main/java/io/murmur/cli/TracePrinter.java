package io.murmur.cli;

import io.murmur.cli.admin.TextTable;
import io.murmur.client.RequestTrace;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;

/** Prints a request trace as a text table. */
final class TracePrinter {

    private TracePrinter() {}

    static void print(PrintWriter out, RequestTrace trace) {
        out.println(trace.operation() + " at " + trace.consistency() + " via " + trace.coordinator() + ", partition "
                + trace.partition() + ": " + trace.outcome() + " after " + millis(trace.duration()) + " ms");
        TextTable table = new TextTable("NODE", "REQUEST", "REASON", "ATTEMPT", "AT ms", "TOOK ms", "RESPONSE");
        for (RequestTrace.ReplicaRequest step : trace.steps()) {
            table.row(
                    step.node(),
                    step.request(),
                    step.reason(),
                    Integer.toString(step.attempt()),
                    millis(step.sentAfter()),
                    step.respondedAfter()
                            .map(answered -> millis(answered.minus(step.sentAfter())))
                            .orElse("-"),
                    step.response());
        }
        table.print(out);
        if (trace.omittedSteps() > 0) {
            out.println("and " + trace.omittedSteps() + " more");
        }
    }

    private static String millis(Duration duration) {
        return String.format(Locale.ROOT, "%.3f", duration.toNanos() / 1e6);
    }
}
