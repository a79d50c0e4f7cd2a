package io.murmur.engine;

import io.murmur.model.NodeId;
import io.murmur.peer.LogPosition;
import io.murmur.peer.NodeProgress;
import io.murmur.spi.CurrentVersion;
import io.murmur.spi.Disk;
import io.murmur.storage.file.ChecksummedFile;
import io.murmur.storage.file.ProgressFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/** Stores the state of the {@link RollbackDetector}. Performs blocking I/O, and allows one writer at a time. */
final class PeerProgressFile {
    private static final String NAME = ProgressFile.FOLDER + "/peers";
    private static final long MAGIC = 0x4D75_726D_5065_6531L;
    private static final int ENTRY_BYTES = 5 * Long.BYTES;
    private static final String REMEDY = "; delete it, and the node rebuilds its data from the other replicas";

    /**
     * The content of the file.
     *
     * @param generation the generation in this node's progress
     * @param peers the latest progress of each peer
     * @param unchecked for each peer that has not answered since this node started, this node's progress before that
     *     start. Until any peer answers, there is also an entry for this node itself, which stands for the peers that
     *     are missing from its ring
     * @param isAbstaining whether this node may have forgotten its vote on the next ring
     */
    record Content(
            long generation,
            Map<NodeId, NodeProgress> peers,
            Map<NodeId, NodeProgress> unchecked,
            boolean isAbstaining) {}

    private final ChecksummedFile file;

    PeerProgressFile(Disk disk) {
        // A failed replacement is not fatal, because either version may survive it.
        this.file = new ChecksummedFile(disk, (reason, cause) -> {}, NAME, NAME, CurrentVersion.ANY);
    }

    Content read() throws IOException {
        if (!file.exists()) {
            return new Content(0, Map.of(), Map.of(), false);
        }
        ByteBuffer in = file.read(MAGIC, REMEDY);
        return new Content(in.getLong(), readEntries(in), readEntries(in), in.get() != 0);
    }

    private static Map<NodeId, NodeProgress> readEntries(ByteBuffer in) {
        Map<NodeId, NodeProgress> entries = new TreeMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            entries.put(
                    new NodeId(in.getLong(), in.getLong()),
                    new NodeProgress(in.getLong(), new LogPosition(in.getLong(), in.getLong())));
        }
        return entries;
    }

    /** Replaces the file, and returns whether the new content is durable. */
    boolean write(Content content) {
        int entries = content.peers().size() + content.unchecked().size();
        ByteBuffer out = ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES + entries * ENTRY_BYTES + 1);
        out.putLong(content.generation());
        writeEntries(out, content.peers());
        writeEntries(out, content.unchecked());
        out.put((byte) (content.isAbstaining() ? 1 : 0));
        try {
            file.prepare(MAGIC, out.array());
            file.commit();
            return true;
        } catch (IOException e) {
            // Do not report the error here: the store already reports a full or failing disk.
            return false;
        }
    }

    private static void writeEntries(ByteBuffer out, Map<NodeId, NodeProgress> entries) {
        out.putInt(entries.size());
        entries.forEach((node, progress) -> out.putLong(node.high())
                .putLong(node.low())
                .putLong(progress.generation())
                .putLong(progress.log().segment())
                .putLong(progress.log().offset()));
    }
}
