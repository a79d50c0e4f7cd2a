package io.murmur.handoff;

import io.murmur.simulation.ForwardingDisk;
import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A disk that fails after a given number of appends, while still reporting free space. */
final class LimitedDisk extends ForwardingDisk {

    private int appends;

    LimitedDisk(Disk disk, int appends) {
        super(disk);
        this.appends = appends;
    }

    @Override
    public Appender create(String name) throws IOException {
        return new ForwardingAppender(super.create(name)) {
            @Override
            public void append(ByteBuffer bytes) throws IOException {
                if (--appends < 0) {
                    throw new IOException("the disk is full");
                }
                super.append(bytes);
            }
        };
    }
}
