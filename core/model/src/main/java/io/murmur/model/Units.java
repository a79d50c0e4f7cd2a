package io.murmur.model;

import java.time.Duration;
import java.util.Locale;

/**
 * Formats sizes and durations in messages for people. A value has the largest unit that does not exceed it, and one
 * decimal unless it is a whole number of that unit. Thread-safe.
 */
public final class Units {

    private static final String[] SIZE_NAMES = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    private static final long[] SIZE_BYTES = {1, 1L << 10, 1L << 20, 1L << 30, 1L << 40, 1L << 50};
    private static final String[] DURATION_NAMES = {"ms", "s", "min", "h", "d"};
    private static final long[] DURATION_MILLIS = {1, 1_000, 60_000, 3_600_000, 86_400_000};

    private Units() {}

    /** Formats a size, such as "8 MiB" or "1.5 GiB". */
    public static String bytes(long bytes) {
        return format((double) bytes, SIZE_BYTES, SIZE_NAMES);
    }

    /** Formats a size that is compared with a limit, and must differ from it visibly: "8.0 MiB (8,388,609 B)". */
    public static String exactBytes(long bytes) {
        String rounded = bytes(bytes);
        return rounded.contains(".") ? String.format(Locale.ROOT, "%s (%,d B)", rounded, bytes) : rounded;
    }

    /** Formats a duration, such as "500 ms", "1.5 s" or "365 d". */
    public static String duration(Duration duration) {
        return millis(duration.getSeconds() * 1e3 + duration.getNano() / 1e6);
    }

    /** Formats a number of milliseconds like {@link #duration}. */
    public static String millis(long millis) {
        return duration(Duration.ofMillis(millis));
    }

    /** Formats a number of seconds like {@link #duration}. */
    public static String seconds(long seconds) {
        return duration(Duration.ofSeconds(seconds));
    }

    /** Formats a fractional number of seconds like {@link #duration}. */
    public static String seconds(double seconds) {
        return millis(seconds * 1e3);
    }

    /** Formats a fractional number of milliseconds like {@link #duration}. */
    public static String millis(double millis) {
        return format(millis, DURATION_MILLIS, DURATION_NAMES);
    }

    private static String format(double value, long[] factors, String[] names) {
        int unit = 0;
        while (unit + 1 < factors.length && Math.abs(value) >= factors[unit + 1]) {
            unit++;
        }
        String pattern = value % factors[unit] == 0 ? "%,.0f %s" : "%,.1f %s";
        return String.format(Locale.ROOT, pattern, value / factors[unit], names[unit]);
    }
}
