package io.murmur.storage.log;

/** Positions in a log segment, for tests in other packages that damage one. */
public final class LogOffsets {

    /** A byte within the salt in a segment's header. */
    public static final int IN_SALT = 9;

    /** A byte within the writes of a segment's first record. */
    public static final int IN_FIRST_RECORD = LogFormat.HEADER_BYTES + LogFormat.RECORD_HEADER_BYTES + 5;

    private LogOffsets() {}
}
