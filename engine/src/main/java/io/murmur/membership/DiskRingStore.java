package io.murmur.membership;

import io.murmur.model.Checksums;
import io.murmur.model.ring.Ring;
import io.murmur.spi.CurrentVersion;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link RingStore} with one file per name in the {@code ring} directory. Each file holds a CRC32C followed by the
 * content. Files are replaced atomically: written under a temporary name, fsynced and renamed.
 */
public final class DiskRingStore implements RingStore {

    private static final Logger LOG = LoggerFactory.getLogger(DiskRingStore.class);

    private static final String FOLDER = "ring";
    private static final int CHECKSUM_BYTES = 4;
    private static final List<String> VOTES = List.of(RingFiles.VOTE, RingFiles.RECOVERY);

    private final Disk disk;
    private final Executor blocking;
    private final Executor control;
    private final Fatal fatal;
    private final Deque<PendingFile> waiting = new ArrayDeque<>();
    private boolean isBusy;
    private CurrentVersion votes = CurrentVersion.ANY;

    private record PendingFile(String name, byte[] content, Runnable onDurable) {}

    /**
     * Creates a store without accessing the disk.
     *
     * @param blocking the executor for disk I/O; it may reorder tasks
     * @param control the control loop
     */
    public DiskRingStore(Disk disk, Executor blocking, Executor control, Fatal fatal) {
        this.disk = disk;
        this.blocking = blocking;
        this.control = control;
        this.fatal = fatal;
    }

    /**
     * Verifies that no vote was deleted or replaced by an older one, and keeps {@code current} up to date from now on.
     * Call it before the first {@link #save}. Blocks.
     */
    public void verifyVotes(CurrentVersion current) throws IOException {
        syncFolder();
        if (!current.adopt(checksumOfVotes())) {
            throw RingFiles.damaged(String.join(" or ring/", VOTES), "missing, or older or newer than the other files");
        }
        votes = current;
    }

    /**
     * Durably rewrites a decided ring that an earlier release has stored. That release then refuses the data directory,
     * so call this method before writing any other file in a newer format. Blocks.
     *
     * <p>Votes are converted whenever they are read, so one atomic rename performs the whole upgrade.
     */
    public void upgrade() throws IOException {
        Integer stored = RingFiles.loadVersion(this);
        Ring ring = RingFiles.loadRing(this);
        if (ring != null && stored != null && stored < ring.version()) {
            replace(FOLDER + "/" + RingFiles.DECIDED, RingFiles.ring(ring));
            LOG.info(
                    "upgraded the data directory from cluster version {} to {}; earlier releases can no longer use it",
                    stored,
                    ring.version());
        } else {
            syncFolder();
        }
    }

    /** Makes the files durable, because the previous process may have died between a rename and its fsync. */
    private void syncFolder() throws IOException {
        if (!disk.list(FOLDER).isEmpty()) {
            disk.syncFolder(FOLDER);
        }
    }

    private int checksumOfVotes() throws IOException {
        int combined = 0;
        for (String name : VOTES) {
            byte[] content = load(name);
            combined = 31 * combined + (content == null ? 0 : Checksums.crc32c(content));
        }
        return combined;
    }

    @Override
    public void save(String name, byte[] content, Runnable onDurable) {
        waiting.add(new PendingFile(name, content, onDurable));
        if (!isBusy) {
            next();
        }
    }

    private void next() {
        PendingFile pending = waiting.poll();
        isBusy = pending != null;
        if (pending != null) {
            blocking.execute(() -> write(pending));
        }
    }

    private void write(PendingFile pending) {
        try {
            boolean isVote = VOTES.contains(pending.name());
            if (isVote) {
                votes.forget();
            }
            replace(FOLDER + "/" + pending.name(), pending.content());
            if (isVote) {
                votes.adopt(checksumOfVotes());
            }
        } catch (IOException | RuntimeException e) {
            fatal.stop(
                    "the file " + FOLDER + "/" + pending.name()
                            + " could not be written; check the disk, then restart the node",
                    e);
            return;
        }
        control.execute(() -> {
            pending.onDurable().run();
            next();
        });
    }

    private void replace(String name, byte[] content) throws IOException {
        String temporary = name + ".tmp";
        ByteBuffer bytes = ByteBuffer.allocate(CHECKSUM_BYTES + content.length);
        bytes.putInt(Checksums.crc32c(content)).put(content).flip();
        disk.writeAll(temporary, bytes);
        disk.rename(temporary, name);
        disk.syncFolder(FOLDER);
    }

    @Override
    public byte @Nullable [] load(String name) throws IOException {
        String file = FOLDER + "/" + name;
        if (!disk.list(FOLDER).contains(file)) {
            return null;
        }
        ByteBuffer bytes = ByteBuffer.wrap(disk.readAll(file));
        if (bytes.remaining() < CHECKSUM_BYTES) {
            throw RingFiles.damaged(name, "too short");
        }
        int expected = bytes.getInt();
        byte[] content = new byte[bytes.remaining()];
        bytes.get(content);
        if (Checksums.crc32c(content) != expected) {
            throw RingFiles.damaged(name, "wrong checksum");
        }
        return content;
    }
}
