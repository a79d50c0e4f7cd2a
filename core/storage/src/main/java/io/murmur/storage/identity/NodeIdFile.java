package io.murmur.storage.identity;

import io.murmur.cluster.Disk;
import io.murmur.cluster.OperatorException;
import io.murmur.model.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** Stores the node id, a random UUID created at the first start. A node with an empty data directory gets a new id. */
public final class NodeIdFile {

    private static final String FILE = "identity/node-id";

    private NodeIdFile() {}

    /**
     * Returns the id stored in the data directory, creating and storing one if there is none. Performs blocking I/O.
     */
    public static NodeId loadOrCreate(Disk disk) throws IOException {
        if (disk.list("identity").contains(FILE)) {
            String text = new String(disk.readAll(FILE), StandardCharsets.US_ASCII).strip();
            try {
                return NodeId.parse(text);
            } catch (IllegalArgumentException e) {
                throw new OperatorException(FILE + " in the data directory is damaged: it must contain a UUID");
            }
        }
        NodeId fresh = NodeId.of(UUID.randomUUID());
        replace(disk, FILE, (fresh + "\n").getBytes(StandardCharsets.US_ASCII));
        return fresh;
    }

    /** Replaces a small file atomically and durably. */
    static void replace(Disk disk, String name, byte[] content) throws IOException {
        String temporary = name + ".tmp";
        disk.writeAll(temporary, ByteBuffer.wrap(content));
        disk.rename(temporary, name);
        disk.syncFolder(name.substring(0, name.indexOf('/')));
    }
}
