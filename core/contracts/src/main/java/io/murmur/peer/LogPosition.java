package io.murmur.peer;

/**
 * A position in a node's commit log.
 *
 * @param segment the number of a segment, or 0 if the log is empty
 * @param offset a number of bytes from the start of that segment
 */
public record LogPosition(long segment, long offset) {
    public static final LogPosition START = new LogPosition(0, 0);

    public boolean isAfter(LogPosition other) {
        return segment == other.segment ? offset > other.offset : segment > other.segment;
    }

    @Override
    public String toString() {
        return "byte " + offset + " of segment " + segment;
    }
}
