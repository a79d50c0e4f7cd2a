package io.murmur.redis.monitor;

import io.murmur.redis.resp.QuotedWords;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Formats a command for {@code MONITOR}: timestamp, origin and quoted arguments. Very long commands are truncated. */
final class MonitorLine {

    /** Limits the time spent formatting a line, which happens on an event loop that serves other clients. */
    private static final int MAX_LENGTH = 64 << 10;

    private final StringBuilder line;

    private MonitorLine(Instant time, int database, String origin) {
        line = new StringBuilder(String.format(
                Locale.ROOT, "%d.%06d [%d %s]", time.getEpochSecond(), time.getNano() / 1000, database, origin));
    }

    static String of(Instant time, int database, String origin, List<byte[]> arguments) {
        MonitorLine line = new MonitorLine(time, database, origin);
        for (int index = 0; index < arguments.size(); index++) {
            if (line.isFull()) {
                line.line.append(" \"... (").append(arguments.size() - index).append(" more arguments)\"");
                break;
            }
            line.add(arguments.get(index));
        }
        return line.line.toString();
    }

    private boolean isFull() {
        return line.length() >= MAX_LENGTH;
    }

    private void add(byte[] argument) {
        line.append(" \"");
        for (int index = 0; index < argument.length; index++) {
            if (isFull()) {
                line.append("... (").append(argument.length - index).append(" more bytes)");
                break;
            }
            QuotedWords.appendEscaped(line, argument[index]);
        }
        line.append('"');
    }
}
