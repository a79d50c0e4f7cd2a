package io.murmur.simulation;

import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A human-readable log of the messages and faults in a simulation.
 * <pre>
 *    12.345 ms  a -> b         Write k3 = "client-1.17" v12.0@a  (lost)
 *    13.001 ms  a              crashes
 * </pre>
 */
public final class Transcript {

    /** Discards all lines without formatting them. */
    public static final Transcript NONE = new Transcript(null);

    private final @Nullable Consumer<String> lines;

    private Transcript(@Nullable Consumer<String> lines) {
        this.lines = lines;
    }

    /** Returns a transcript that passes each line to {@code lines}. */
    public static Transcript to(Consumer<String> lines) {
        return new Transcript(lines);
    }

    void write(long nowNanos, String source, Supplier<String> text) {
        if (lines != null) {
            lines.accept(String.format(Locale.ROOT, "%10.3f ms  %-22s %s", nowNanos / 1e6, source, text.get()));
        }
    }
}
