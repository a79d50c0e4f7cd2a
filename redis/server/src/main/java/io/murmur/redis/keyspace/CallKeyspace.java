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
    private final Databases databases;

    public CallKeyspace(Keyspace cluster, Databases databases) {
        this.cluster = cluster;
        this.databases = databases;
    }

    private Keyspace of(CommandCall call) {
        return call.stage() instanceof StagedKeyspace staged ? staged : cluster;
    }

    /** Creates the command's database if necessary, and runs an operation. GET and SET avoid allocating the lambda. */
    private void run(CommandCall call, Consumer<Keyspace> operation) {
        if (!call.isStaged() && databases.isUnused(call)) {
            databases.create(call, () -> operation.accept(cluster));
        } else {
            operation.accept(of(call));
        }
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> then) {
        if (databases.isUnused(call)) {
            run(call, keyspace -> keyspace.get(call, key, then));
        } else {
            of(call).get(call, key, then);
        }
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> then) {
        run(call, keyspace -> keyspace.getAll(call, keys, then));
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer then) {
        run(call, keyspace -> keyspace.count(call, keys, then));
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable then) {
        if (databases.isUnused(call)) {
            run(call, keyspace -> keyspace.put(call, key, value, timeToLiveMillis, then));
        } else {
            of(call).put(call, key, value, timeToLiveMillis, then);
        }
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable then) {
        run(call, keyspace -> keyspace.putAll(call, pairs, timeToLiveMillis, then));
    }

    @Override
    public void delete(CommandCall call, byte[] key, Runnable then) {
        run(call, keyspace -> keyspace.delete(call, key, then));
    }

    @Override
    public void clear(CommandCall call, Runnable then) {
        run(call, keyspace -> keyspace.clear(call, then));
    }

    @Override
    public <R> void change(CommandCall call, byte[] key, ChangeFunction<R> change, Consumer<R> then) {
        run(call, keyspace -> keyspace.change(call, key, change, then));
    }

    @Override
    public <R> void changeAll(CommandCall call, List<byte[]> keys, ChangeFunction<R> change, Consumer<List<R>> then) {
        run(call, keyspace -> keyspace.changeAll(call, keys, change, then));
    }

    @Override
    public <R> void together(CommandCall call, List<byte[]> keys, Work<R> work, Consumer<R> then) {
        run(call, keyspace -> keyspace.together(call, keys, work, then));
    }

    @Override
    public void list(
            CommandCall call, int firstSlot, int lastSlot, @Nullable Key after, int most, Consumer<Listed> then) {
        run(call, keyspace -> keyspace.list(call, firstSlot, lastSlot, after, most, then));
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
