package io.murmur.migration.scan;

import com.google.common.base.Splitter;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;

/**
 * The reply of a server to {@code INFO commandstats persistence}. Comparing two of them reveals the commands that send
 * no keyspace notification.
 */
record CommandStatistics(Map<String, String> fields) {
    private static final String PREFIX = "cmdstat_";

    /** Returns whether the server reports commands at all. */
    boolean isAvailable() {
        return fields.keySet().stream().anyMatch(name -> name.startsWith(PREFIX));
    }

    /** Returns whether any of the commands may have run since an earlier reply. */
    boolean differsIn(Collection<String> commands, CommandStatistics earlier) {
        return commands.stream()
                .anyMatch(name -> !Objects.equals(fields.get(PREFIX + name), earlier.fields.get(PREFIX + name)));
    }

    /** Returns whether a command has certainly succeeded since an earlier reply. */
    boolean hasSucceeded(String command, CommandStatistics earlier) {
        return successes(command) > earlier.successes(command);
    }

    private long successes(String command) {
        Map<String, String> counters =
                Splitter.on(',').withKeyValueSeparator('=').split(fields.getOrDefault(PREFIX + command, "calls=0"));
        return number(counters, "calls") - number(counters, "failed_calls");
    }

    /** Returns whether any data has certainly changed since an earlier reply. */
    boolean hasChangedData(CommandStatistics earlier) {
        return number(fields, "rdb_changes_since_last_save") > number(earlier.fields, "rdb_changes_since_last_save");
    }

    private static long number(Map<String, String> fields, String name) {
        return Long.parseLong(fields.getOrDefault(name, "0"));
    }
}
