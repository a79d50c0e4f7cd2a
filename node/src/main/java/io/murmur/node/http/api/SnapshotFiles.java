package io.murmur.node.http.api;

import io.murmur.storage.sstable.SavedFile;
import java.util.List;

/**
 * The response of {@code POST /snapshots}.
 *
 * @param nodeId the id of the responding node
 */
public record SnapshotFiles(String id, String nodeId, List<TableFile> files) {

    /** An SSTable file with its unsigned checksum. Backup manifests also contain it. */
    public record TableFile(String name, long bytes, long crc32c) {

        public static TableFile of(SavedFile file) {
            return new TableFile(file.name(), file.bytes(), Integer.toUnsignedLong(file.checksum()));
        }

        public SavedFile saved() {
            return new SavedFile(name, bytes, (int) crc32c);
        }
    }
}
