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

/** Writes a new key every 50 ms through one client, and records each outcome. */
final class SteadyWriter {

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final String name;
    private final Runnable requestStop;
    private final Runnable close;
    private final Thread thread;
    private final List<String> acknowledged = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private long longestMillis;
    private volatile boolean isStopped;

    /**
     * Starts the writer thread.
     *
     * @param requestStop signals {@code work} to stop after its current write
     * @param close releases the client after the thread has stopped
     */
    private SteadyWriter(String name, Consumer<SteadyWriter> work, Runnable requestStop, Runnable close) {
        this.name = name;
        this.requestStop = requestStop;
        this.close = close;
        this.thread = new Thread(() -> work.accept(this), name);
        thread.start();
    }

    /**
     * Starts a writer that uses a Java client.
     *
     * @param set writes the given key, with the key as its value
     * @param close closes the client
     */
    static SteadyWriter start(String name, Consumer<String> set, Runnable close) {
        return new SteadyWriter(name, writer -> writer.write(set), () -> {}, close);
    }

    private void write(Consumer<String> set) {
        for (int i = 0; !isStopped; i++) {
            String key = name + ":" + i;
            long startNanos = System.nanoTime();
            String failure = null;
            try {
                set.accept(key);
            } catch (RuntimeException error) {
                failure = error.toString();
            }
            long took = System.nanoTime() - startNanos;
            recordWrite(key, TimeUnit.NANOSECONDS.toMillis(took), failure);
            LockSupport.parkNanos(INTERVAL_NANOS - took);
        }
    }

    /** Starts a process that writes until its input closes, and prints {@code ok KEY MILLISECONDS} for each write. */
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
                recordWrite(words[1], Long.parseLong(words[2]), words[0].equals("ok") ? null : line);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized void recordWrite(String key, long millis, @Nullable String failure) {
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

    synchronized List<String> failures() {
        return List.copyOf(failures);
    }

    /** Resets the failures and the maximum latency for the next phase. */
    synchronized void resetStatistics() {
        failures.clear();
        longestMillis = 0;
    }

    /** Formats the statistics as a table row. */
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

    /** Waits for the current write to finish, then closes the client. */
    void stop() throws InterruptedException {
        isStopped = true;
        requestStop.run();
        thread.join();
        close.run();
    }
}
