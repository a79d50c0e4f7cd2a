package io.murmur.testing.redis;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One client that writes a new key every 50 ms, one after another, and what became of each. */
final class SteadyWriter {

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final String name;
    private final Runnable end;
    private final Runnable close;
    private final Thread thread;
    private final List<String> acknowledged = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private long longestMillis;
    private volatile boolean isStopped;

    /**
     * @param end has the work end after its last call
     * @param close run then
     */
    private SteadyWriter(String name, Consumer<SteadyWriter> work, Runnable end, Runnable close) {
        this.name = name;
        this.end = end;
        this.close = close;
        this.thread = new Thread(() -> work.accept(this), name);
        thread.start();
    }

    /**
     * Begins.
     *
     * @param set writes a key that is its own value
     * @param close of the client
     */
    static SteadyWriter start(String name, Consumer<String> set, Runnable close) {
        return new SteadyWriter(name, writer -> writer.write(set), () -> {}, close);
    }

    private void write(Consumer<String> set) {
        for (int i = 0; !isStopped; i++) {
            String key = name + ":" + i;
            long began = System.nanoTime();
            String failure = null;
            try {
                set.accept(key);
            } catch (RuntimeException error) {
                failure = error.toString();
            }
            long took = System.nanoTime() - began;
            note(key, TimeUnit.NANOSECONDS.toMillis(took), failure);
            LockSupport.parkNanos(INTERVAL_NANOS - took);
        }
    }

    /** Begins a program that writes until its standard input ends, and tells of each write in a line: {@code ok KEY MILLISECONDS}. */
    static SteadyWriter start(String name, List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        return new SteadyWriter(name, writer -> writer.read(process), () -> endInput(process), process::destroy);
    }

    private static void endInput(Process process) {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void read(Process process) {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ", 4);
                note(words[1], Long.parseLong(words[2]), words[0].equals("ok") ? null : line);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized void note(String key, long millis, @Nullable String failure) {
        if (failure == null) {
            acknowledged.add(key);
        } else {
            failures.add(failure);
        }
        longestMillis = Math.max(longestMillis, millis);
    }

    String name() {
        return name;
    }

    synchronized List<String> acknowledged() {
        return List.copyOf(acknowledged);
    }

    /** Forgets failures and the longest call: what comes is told by itself. */
    synchronized void countAnew() {
        failures.clear();
        longestMillis = 0;
    }

    /** As for a table. */
    @Override
    public synchronized String toString() {
        return String.format(
                "%-14s %4d written, %3d failed, the longest took %d ms%s",
                name,
                acknowledged.size(),
                failures.size(),
                longestMillis,
                failures.isEmpty() ? "" : ": " + failures.get(0));
    }

    /** Closes the client when its last call has ended, and returns then. */
    void stop() throws InterruptedException {
        isStopped = true;
        end.run();
        thread.join();
        close.run();
    }
}
