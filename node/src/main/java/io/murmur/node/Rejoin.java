package io.murmur.node;

import com.google.common.collect.Iterables;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.murmur.membership.DiskRingStore;
import io.murmur.membership.JoinProtocol;
import io.murmur.membership.RingConsensus;
import io.murmur.membership.RingRecovery;
import io.murmur.membership.RingStore;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.RejoinPolicy;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.storage.identity.NodeIdFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the {@code rejoin} setting: turns the data directory of a node that has left into that of a new node.
 *
 * <p>The old files move to a subdirectory, because the data directory may be a mount point. The last ring stays. The new
 * node therefore knows its cluster and that cluster's members, and never founds another one.
 */
final class Rejoin {

    private static final Logger LOG = LoggerFactory.getLogger(Rejoin.class);

    static final String ARCHIVE = "rejoin-archive";

    /** The archive while it is incomplete. If it has content, the next start completes it, whatever its settings. */
    private static final String PARTIAL_ARCHIVE = "rejoin-archive.tmp";

    /** The directories with a node's state, other than {@code ring}. Other files may belong to the operator. */
    private static final List<String> FOLDERS =
            List.of("identity", "log", "tables", "manifest", "slots", "progress", "hints", "snapshots", "damaged");

    private static final String RING = "ring/decided";

    /** The name, in the ring store, of the last {@code instance-id} with which the node had not left. */
    private static final String INSTANCE = "instance";

    /** A removal that a node discovers within this time after its start is assumed to precede the start. */
    private static final long DISCOVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final NodeConfiguration configuration;
    private final Disk disk;
    private final Clock clock;
    private final Fatal fatal;
    private final RingStore store;

    /** The ring with which a member started as a new instance. Null otherwise, and once it has adopted another ring. */
    private @Nullable Ring unconfirmedRing;

    private long startedNanos;

    Rejoin(NodeConfiguration configuration, Disk disk, Clock clock, Fatal fatal) {
        this.configuration = configuration;
        this.disk = disk;
        this.clock = clock;
        this.fatal = fatal;
        this.store = new DiskRingStore(disk, Runnable::run, Runnable::run, fatal);
    }

    /** Archives the data if the node may rejoin. Call it before anything else reads the locked data directory. Blocks. */
    void prepareDirectory() throws IOException {
        RingRecovery.requireNotFenced(store);
        byte[] instance = configuration.instanceId().getBytes(StandardCharsets.UTF_8);
        boolean isNewInstance = instance.length == 0 || !Arrays.equals(instance, store.load(INSTANCE));
        boolean mayRejoin = isNewInstance && configuration.rejoin() != RejoinPolicy.NEVER;
        if (!disk.list(PARTIAL_ARCHIVE).isEmpty() || (mayRejoin && hasLeft())) {
            archive();
        }
        if (configuration.rejoin() == RejoinPolicy.DELETE) {
            deleteArchive();
        }
        if (instance.length > 0 && !hasLeft()) {
            store.save(INSTANCE, instance, () -> {});
        }
        unconfirmedRing = mayRejoin ? RingConsensus.storedRing(store, ClusterVersion.SUPPORTED) : null;
    }

    private boolean hasLeft() throws IOException {
        return JoinProtocol.hasLeft(NodeIdFile.loadOrCreate(disk), store);
    }

    /** Replaces the previous archive with the node's state. Can be repeated after a crash at any step. */
    private void archive() throws IOException {
        deleteArchive();
        // This copy marks the archive as started, so it must be durable before any file moves.
        String ringCopy = PARTIAL_ARCHIVE + "/" + RING;
        disk.writeAll(ringCopy, ByteBuffer.wrap(disk.readAll(RING)));
        for (String name : Iterables.concat(FOLDERS, disk.list("ring"))) {
            if (!name.equals(RING) && Files.exists(configuration.data().resolve(name))) {
                disk.rename(name, PARTIAL_ARCHIVE + "/" + name);
            }
        }
        for (String folder : List.of(PARTIAL_ARCHIVE + "/ring", PARTIAL_ARCHIVE, "ring", ".")) {
            disk.syncFolder(folder);
        }
        RingRecovery.markRingInherited(store);
        disk.rename(PARTIAL_ARCHIVE, ARCHIVE);
        disk.syncFolder(".");
        LOG.warn(
                "this node had left the ring, and joins as a new node; {}",
                configuration.rejoin() == RejoinPolicy.DELETE
                        ? "deleting its old data"
                        : "delete its old data in " + configuration.data().resolve(ARCHIVE) + " to free disk space");
    }

    private void deleteArchive() throws IOException {
        Path archive = configuration.data().resolve(ARCHIVE);
        if (Files.exists(archive)) {
            MoreFiles.deleteRecursively(archive, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    /**
     * Stops the process if the node turns out to have been removed while it was down, so that the next start rejoins. Called
     * on the control loop for each ring, starting with the stored one.
     */
    void onRingAdopted(NodeId self, Ring ring) {
        Ring stored = unconfirmedRing;
        if (stored == null) {
            return;
        }
        if (ring.epoch() == stored.epoch()) {
            startedNanos = clock.monotonicNanos();
            return;
        }
        unconfirmedRing = null;
        if (stored.member(self) != null
                && ring.member(self) == null
                && clock.monotonicNanos() - startedNanos < DISCOVERY_NANOS) {
            store.save(
                    INSTANCE,
                    new byte[0],
                    () -> fatal.stop(
                            "this node was removed from the ring while it was down; start it again to rejoin",
                            new RemovedException()));
        }
    }

    /** Signals an expected exit, and therefore has no stack trace. */
    private static final class RemovedException extends Exception {

        RemovedException() {
            super("a node can archive its data only at its start", null, false, false);
        }
    }
}
