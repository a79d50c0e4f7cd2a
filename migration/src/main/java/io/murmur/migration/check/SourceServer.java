package io.murmur.migration.check;

import io.murmur.migration.redis.RedisConnection;
import java.util.Map;
import java.util.TreeMap;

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

    /** Returns the number of keys in each database that has any. */
    Map<Integer, Long> keyCounts() {
        Map<Integer, Long> counts = new TreeMap<>();
        info.forEach((field, value) -> {
            if (field.matches("db[0-9]+")) {
                counts.put(Integer.valueOf(field.substring(2)), RedisConnection.attribute(value, "keys"));
            }
        });
        return counts;
    }
}
