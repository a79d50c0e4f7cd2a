package io.murmur.storage.identity;

import io.murmur.cluster.Disk;
import io.murmur.model.ring.ClusterId;
import io.murmur.protocol.IdentityClaim;
import io.murmur.storage.file.DiskFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The lives that were lived on a data folder, each by its generation. They stay with the folder, so that a copy of it lacks what the original
 * lived later, and the original what the copy did.
 *
 * <p>A line of the file is a generation, and behind it {@code closed} when that life ended in order. What writes blocks on the disk.
 */
public final class Lives {

    private static final String FILE = "identity/lives";
    private static final String CLOSED = " closed";

    private final Disk disk;
    private final long closed;

    /** The present one last. Replaced as a whole. */
    private volatile List<Long> generations;

    private Lives(Disk disk, List<Long> generations, long closed) {
        this.disk = disk;
        this.generations = generations;
        this.closed = closed;
    }

    /**
     * Begins a life, durably.
     *
     * @param wallMillis its generation, unless a former one was as great
     * @throws IOException when the disk fails, or a file is damaged; the message says which
     */
    public static Lives begin(Disk disk, long wallMillis) throws IOException {
        List<Long> former = new ArrayList<>();
        long closed = 0;
        if (disk.list("identity").contains(FILE)) {
            String text = new String(DiskFiles.readAll(disk, FILE), StandardCharsets.US_ASCII);
            for (String line : text.lines().toList()) {
                boolean isClosed = line.endsWith(CLOSED);
                try {
                    former.add(Long.parseLong(isClosed ? line.substring(0, line.length() - CLOSED.length()) : line));
                } catch (NumberFormatException e) {
                    throw new IOException(
                            FILE + " in the data folder is damaged: each line should begin with a number", e);
                }
                closed = isClosed ? former.getLast() : closed;
            }
        }
        long last = former.isEmpty() ? 0 : former.getLast();
        Lives lives = new Lives(disk, former, closed);
        lives.raise(Math.max(last + 1, wallMillis));
        return lives;
    }

    /** Gives the present life a greater generation, durably. */
    public synchronized void raise(long generation) throws IOException {
        List<Long> next = new ArrayList<>(generations);
        next.add(generation);
        // One more than are told, since the present one is no former one.
        generations = List.copyOf(next.subList(Math.max(0, next.size() - IdentityClaim.MAX_FORMER - 1), next.size()));
        write(closed);
    }

    /** Notes that the present life has ended in order: whoever goes on from here is its successor, wherever that is. */
    public synchronized void close() throws IOException {
        write(generation());
    }

    private void write(long lastClosed) throws IOException {
        String text = generations.stream()
                .map(life -> life + (life == lastClosed ? CLOSED : "") + "\n")
                .collect(Collectors.joining());
        Identity.replace(disk, FILE, text.getBytes(StandardCharsets.US_ASCII));
    }

    /** That of the present life. From any thread. */
    public long generation() {
        return generations.getLast();
    }

    /**
     * What the node shows of itself. From any thread.
     *
     * @param cluster null while it has no ring
     */
    public IdentityClaim claim(@Nullable ClusterId cluster, String address) {
        List<Long> all = generations;
        return new IdentityClaim(cluster, address, all.getLast(), all.subList(0, all.size() - 1), closed);
    }
}
