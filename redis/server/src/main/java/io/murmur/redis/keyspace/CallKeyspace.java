package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Keyspace of each call: the cluster's, or the one that a transaction or a script has staged. */
public final class CallKeyspace implements Keyspace {

    private final Keyspace cluster;

    public CallKeyspace(Keyspace cluster) {
        this.cluster = cluster;
    }

    private Keyspace of(CommandCall call) {
        return call.stage() instanceof StagedKeyspace staged ? staged : cluster;
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> then) {
        of(call).get(call, key, then);
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> then) {
        of(call).getAll(call, keys, then);
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer then) {
        of(call).count(call, keys, then);
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable then) {
        of(call).put(call, key, value, timeToLiveMillis, then);
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable then) {
        of(call).putAll(call, pairs, timeToLiveMillis, then);
    }

    @Override
    public void delete(CommandCall call, byte[] key, Runnable then) {
        of(call).delete(call, key, then);
    }

    @Override
    public void clear(CommandCall call, Runnable then) {
        of(call).clear(call, then);
    }

    @Override
    public <R> void change(CommandCall call, byte[] key, ChangeFunction<R> change, Consumer<R> then) {
        of(call).change(call, key, change, then);
    }

    @Override
    public <R> void changeAll(CommandCall call, List<byte[]> keys, ChangeFunction<R> change, Consumer<List<R>> then) {
        of(call).changeAll(call, keys, change, then);
    }

    @Override
    public <R> void together(CommandCall call, List<byte[]> keys, Work<R> work, Consumer<R> then) {
        of(call).together(call, keys, work, then);
    }

    @Override
    public void list(
            CommandCall call, int firstSlot, int lastSlot, @Nullable Key after, int most, Consumer<Listed> then) {
        of(call).list(call, firstSlot, lastSlot, after, most, then);
    }

    @Override
    public int lastListedWith(int slot) {
        return cluster.lastListedWith(slot);
    }

    @Override
    public long leadMillis() {
        return cluster.leadMillis();
    }

    @Override
    public long wallMillis() {
        return cluster.wallMillis();
    }
}
