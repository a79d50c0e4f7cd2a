package io.murmur.security.audit;

/** Receives the lines of an {@link AuditLog}, from one thread at a time. May block. */
public interface AuditOutput extends AutoCloseable {

    /**
     * Writes a line.
     *
     * @param isAdmin whether the line records administration, which other lines should not displace
     * @param line a JSON object in ASCII, without a line break
     */
    void write(boolean isAdmin, String line);

    @Override
    default void close() {}
}
