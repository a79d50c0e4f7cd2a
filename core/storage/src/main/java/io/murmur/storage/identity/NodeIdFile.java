package io.murmur.storage.identity;

import static io.murmur.storage.identity.IdentityFiles.checksumLine;
import static io.murmur.storage.identity.IdentityFiles.damaged;
import static io.murmur.storage.identity.IdentityFiles.exists;
import static io.murmur.storage.identity.IdentityFiles.read;
import static io.murmur.storage.identity.IdentityFiles.replace;

import io.murmur.model.NodeId;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.util.UUID;

/**
 * Stores the node id, a random UUID created at the first start. A node with an empty data directory gets a new id. A
 * second file has the checksum, so that the first has only the id.
 */
public final class NodeIdFile {

    private static final String FILE = "identity/node-id";
    private static final String CHECKSUM_FILE = FILE + ".crc32c";

    private NodeIdFile() {}

    /**
     * Returns the id stored in the data directory, creating and storing one if there is none. Performs blocking I/O.
     *
     * @throws IOException if the disk fails or the id is damaged
     */
    public static NodeId loadOrCreate(Disk disk) throws IOException {
        if (!exists(disk, FILE)) {
            disk.delete(CHECKSUM_FILE);
            replace(disk, FILE, NodeId.of(UUID.randomUUID()) + "\n");
        }
        NodeId id;
        try {
            id = NodeId.parse(read(disk, FILE).strip());
        } catch (IllegalArgumentException e) {
            throw damaged(FILE, "it must contain a UUID");
        }
        String checksum = checksumLine(id.toString());
        if (!exists(disk, CHECKSUM_FILE)) {
            replace(disk, CHECKSUM_FILE, checksum);
        } else if (!read(disk, CHECKSUM_FILE).equals(checksum)) {
            throw damaged(FILE, "it does not match " + CHECKSUM_FILE);
        }
        return id;
    }
}
