package io.murmur.migration.progress;

import io.murmur.model.PrintableText;
import java.io.PrintWriter;

/** Prints messages and the progress line. In a terminal, each progress line replaces the previous one. Thread-safe. */
public final class MigrationOutput {
    private static final String ERASE_LINE = "\r\033[2K";

    /** The progress line is not wrapped, because only the last row of a wrapped line could be erased. */
    private static final String WRAPPING_OFF = "\033[?7l";

    private static final String WRAPPING_ON = "\033[?7h";

    private final PrintWriter out;
    private final boolean isTerminal;

    public MigrationOutput(PrintWriter out, boolean isTerminal) {
        this.out = out;
        this.isTerminal = isTerminal;
    }

    /** Prints a message. */
    public synchronized void println(String line) {
        out.println((isTerminal ? ERASE_LINE : "") + PrintableText.lines(line));
        out.flush();
    }

    /** Prints the progress line in a terminal, and otherwise only if {@code isLogged} is set. */
    synchronized void progress(String line, boolean isLogged) {
        if (isTerminal) {
            out.print(ERASE_LINE + WRAPPING_OFF + PrintableText.line(line) + WRAPPING_ON);
            out.flush();
        } else if (isLogged) {
            println(line);
        }
    }
}
