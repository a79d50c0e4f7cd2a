package io.murmur.simulation;

import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A disk that forwards every method to another disk. Subclasses override methods to inject faults. */
public abstract class ForwardingDisk implements Disk {

    private final Disk disk;

    protected ForwardingDisk(Disk disk) {
        this.disk = disk;
    }

    @Override
    public Appender create(String name) throws IOException {
        return disk.create(name);
    }

    @Override
    public Appender overwrite(String name) throws IOException {
        return disk.overwrite(name);
    }

    @Override
    public Source open(String name) throws IOException {
        return disk.open(name);
    }

    @Override
    public List<String> list(String folder) throws IOException {
        return disk.list(folder);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        disk.rename(from, to);
    }

    @Override
    public void delete(String name) throws IOException {
        disk.delete(name);
    }

    @Override
    public void sync(String name) throws IOException {
        disk.sync(name);
    }

    @Override
    public void syncFolder(String folder) throws IOException {
        disk.syncFolder(folder);
    }

    @Override
    public long freeBytes() throws IOException {
        return disk.freeBytes();
    }

    @Override
    public long totalBytes() throws IOException {
        return disk.totalBytes();
    }

    @Override
    public long cacheBytes() {
        return disk.cacheBytes();
    }

    @Override
    public Optional<Path> path(String name) {
        return disk.path(name);
    }

    /** An appender that forwards every method to another appender. */
    public abstract static class ForwardingAppender implements Appender {

        private final Appender file;

        protected ForwardingAppender(Appender file) {
            this.file = file;
        }

        @Override
        public void append(ByteBuffer bytes) throws IOException {
            file.append(bytes);
        }

        @Override
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public long size() {
            return file.size();
        }

        @Override
        public void rewind() throws IOException {
            file.rewind();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
