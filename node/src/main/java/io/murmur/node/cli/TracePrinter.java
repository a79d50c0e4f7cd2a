package io.murmur.node.cli;

import io.murmur.client.CallTrace;
import io.murmur.node.cli.admin.TextTable;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;

/** Prints a request trace as a text table. */
final class TracePrinter {

    private TracePrinter() {}

    static void print(PrintWriter out, CallTrace trace) {
        out.println(trace.kind() + " at " + trace.level() + " via " + trace.coordinator() + ", partition "
                + trace.partition() + ": " + trace.outcome() + " after " + millis(trace.took()) + " ms");
        TextTable table = new TextTable("NODE", "REQUEST", "REASON", "ATTEMPT", "AT ms", "TOOK ms", "RESPONSE");
        for (CallTrace.Step step : trace.steps()) {
            table.row(
                    step.node(),
                    step.asked(),
                    step.reason(),
                    Integer.toString(step.attempt()),
                    millis(step.askedAfter()),
                    step.answeredAfter()
                            .map(answered -> millis(answered.minus(step.askedAfter())))
                            .orElse("-"),
                    step.answer());
        }
        table.print(out);
        if (trace.omitted() > 0) {
            out.println("and " + trace.omitted() + " more");
        }
        out.flush();
    }

    private static String millis(Duration duration) {
        return String.format(Locale.ROOT, "%.3f", duration.toNanos() / 1e6);
    }
}
