package io.murmur.redis.session;

import io.murmur.model.Key;
import io.murmur.protocol.ClientReply;
import java.util.Arrays;
import java.util.List;

/**
 * The keys of consecutive read commands, with the values that they all had at one instant. Confined to the connection's
 * event loop.
 */
public final class PipelineSnapshot {
    private final Levels levels;
    private final List<Key> keys;
    private final long wallMillis;
    private final boolean isContended;
    private List<ClientReply.Result> results;

    /** The index of the key that was found last. The commands ask for their keys in order. */
    private int position;

    /**
     * Creates a snapshot.
     *
     * @param levels the levels at which the keys were read
     * @param results the value or the failure of each of the first keys; the other keys are not in the snapshot
     */
    public PipelineSnapshot(
            Levels levels, List<Key> keys, List<ClientReply.Result> results, long wallMillis, boolean isContended) {
        this.wallMillis = wallMillis;
        this.isContended = isContended;
        this.levels = levels;
        this.keys = keys;
        this.results = results;
    }

    /** Returns the number of keys that have a result, including repeated ones. */
    public int size() {
        return results.size();
    }

    /** Returns the time at which the keys were read, which decides whether their fields have expired. */
    public long wallMillis() {
        return wallMillis;
    }

    /** Returns whether the snapshot ends early because a key has changed while it was read. */
    public boolean isContended() {
        return isContended;
    }

    /** Returns the index of a key that a command reads, or -1 if the command must read it from the cluster. */
    public int indexOf(CommandCall call, byte[] name) {
        for (int left = call.levels().equals(levels) ? size() : 0; left > 0; left--) {
            Key key = keys.get(position);
            if (Arrays.equals(key.bytes(), name)
                    && key.cache().equals(call.cache().name())) {
                return position;
            }
            position = (position + 1) % size();
        }
        return -1;
    }

    public Key key(int index) {
        return keys.get(index);
    }

    public ClientReply.Result result(int index) {
        return results.get(index);
    }

    /** Removes all keys. Call it when a command reads newer data, because later commands must not see older data. */
    public void discard() {
        results = List.of();
    }
}
