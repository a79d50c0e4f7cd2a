package io.murmur.cli.admin;

import com.google.common.collect.Maps;
import io.murmur.cli.backup.BackupOwners;
import io.murmur.migration.check.TargetCluster;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.CacheSettingsParser;
import io.murmur.node.http.api.CacheStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongFunction;
import picocli.CommandLine.Option;

/**
 * Checks whether the entries of a restore or an import fit into the size limits and onto the disk of each node. Also
 * the picocli mixin with the option {@code --force}.
 */
final class LoadCheck {

    /** Nodes estimate their sizes, so they may start to evict above this fraction of a limit. */
    private static final double SAFE_FRACTION = 0.9;

    /** Eviction runs in the background, so the backup of a full cache may exceed the cache's limit by this factor. */
    private static final double EVICTION_LAG = 1.15;

    @Option(
            names = "--force",
            description = "write even if the entries may exceed a size limit or a disk, and be evicted or rejected")
    private boolean isForced;

    private record Place(String cache, int slot) {}

    private record Amount(long entries, long bytes) {
        Amount plus(Amount other) {
            return new Amount(entries + other.entries, bytes + other.bytes);
        }
    }

    private final Map<Place, Amount> amounts = new HashMap<>();
    private final List<String> findings = new ArrayList<>();
    private boolean isExceeded;

    /** Adds an entry, whose size is that of {@link io.murmur.model.CacheSizeLimit#bytesOf}. */
    void add(Key key, long bytes) {
        amounts.merge(new Place(key.cache(), key.slot()), new Amount(1, bytes), Amount::plus);
    }

    /**
     * Fails unless the added entries fit on each node, in addition to those that it has.
     *
     * @param settings the {@link CacheStatus#settings} that each cache will have, by its name. A missing database
     *     inherits those of its parent.
     */
    void requireFit(AdminHttpClient node, Map<String, Map<String, String>> settings, PrintWriter out)
            throws IOException, InterruptedException {
        Caches caches = Caches.of(Map.copyOf(Maps.transformEntries(settings, LoadCheck::parse)));
        BackupOwners owners = BackupOwners.ofRing(node.ring());
        for (TargetCluster.NodeResources member :
                MigrationTargets.describe(node).nodes()) {
            Map<CacheSettings, Amount> added = new HashMap<>();
            amounts.forEach((place, amount) -> {
                CacheSettings cache = Objects.requireNonNull(caches.getOrUnusedDatabase(place.cache()));
                if (owners.isOwner(member.id(), place.slot(), cache.replicas())) {
                    added.merge(cache, amount, Amount::plus);
                }
            });
            added.forEach((cache, amount) -> {
                String of = " of cache '" + cache.name() + "' on node " + member.name();
                String label = "{cache=\"" + cache.name() + "\"}";
                long entries = amount.entries() + member.sum("murmur_cache_entries" + label);
                long bytes = amount.bytes() + member.sum("murmur_cache_bytes" + label);
                double tolerance = cache.sizeLimit().eviction() == CacheSizeLimit.Eviction.NONE ? 1 : EVICTION_LAG;
                compare("max-entries" + of, cache.sizeLimit().maxEntries(), tolerance, entries, Long::toString);
                compare("max-bytes" + of, cache.sizeLimit().maxBytes(), tolerance, bytes, Units::bytes);
            });
            long bytes = added.values().stream().mapToLong(Amount::bytes).sum();
            long total = bytes + member.sum("murmur_cache_bytes");
            compare("max-bytes of node " + member.name(), member.maxBytes(), 1, total, Units::bytes);
            compare("the free disk space of node " + member.name(), member.freeDiskBytes(), 1, bytes, Units::bytes);
            if (member.metrics().isEmpty()) {
                findings.add("the disk and the existing entries of node " + member.name()
                        + " were not checked, because its HTTP port cannot be reached");
            }
        }
        if (isExceeded && !isForced) {
            throw new IOException("nothing was written, because the entries do not fit: " + String.join("; ", findings)
                    + ". Existing entries count too, even if they would be overwritten. Raise the limit, clear the"
                    + " cache, add nodes, or add --force");
        }
        findings.forEach(finding -> out.println("warning: entries may be evicted or rejected: " + finding));
    }

    private static CacheSettings parse(String cache, Map<String, String> settings) {
        List<String> assignments = settings.entrySet().stream()
                .map(setting -> setting.getKey() + "=" + setting.getValue())
                .toList();
        return CacheSettingsParser.parse(cache, assignments, Ring.MAX_REPLICAS);
    }

    /** Records a limit that is nearly or fully used. A negative limit is unknown or absent. */
    private void compare(String name, long limit, double tolerance, long needed, LongFunction<String> format) {
        if (limit >= 0 && needed > SAFE_FRACTION * limit) {
            findings.add(name + " is " + format.apply(limit) + ", and " + format.apply(needed) + " are needed");
            isExceeded |= needed > tolerance * limit;
        }
    }
}
