package io.murmur.cli.admin;

import io.murmur.cli.admin.ClusterSnapshots.Snapshot;
import io.murmur.cli.backup.Backup;
import io.murmur.cli.backup.BackupOwners;
import io.murmur.cli.backup.BackupRepository;
import io.murmur.cli.common.PrintableWriter;
import io.murmur.model.Units;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.NodeStatus;
import io.murmur.node.http.api.RingStatus;
import io.murmur.node.http.api.SnapshotFiles;
import io.murmur.storage.sstable.SavedFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Snapshots all nodes and downloads their SSTables. Also the picocli mixin with the option {@code --grace}. */
final class BackupCreator {

    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(20);

    @Option(
            names = "--grace",
            paramLabel = "MILLIS",
            description = "skip a node that responds more than MILLIS after the others, if the backup is complete"
                    + " without it. With 2500 or more, a hung node may fail the backup (default:"
                    + " ${DEFAULT-VALUE})")
    private long graceMillis = 2000;

    private final Duration cleanupDelay;
    private long lastKeepAliveNanos = System.nanoTime();
    private long fetchedBytes;

    /** Prepares a backup of nodes that keep their data for {@code cleanupDelay} after a ring change. */
    BackupCreator(Duration cleanupDelay) {
        this.cleanupDelay = cleanupDelay;
    }

    void checkUsage(CommandLine command) {
        if (graceMillis < 1) {
            throw new ParameterException(command, "--grace must be at least 1 ms, not " + graceMillis);
        }
    }

    /** Locks a repository, adds a backup, and describes it on the command's output. */
    Backup create(AdminHttpClient node, BackupRepository backups, CommandLine command)
            throws IOException, InterruptedException {
        checkUsage(command);
        PrintWriter out = new PrintableWriter(command.getOut());
        Instant startTime = Instant.now();
        String name = Backup.nameAt(startTime);
        ClusterStatus cluster = currentCluster(node);
        // Read the ring first: a node that becomes an owner later may not have the data in its snapshot.
        RingStatus ring = node.ring();
        List<CacheStatus> caches = node.caches().caches();
        Map<String, String> settings = ConfigurationRestore.settingsOf(node);
        String users = ConfigurationRestore.isSecure(settings)
                ? node.get("/users/all").path("users").asText()
                : "";
        int version = ring.clusterVersion();
        if (!ClusterVersion.SUPPORTED.contains(version)) {
            throw new IOException(ClusterVersion.unsupported("the cluster", version, ClusterVersion.SUPPORTED));
        }

        BackupOwners owners = BackupOwners.ofRing(ring);
        Function<Set<String>, Optional<String>> incompleteCache =
                unavailable -> findCacheWithTooFewReplicas(owners, caches, cluster, unavailable);
        try (ClusterSnapshots snapshots = new ClusterSnapshots(
                node,
                Duration.ofMillis(graceMillis),
                unavailable -> incompleteCache.apply(unavailable).isEmpty())) {
            Queue<Snapshot> unfetched = new ArrayDeque<>(snapshots.create(cluster));
            Duration snapshotDuration = Duration.between(startTime, Instant.now());
            // A former replica may have removed data before its snapshot. The owners alone do not show that, because
            // they stay the same when the replication factor of a cache is lowered.
            if (snapshotDuration.compareTo(cleanupDelay) >= 0
                    && ring.epoch() != node.ring().epoch()) {
                throw new IOException("backup failed: the ring changed while the snapshots were taken; run it again");
            }
            // The nodes refuse a second backup, which must not take the lock from the one that is running.
            if (incompleteCache.apply(snapshots.missing().keySet()).isEmpty()) {
                backups.lock();
            }
            List<SavedFile> files = new ArrayList<>();
            int nodes = 0;
            while (!unfetched.isEmpty()
                    && incompleteCache.apply(snapshots.missing().keySet()).isEmpty()) {
                nodes += fetchNext(node, backups, snapshots, unfetched, files) ? 1 : 0;
            }
            Optional<String> cache = incompleteCache.apply(snapshots.missing().keySet());
            if (cache.isPresent()) {
                throw new IOException("backup failed: some keys of cache '" + cache.get()
                        + "' have too many unavailable replicas: " + snapshots.missing());
            }
            snapshots.missing().forEach((member, why) -> out.println("skipped node " + member + ": " + why));
            Backup backup = new Backup(
                    name, cluster.cluster(), version, files, caches, settings, users, owners, snapshotDuration);
            backups.write(backup);
            out.println(name + ": " + nodes + " nodes, " + Units.bytes(backup.bytes()) + ", of which "
                    + Units.bytes(fetchedBytes) + " were fetched; transactions were paused for "
                    + Units.duration(snapshots.pause()));
            out.flush();
            return backup;
        }
    }

