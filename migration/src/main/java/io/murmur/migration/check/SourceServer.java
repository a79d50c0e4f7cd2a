package io.murmur.migration.check;

import io.murmur.migration.redis.RedisConnection;
import java.util.Map;

/**
 * A master of the source during the check.
 *
 * @param info the fields of {@code INFO everything} from before the check's other commands
 */
record SourceServer(RedisConnection connection, Map<String, String> info) {
    /** Returns a numeric field of {@code INFO}, or 0 if it is missing. */
    double number(String field) {
        return Double.parseDouble(info.getOrDefault(field, "0"));
    }
}
