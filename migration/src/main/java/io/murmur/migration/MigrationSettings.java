package io.murmur.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.migration.data.KeyFilter;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operator's options for a migration.
 *
 * @param source identifies the Redis server in messages and in the state folder; contains no password
 * @param skippedKeys glob patterns
 * @param replaces whether the keys on the receiving side may be deleted
 * @param scans whether to scan Redis even if it permits {@code PSYNC}
 * @param metricsAddress null to serve no metrics
 */
public record MigrationSettings(
        String source,
        Path stateFolder,
        Set<String> skippedKeys,
        Set<Integer> skippedDatabases,
        boolean isReverse,
        boolean replaces,
        boolean scans,
        @Nullable InetSocketAddress metricsAddress) {

    KeyFilter filter() {
        return filter(skippedKeys, skippedDatabases);
    }

    static KeyFilter filter(Set<String> keys, Set<Integer> databases) {
        return new KeyFilter(
                keys.stream().map(pattern -> pattern.getBytes(UTF_8)).toList(), databases);
    }
}
