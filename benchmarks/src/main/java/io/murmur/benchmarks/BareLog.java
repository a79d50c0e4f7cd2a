package io.murmur.benchmarks;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;

/** Commit log of a {@link BareNode}: its thread writes zeros round and round a file whose blocks are all there, and syncs once for all that wait. */
final class BareLog implements AutoCloseable {

    private static final int FILE_BYTES = 16 << 20;

    private final ByteBuffer zeros = ByteBuffer.allocateDirect(FILE_BYTES);
    private final BlockingQueue<Append> waiting = new LinkedBlockingQueue<>();
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final FileChannel file;
    private final Executor loop;
    private int position;

    private record Append(int bytes, Runnable then) {}

    /** @param loop runs what is to be done after a sync */
    BareLog(Path path, Executor loop) throws IOException {
        this.file = FileChannel.open(path, CREATE, WRITE);
        this.loop = loop;
        write(FILE_BYTES);
        file.force(true);
    }

    /** Writes so many bytes, and runs something on the loop once they are synced. From any thread. */
    void append(int bytes, Runnable then) {
        waiting.add(new Append(bytes, then));
        thread.execute(this::syncWaiting);
    }

    private void syncWaiting() {
        List<Append> group = new ArrayList<>();
        if (waiting.drainTo(group) == 0) {
            return;
        }
        int bytes = 0;
        for (Append append : group) {
            bytes += append.bytes();
        }
        try {
            write(bytes);
            file.force(false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        loop.execute(() -> group.forEach(append -> append.then().run()));
    }

    private void write(int bytes) throws IOException {
        for (int left = bytes; left > 0; ) {
            position %= FILE_BYTES;
            int written = file.write(zeros.clear().limit(Math.min(left, FILE_BYTES - position)), position);
            position += written;
            left -= written;
        }
    }

    @Override
    public void close() throws IOException {
        thread.close();
        file.close();
    }
}
