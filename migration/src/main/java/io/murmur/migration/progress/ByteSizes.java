package io.murmur.migration.progress;

import java.util.Locale;

/** Formats byte counts for people. */
public final class ByteSizes {
    private ByteSizes() {}

    /** Formats a byte count with a binary unit, such as "1.5 MiB". */
    public static String format(long bytes) {
        String[] units = {"B", "KiB", "MiB", "GiB", "TiB"};
        double value = bytes;
        int unit = 0;
        while (value >= 1024 && unit < units.length - 1) {
            value /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", value, units[unit]);
    }
}
