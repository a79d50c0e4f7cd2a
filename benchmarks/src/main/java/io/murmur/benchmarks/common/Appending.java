package io.murmur.benchmarks.common;

import java.util.Locale;

/** The persistence mode of Redis: no append-only file, or its {@code appendfsync} policy. */
public enum Appending {
    NO,
    EVERYSEC,
    ALWAYS;

    /** Returns the server's command-line options. */
    public String[] options() {
        return this == NO
                ? new String[] {"--appendonly", "no"}
                : new String[] {"--appendonly", "yes", "--appendfsync", name().toLowerCase(Locale.ROOT)};
    }

    /** Returns the corresponding {@code redis.conf} directive. */
    public String directive() {
        return this == NO ? "appendonly no" : "appendfsync " + name().toLowerCase(Locale.ROOT);
    }
}
