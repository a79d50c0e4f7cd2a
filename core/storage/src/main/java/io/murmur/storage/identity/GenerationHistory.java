package io.murmur.storage.identity;

import io.murmur.model.ring.ClusterId;
import io.murmur.protocol.IdentityClaim;
import io.murmur.spi.Disk;
import io.murmur.storage.legacy.Format7;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records the generation of each process run on a data directory. The histories of a copied directory and its original
 * diverge, which reveals the copy.
 *
 * <p>Each line of the file is a generation, followed by {@code closed} for the last run that shut down cleanly. A last
 * line has the checksum. Methods that write perform blocking I/O.
 */
public final class GenerationHistory {

    private static final String FILE = "identity/lives";
    private static final String CLOSED = " closed";

    private final Disk disk;
    private final long closed;

    /** Copy-on-write list, with the current generation last. */
    private volatile List<Long> generations;

    private GenerationHistory(Disk disk, List<Long> generations, long closed) {
        this.disk = disk;
        this.generations = generations;
        this.closed = closed;
    }

    /**
     * Durably records the start of a run.
     *
     * @param wallMillis the new generation, which is raised if necessary to exceed the previous one
     * @throws IOException if the disk fails or the file is damaged
     */
    public static GenerationHistory start(Disk disk, long wallMillis) throws IOException {
        List<Long> previous = new ArrayList<>();
        long closed = 0;
        if (IdentityFiles.exists(disk, FILE)) {
            for (String line : verify(IdentityFiles.read(disk, FILE)).lines().toList()) {
                previous.add(Long.parseLong(line.replace(CLOSED, "")));
                closed = line.endsWith(CLOSED) ? previous.getLast() : closed;
            }
        }
        long last = previous.isEmpty() ? 0 : previous.getLast();
        GenerationHistory history = new GenerationHistory(disk, previous, closed);
        history.raise(Math.max(last + 1, wallMillis));
        return history;
    }

    /** Returns the content of the file without its checksum. */
    private static String verify(String content) throws IOException {
        if (Format7.isGenerationHistory(content)) {
            return content;
        }
        String text = content.substring(0, content.lastIndexOf('\n', content.length() - 2) + 1);
        if (!content.equals(text + IdentityFiles.checksumLine(text))) {
            throw IdentityFiles.damaged(FILE, "wrong checksum");
        }
        return text;
    }

    /** Durably assigns a higher generation to the current run. */
    public synchronized void raise(long generation) throws IOException {
        List<Long> next = new ArrayList<>(generations);
        next.add(generation);
        // Retain the previous generations that fit in a claim, plus the current one.
        generations = List.copyOf(
                next.subList(Math.max(0, next.size() - IdentityClaim.MAX_PREVIOUS_GENERATIONS - 1), next.size()));
        write(closed);
    }

    /** Records a clean shutdown, so that the next run on this data is accepted as the successor at any address. */
    public synchronized void close() throws IOException {
        write(generation());
    }

    private void write(long lastClosed) throws IOException {
        String text = generations.stream()
                .map(generation -> generation + (generation == lastClosed ? CLOSED : "") + "\n")
                .collect(Collectors.joining());
        IdentityFiles.replace(disk, FILE, text + IdentityFiles.checksumLine(text));
    }

    /** Returns the current generation. Thread-safe. */
    public long generation() {
        return generations.getLast();
    }

    /**
     * Returns the identity that this node presents in handshakes. Thread-safe.
     *
     * @param cluster null while the node has no ring
     */
    public IdentityClaim claim(@Nullable ClusterId cluster, String address) {
        List<Long> all = generations;
        return new IdentityClaim(cluster, address, all.getLast(), all.subList(0, all.size() - 1), closed);
    }
}
