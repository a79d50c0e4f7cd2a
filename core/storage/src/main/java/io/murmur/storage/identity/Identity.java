package io.murmur.storage.identity;

import io.murmur.cluster.Disk;
import io.murmur.model.NodeId;
import io.murmur.storage.file.DiskFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** Identity of this node: a random UUID, made at the first start and kept with the data. An empty data folder is another node. */
public final class Identity {

    private static final String FILE = "identity/node-id";

    private Identity() {}

    /** Returns the id stored in the data folder, creating and storing one if there is none. Performs blocking I/O. */
    public static NodeId loadOrMake(Disk disk) throws IOException {
        if (disk.list("identity").contains(FILE)) {
            String text = new String(DiskFiles.readAll(disk, FILE), StandardCharsets.US_ASCII).strip();
            try {
                return NodeId.parse(text);
            } catch (IllegalArgumentException e) {
                throw new IOException(FILE + " in the data folder is damaged: it should hold a UUID", e);
            }
        }
        NodeId fresh = NodeId.of(UUID.randomUUID());
        replace(disk, FILE, (fresh + "\n").getBytes(StandardCharsets.US_ASCII));
        return fresh;
    }

    /** Writes a small file so that a crash leaves the old one or the new one, whole. */
    static void replace(Disk disk, String name, byte[] content) throws IOException {
        String temporary = name + ".tmp";
        disk.delete(temporary);
        try (Disk.Appender file = disk.create(temporary)) {
            file.append(ByteBuffer.wrap(content));
            file.sync();
        }
        disk.rename(temporary, name);
        disk.syncFolder(name.substring(0, name.indexOf('/')));
    }
}
