package io.murmur.redis.monitor;

import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/** Line that MONITOR shows of a command: when, from where, and its words between quotation marks. A very long command is cut off. */
final class MonitorLine {

    /** The loop of other clients writes it. */
    private static final int MAX_LENGTH = 64 << 10;

    private final StringBuilder line;

    private MonitorLine(Instant time, int database, String origin) {
        line = new StringBuilder(String.format(
                Locale.ROOT, "%d.%06d [%d %s]", time.getEpochSecond(), time.getNano() / 1000, database, origin));
    }

    static String of(Instant time, int database, String origin, List<byte[]> words) {
        MonitorLine line = new MonitorLine(time, database, origin);
        for (int place = 0; place < words.size(); place++) {
            if (line.isFull()) {
                line.line.append(" \"... (").append(words.size() - place).append(" more arguments)\"");
                break;
            }
            line.add(words.get(place));
        }
        return line.line.toString();
    }

    private boolean isFull() {
        return line.length() >= MAX_LENGTH;
    }

    private void add(byte[] word) {
        line.append(" \"");
        for (int place = 0; place < word.length; place++) {
            if (isFull()) {
                line.append("... (").append(word.length - place).append(" more bytes)");
                break;
            }
            add(word[place]);
        }
        line.append('"');
    }

    private void add(byte letter) {
        switch (letter) {
            case '\\', '"' -> line.append('\\').append((char) letter);
            case '\n' -> line.append("\\n");
            case '\r' -> line.append("\\r");
            case '\t' -> line.append("\\t");
            case 7 -> line.append("\\a");
            case '\b' -> line.append("\\b");
            default -> {
                if (letter >= ' ' && letter <= '~') {
                    line.append((char) letter);
                } else {
                    line.append("\\x").append(HexFormat.of().toHexDigits(letter));
                }
            }
        }
    }
}