    /** Returns the contacted node's view once its ring is current. An older ring may omit the nodes with the data. */
    private ClusterStatus currentCluster(AdminHttpClient node) throws IOException, InterruptedException {
        ClusterStatus cluster = node.cluster();
        AtomicLong newest = new AtomicLong();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            threads.invokeAll(cluster.participants().stream()
                    .<Callable<Long>>map(member -> () -> newest.accumulateAndGet(node.epochOf(member), Math::max))
                    .toList());
        }
        if (cluster.epoch() < newest.get()) {
            Thread.sleep(graceMillis);
            cluster = node.cluster();
        }
        if (cluster.epoch() < newest.get()) {
            throw new IOException("backup failed: '" + cluster.node() + "' has the outdated ring of epoch "
                    + cluster.epoch() + " instead of " + newest + "; choose another node with --http");
        }
        return cluster;
    }

    /** Returns a cache in which a QUORUM write might exist only on the missing nodes, if there is one. */
    private static Optional<String> findCacheWithTooFewReplicas(
            BackupOwners owners, List<CacheStatus> caches, ClusterStatus cluster, Set<String> missing) {
        List<String> unavailable = cluster.nodes().stream()
                .filter(line -> missing.contains(line.name()))
                .map(NodeStatus::id)
                .toList();
        return caches.stream()
                .filter(cache -> owners.isMajorityMissing(unavailable, cache.replicas()))
                .map(CacheStatus::name)
                .findFirst();
    }

    /**
     * Downloads the next snapshot and adds its files to {@code files}. Returns false and adds nothing if the node fails
     * to deliver them all.
     */
    private boolean fetchNext(
            AdminHttpClient node,
            BackupRepository backups,
            ClusterSnapshots snapshots,
            Queue<Snapshot> unfetched,
            List<SavedFile> files)
            throws IOException, InterruptedException {
        Snapshot snapshot = unfetched.element();
        List<SavedFile> fetched = new ArrayList<>();
        try {
            for (SnapshotFiles.TableFile line : snapshot.response().files()) {
                keepAlive(node, snapshots, unfetched);
                if (!snapshots.isIncluded(snapshot)) {
                    return false;
                }
                String name = line.name();
                int checksum = (int) line.crc32c();
                String storedName = backups.nameOf(snapshot.member().id(), checksum, name);
                SavedFile file = new SavedFile(storedName, line.bytes(), checksum);
                fetchedBytes += backups.fetch(file, from -> {
                    keepAlive(node, snapshots, unfetched);
                    return node.readSnapshotChunk(snapshot.address(), snapshot.id(), name, from);
                });
                fetched.add(file);
            }
        } catch (BackupRepository.SourceFailure e) {
            snapshots.exclude(snapshot.member(), e);
        } finally {
            unfetched.remove();
        }
        if (snapshots.isIncluded(snapshot)) {
            files.addAll(fetched);
        }
        return snapshots.isIncluded(snapshot);
    }

    /**
     * Sends keep-alive requests for pending snapshots. A node releases a snapshot after 2 minutes without a request.
     */
    private void keepAlive(AdminHttpClient node, ClusterSnapshots snapshots, Queue<Snapshot> unfetched)
            throws InterruptedException {
        long now = System.nanoTime();
        if (now - lastKeepAliveNanos < KEEP_ALIVE_INTERVAL.toNanos()) {
            return;
        }
        lastKeepAliveNanos = now;
        for (Snapshot snapshot : unfetched) {
            List<SnapshotFiles.TableFile> files = snapshot.response().files();
            if (snapshots.isIncluded(snapshot) && !files.isEmpty()) {
                SnapshotFiles.TableFile file = files.getFirst();
                try {
                    node.readSnapshotChunk(snapshot.address(), snapshot.id(), file.name(), file.bytes());
                } catch (IOException e) {
                    snapshots.exclude(snapshot.member(), e);
                }
            }
        }
    }
}
