package io.murmur.migration.check;

import io.murmur.model.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** Compares the disk space and memory that the data needs with what is available. See docs/guides/sizing.md. */
final class CapacityCheck {
    private static final int BYTES_PER_ENTRY = 48;
    private static final int DISK_BYTES_PER_DATA_BYTE = 3;
    private static final long COMMIT_LOG_BYTES = 544L << 20;
    private static final double BLOOM_FILTER_BYTES_PER_KEY = 11 / 8.0;

    /** Verification holds a key's dump, and its decoded value from each side. */
    private static final int HEAP_BYTES_PER_VERIFIED_BYTE = 6;

    private CapacityCheck() {}

    /** Checks a node that will store its share of the given number of replicas. */
    static void checkNode(TargetCluster.NodeResources node, int replicas, long keys, long bytes, CheckReport report) {
        double fraction = node.fractionOfKeys(replicas);
        long data = (long) (fraction * (bytes + keys * BYTES_PER_ENTRY));
        long disk = DISK_BYTES_PER_DATA_BYTE * data + COMMIT_LOG_BYTES;
        long free = node.freeDiskBytes();
        String finding = "node " + node.name() + " will store about " + Units.bytes(data) + ", and needs "
                + Units.bytes(disk) + " of disk; "
                + (free < 0 ? "its free space is unknown" : Units.bytes(free) + " are free");
        if (free >= disk) {
            report.ok(finding);
        } else if (free < 0 || free >= data) {
            report.warning(finding);
        } else {
            report.blocker(finding + "; add disk space or nodes");
        }

        if (node.maxBytes() >= 0 && data > node.maxBytes()) {
            report.blocker("the data exceeds the max-bytes of node " + node.name() + "; raise it, or add nodes");
        }

        long heap = node.sum("jvm_memory_max_bytes{area=\"heap\"}");
        long filters = (long) (fraction * keys * BLOOM_FILTER_BYTES_PER_KEY);
        String memory = "node " + node.name() + " needs " + Units.bytes(filters) + " more heap"
                + (heap <= 0 ? "" : " (it has " + Units.bytes(heap) + ")") + ", and "
                + Units.bytes(data) + " of page cache if no read is to wait for the disk";
        report.okOrWarning(heap <= 0 || filters <= heap / 4, memory, "; raise its setting 'memory'");
    }

    /** Checks the machine that runs the migration. */
    static void checkThisMachine(Path stateFolder, long bytes, long largestKeyBytes, CheckReport report)
            throws IOException {
        Path existing = stateFolder.toAbsolutePath();
        while (!Files.exists(existing)) {
            existing = Objects.requireNonNull(existing.getParent());
        }
        long free = Files.getFileStore(existing).getUsableSpace();
        String finding = "the state folder needs up to " + Units.bytes(bytes) + ", plus the writes during the copy; "
                + Units.bytes(free) + " are free";
        report.okOrWarning(free >= bytes, finding, "; --state selects another folder");
        long heap = HEAP_BYTES_PER_VERIFIED_BYTE * largestKeyBytes;
        if (heap > Runtime.getRuntime().maxMemory()) {
            report.warning("verifying the largest key needs about " + Units.bytes(heap)
                    + " of heap; raise -Xmx in MURMUR_JAVA_OPTIONS");
        }
    }
}
