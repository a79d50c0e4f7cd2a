package io.murmur.scenarios;

import com.google.common.base.Preconditions;
import io.murmur.model.NodeId;
import io.murmur.peer.LogPosition;
import io.murmur.peer.NodeProgress;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * The part of the engine's {@code PeerProgressFile} that shows whether a rollback can be detected.
 *
 * @param generation the generation in the node's own progress
 * @param peers the latest progress of each peer
 */
record StoredProgress(long generation, Map<NodeId, NodeProgress> peers) {
    private static final String FOLDER = "progress";
    private static final String FILE = FOLDER + "/peers";
    private static final long MAGIC = 0x4D75_726D_5065_6531L;

    /** Reads the file. Unlike the engine, it does not sync the folder, which would affect the simulated faults. */
    static StoredProgress read(Disk disk) {
        try {
            return disk.list(FOLDER).contains(FILE)
                    ? parse(ByteBuffer.wrap(disk.readAll(FILE)))
                    : new StoredProgress(0, Map.of());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static StoredProgress parse(ByteBuffer in) {
        Preconditions.checkState(in.getLong() == MAGIC, "the format of %s has changed", FILE);
        in.getInt(); // The checksum.
        long generation = in.getLong();
        Map<NodeId, NodeProgress> peers = new HashMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            peers.put(
                    new NodeId(in.getLong(), in.getLong()),
                    new NodeProgress(in.getLong(), new LogPosition(in.getLong(), in.getLong())));
        }
        return new StoredProgress(generation, peers);
    }
}
