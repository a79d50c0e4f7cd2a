package io.murmur.handoff;

/**
 * Resource limits for a shard's hints (invariant 10). A hint that exceeds a limit is dropped, and its partition is
 * marked for repair.
 *
 * @param bytesPerTarget maximum size of the hint files for one node
 * @param totalBytes maximum size of all hint files; hints redirected after a ring change may exceed it temporarily
 * @param indexBytes approximate maximum heap size of the hint index
 * @param pendingBytes maximum bytes waiting to be written, half for large hints and half for small ones; a single hint
 *     may exceed it
 * @param freeDiskFloor fraction of the disk, 0 to 1, that hints leave free for the node's replica data
 */
public record HintLimits(
        long bytesPerTarget, long totalBytes, long indexBytes, long pendingBytes, double freeDiskFloor) {

    public HintLimits {
        if (bytesPerTarget < 1 || totalBytes < 1 || indexBytes < 1 || pendingBytes < 1) {
            throw new IllegalArgumentException("limits must be at least 1: bytesPerTarget=" + bytesPerTarget
                    + ", totalBytes=" + totalBytes + ", indexBytes=" + indexBytes + ", pendingBytes=" + pendingBytes);
        }
    }
}
