package io.murmur.redis.keyspace;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SlotSet;
import io.murmur.redis.backend.DataBackend.KeyPage;
import io.murmur.redis.backend.DataBackend.PartialCount;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.PipelineSnapshot;
import io.murmur.security.Permission;
import io.murmur.security.User;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes each command to the staged keyspace of its transaction or script, or otherwise to the cluster. Listings and
 * counts omit the keys that the user may not read.
 */
public final class CallKeyspace implements Keyspace {

    private final Keyspace cluster;
    private final Databases databases;

    public CallKeyspace(Keyspace cluster, Databases databases) {
        this.cluster = cluster;
        this.databases = databases;
    }

    private Keyspace keyspaceFor(CommandCall call) {
        return call.stagingArea() instanceof StagedKeyspace staged ? staged : cluster;
    }

    /**
     * Runs an operation on the command's keyspace, first creating its database if necessary. {@link #get} and
     * {@link #put} bypass this method when the database exists, to avoid allocating a lambda.
     */
    private void run(CommandCall call, Consumer<Keyspace> operation) {
        if (!databases.needsCreation(call)) {
            operation.accept(keyspaceFor(call));
        } else if (call.isStaged()) {
            throw StagedKeyspace.restartAfter(call, databases::create);
        } else {
            databases.create(call, () -> operation.accept(cluster));
        }
    }

    @Override
    public void get(CommandCall call, byte[] key, Consumer<Cell.@Nullable Live> callback) {
        if (databases.needsCreation(call)) {
            run(call, keyspace -> keyspace.get(call, key, callback));
        } else {
            keyspaceFor(call).get(call, key, callback);
        }
    }

    @Override
    public void getAll(CommandCall call, List<byte[]> keys, Consumer<List<Cell.@Nullable Live>> callback) {
        run(call, keyspace -> keyspace.getAll(call, keys, callback));
    }

    @Override
    public void readSnapshot(CommandCall call, List<byte[]> keys, Consumer<PipelineSnapshot> callback) {
        run(call, keyspace -> keyspace.readSnapshot(call, keys, callback));
    }

    @Override
    public <R> void read(CommandCall call, byte[] key, Function<Cell.@Nullable Live, R> reader, Consumer<R> callback) {
        run(call, keyspace -> keyspace.read(call, key, reader, callback));
    }

    @Override
    public <R> void readAll(
            CommandCall call, List<byte[]> keys, Function<List<Cell.@Nullable Live>, R> reader, Consumer<R> callback) {
        run(call, keyspace -> keyspace.readAll(call, keys, reader, callback));
    }

    @Override
    public void findFirst(
            CommandCall call,
            List<byte[]> keys,
            Predicate<Cell.Live> isCandidate,
            Consumer<List<Cell.@Nullable Live>> callback) {
        run(call, keyspace -> keyspace.findFirst(call, keys, isCandidate, callback));
    }

    @Override
    public void readAtomically(CommandCall call, List<byte[]> keys, Command.Handler handler) {
        run(call, keyspace -> keyspace.readAtomically(call, keys, handler));
    }

    @Override
    public <R> void readPages(CommandCall call, Supplier<R> reader, Consumer<R> callback) {
        keyspaceFor(call).readPages(call, reader, callback);
    }

    @Override
    public void retain(CommandCall call, byte[] key, CollectionId id) {
        keyspaceFor(call).retain(call, key, id);
    }

    @Override
    public PageContext pages(CommandCall call, byte[] key) {
        return keyspaceFor(call).pages(call, key);
    }

    @Override
    public void count(CommandCall call, List<byte[]> keys, LongConsumer callback) {
        run(call, keyspace -> keyspace.count(call, keys, callback));
    }

    @Override
    public void put(CommandCall call, byte[] key, byte[] value, long timeToLiveMillis, Runnable callback) {
        if (databases.needsCreation(call)) {
            run(call, keyspace -> keyspace.put(call, key, value, timeToLiveMillis, callback));
        } else {
            keyspaceFor(call).put(call, key, value, timeToLiveMillis, callback);
        }
    }

    @Override
    public void putAll(CommandCall call, List<byte[]> pairs, long timeToLiveMillis, Runnable callback) {
        run(call, keyspace -> keyspace.putAll(call, pairs, timeToLiveMillis, callback));
    }

    @Override
    public void clear(CommandCall call, List<CacheSettings> caches, Runnable callback) {
        run(call, keyspace -> keyspace.clear(call, caches, callback));
    }

    @Override
    public <R> void update(CommandCall call, byte[] key, UpdateFunction<R> change, Consumer<R> callback) {
        run(call, keyspace -> keyspace.update(call, key, change, callback));
    }

    @Override
    public <R> void updateEach(
            CommandCall call, List<byte[]> keys, UpdateFunction<R> change, Consumer<List<R>> callback) {
        run(call, keyspace -> keyspace.updateEach(call, keys, change, callback));
    }

    @Override
    public <R> void transact(CommandCall call, List<byte[]> keys, TransactionBody<R> work, Consumer<R> callback) {
        run(call, keyspace -> keyspace.transact(call, keys, work, callback));
    }

    @Override
    public void count(CommandCall call, SlotSet slots, Consumer<PartialCount> callback) {
        if (hidesKeys(call)) {
            // Replicas count all keys, so the caller must list the readable ones.
            callback.accept(new PartialCount(0, slots));
        } else {
            run(call, keyspace -> keyspace.count(call, slots, callback));
        }
    }

    @Override
    public void list(
            CommandCall call,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            byte @Nullable [] pattern,
            Consumer<KeyPage> callback) {
        User user = call.session().user();
        if (user == null || !hidesKeys(call)) {
            run(call, keyspace -> keyspace.list(call, slots, after, limit, pattern, callback));
            return;
        }
        Consumer<KeyPage> filter = page -> {
            Glob glob = pattern == null ? null : new Glob(pattern);
            List<Key> keys = page.keys().stream()
                    .filter(key -> call.session().mayRead(key.cache(), key.bytes()))
                    .filter(key -> glob == null || glob.matches(key.bytes()))
                    .toList();
            callback.accept(new KeyPage(keys, page.rest(), page.last()));
        };
        byte[] restricted = patternForReplicas(user, call.cache().name(), pattern);
        run(call, keyspace -> keyspace.list(call, slots, after, limit, restricted, filter));
    }

    private static boolean hidesKeys(CommandCall call) {
        return call.keyKind() == KeyKind.ENTRY
                && !call.session().mayReadAll(call.cache().name());
    }

    /**
     * Returns the client's pattern if it matches only readable keys, and otherwise the user's only key rule or null.
     * Matching keys fill a page, so the cursor would otherwise show whether a guess at a hidden name is right.
     */
    static byte @Nullable [] patternForReplicas(User user, String cache, byte @Nullable [] pattern) {
        if (pattern != null && user.hasPermissionOnPrefix(Permission.READ, cache, Glob.literalPrefix(pattern))) {
            return pattern;
        }
        List<String> readable = user.keyPatterns(Permission.READ, cache);
        return readable.size() == 1 ? readable.getFirst().getBytes(StandardCharsets.UTF_8) : null;
    }

    @Override
    public long leadMillis() {
        return cluster.leadMillis();
    }

    @Override
    public long wallMillis(CommandCall call) {
        return keyspaceFor(call).wallMillis(call);
    }

    @Override
    public long wallMicros(CommandCall call) {
        return keyspaceFor(call).wallMicros(call);
    }
}
