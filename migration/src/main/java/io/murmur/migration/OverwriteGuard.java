package io.murmur.migration;

import com.google.common.collect.Sets;
import io.murmur.migration.StateFolder.Start;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.Dataset;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.model.Database;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Rejects the start of a migration that would delete keys which it has not copied itself. A state folder may be out of
 * date, so this looks at both sides. Murmur has the {@linkplain DatabaseKey#CHECKPOINT checkpoint} for as long as its
 * keys are only a copy.
 *
 * @param redis opens the keys of Redis that a filter includes
 * @param murmur does the same for Murmur
 */
record OverwriteGuard(
        MigrationSettings settings, Function<KeyFilter, Dataset> redis, Function<KeyFilter, Dataset> murmur) {
    /**
     * Changes nothing. The keys that Murmur has before the first start are left to the migration's check.
     *
     * @param previous the filter of the last command in the state folder
     * @throws MigrationException if the migration must not start
     */
    void check(Start start, KeyFilter previous) throws IOException, InterruptedException {
        boolean isCopy = hasCheckpoint();
        if (isCopy && (settings.isReverse() || start == Start.FIRST)) {
            throw new MigrationException("a migration to this cache has not been cut over. Continue it with its URL and"
                    + " --state. To abandon it, stop it, and delete the key " + DatabaseKey.CHECKPOINT + " in Murmur");
        }
        if (settings.isReverse() && start == Start.FIRST) {
            checkWayBack();
        }
        if (!settings.isReverse() && start != Start.FIRST && !settings.replaces()) {
            Set<Integer> copied = IntStream.range(0, Database.COUNT)
                    .filter(database -> isCopy && previous.includes(database))
                    .boxed()
                    .collect(Collectors.toSet());
            if (hasKeys(murmur, KeyFilter.ALL.withoutDatabases(Sets.union(copied, settings.skippedDatabases())))) {
                throw new MigrationException(
                        "Murmur has keys that may be newer than those of Redis, although " + settings.stateFolder()
                                + " records no cut-over. To delete them and copy again, add --replace");
            }
        }
    }

    private void checkWayBack() throws IOException, InterruptedException {
        if (!hasKeys(redis, settings.filter())) {
            return;
        }
        if (!hasKeys(murmur, settings.filter())) {
            throw new MigrationException(
                    "the cache is empty, so 'migrate reverse' would empty Redis; check --cache and --http");
        }
        if (!settings.replaces()) {
            throw new MigrationException("Redis has keys, and " + settings.stateFolder()
                    + " records no cut-over; pass the migration's --state, or add --replace to delete them");
        }
    }

    private boolean hasCheckpoint() throws IOException, InterruptedException {
        try (Dataset dataset = murmur.apply(KeyFilter.ALL)) {
            RedisKeyState checkpoint =
                    dataset.read(List.of(DatabaseKey.CHECKPOINT)).getFirst();
            return checkpoint.value() != null;
        }
    }

    private static boolean hasKeys(Function<KeyFilter, Dataset> side, KeyFilter filter)
            throws IOException, InterruptedException {
        try (Dataset dataset = side.apply(filter)) {
            dataset.scan(keys -> {
                throw new CancellationException();
            });
            return false;
        } catch (CancellationException atFirstKey) {
            return true;
        }
    }
}
