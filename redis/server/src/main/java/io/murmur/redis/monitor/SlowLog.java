package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.redis.session.ClientSession;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/** Log of slow commands, each with its first words: as many as there may be, and no more than 8 MiB. From any thread. */
public final class SlowLog {

    /** Words that are kept of a command, as in Redis; the last says how many more there are. */
    private static final int MAX_WORDS = 32;

    private static final int MAX_WORD_BYTES = 128;
    private static final long MAX_BYTES = 8 << 20;

    /** Bytes that an entry and each of its words take beside what the words hold. */
    private static final int OVERHEAD = 64;

    /**
     * One slow command.
     *
     * @param id unique in this life of the node
     * @param micros that it took
     * @param client as the client calls itself
     */
    public record Entry(long id, long unixSeconds, long micros, List<byte[]> words, String address, String client) {

        private long bytes() {
            return OVERHEAD
                    + address.length()
                    + client.length()
                    + words.stream().mapToLong(word -> OVERHEAD + word.length).sum();
        }
    }

    private final Deque<Entry> entries = new ArrayDeque<>();
    private long nextId;
    private long bytes;
    private long maxLength = 128;

    /**
     * Adds a command, and drops the eldest ones when there are too many.
     *
     * @param words of the command, without secrets
     */
    synchronized void add(long unixSeconds, long micros, List<byte[]> words, ClientSession session) {
        Entry entry = new Entry(
                nextId++, unixSeconds, micros, clipped(words), session.line().address(), session.name());
        entries.addFirst(entry);
        bytes += entry.bytes();
        trim();
    }

    private void trim() {
        while (entries.size() > maxLength || bytes > MAX_BYTES) {
            bytes -= entries.removeLast().bytes();
        }
    }

    private static List<byte[]> clipped(List<byte[]> words) {
        List<byte[]> kept = new ArrayList<>();
        int most = words.size() > MAX_WORDS ? MAX_WORDS - 1 : words.size();
        for (byte[] word : words.subList(0, most)) {
            kept.add(clipped(word));
        }
        if (most < words.size()) {
            kept.add(("... (" + (words.size() - most) + " more arguments)").getBytes(UTF_8));
        }
        return kept;
    }

    private static byte[] clipped(byte[] word) {
        if (word.length <= MAX_WORD_BYTES) {
            return word;
        }
        byte[] rest = ("... (" + (word.length - MAX_WORD_BYTES) + " more bytes)").getBytes(UTF_8);
        byte[] clipped = Arrays.copyOf(word, MAX_WORD_BYTES + rest.length);
        System.arraycopy(rest, 0, clipped, MAX_WORD_BYTES, rest.length);
        return clipped;
    }

    /** Returns the latest entries, the newest first. */
    public synchronized List<Entry> latest(long most) {
        return entries.stream().limit(most).toList();
    }

    public synchronized int length() {
        return entries.size();
    }

    public synchronized void clear() {
        entries.clear();
        bytes = 0;
    }

    public synchronized long maxLength() {
        return maxLength;
    }

    /** Keeps at most so many entries from now on. */
    public synchronized void maxLength(long most) {
        maxLength = most;
        trim();
    }
}
