package io.murmur.handoff;

import io.murmur.simulation.ForwardingDisk;
import io.murmur.spi.Disk;

/** A disk that reports a fixed amount of free space, regardless of its real usage. */
final class FixedFreeSpaceDisk extends ForwardingDisk {

    private final long freeBytes;

    FixedFreeSpaceDisk(Disk disk, long freeBytes) {
        super(disk);
        this.freeBytes = freeBytes;
    }

    @Override
    public long freeBytes() {
        return freeBytes;
    }
}
