package io.murmur.migration.verify;

import io.murmur.migration.data.DatabaseKey;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Queries of one side of a migration whose cost does not depend on the sizes of values. Not thread-safe. */
public interface Metadata extends AutoCloseable {
    /** Returns the keys that do not exist, or whose existence cannot be determined now. */
    List<DatabaseKey> missing(List<DatabaseKey> keys) throws IOException;

    /**
     * Summarizes the keys that have large values, and omits the others. Equal values have equal summaries. A summary
     * covers the type, the length, the expiry time and, unless the value is a set or a hash, one or both ends.
     */
    Map<DatabaseKey, String> summarizeLarge(List<DatabaseKey> keys) throws IOException;

    /** Maps each function library's name to its source code. Returns null if listing them is not permitted. */
    @Nullable
    Map<String, String> libraries() throws IOException;

    /** Returns how far the server's clock is ahead of this machine's, in milliseconds. */
    long clockOffsetMillis() throws IOException;

    @Override
    void close();
}
