package io.murmur.redis.script;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.ReservedKey;
import io.murmur.model.ring.Caches;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Libraries that the cluster keeps, all of them under one key of {@link Caches#FUNCTIONS}. What one node has changed counts at all nodes as soon as it is answered. From any thread.
 */
final class SharedLibraries {

    static final CacheSettings CACHE = CacheSettings.named(Caches.FUNCTIONS);
    private static final byte[] KEY =
            ReservedKey.of(CACHE.name(), 0, "libraries").bytes();

    /**
     * Result of a change.
     *
     * @param next what is there now
     * @param refusal why nothing was changed; null when it was
     */
    private record Changed(Libraries next, @Nullable CommandRefusal refusal) {}

    private final Keyspace keyspace;
    private final KnownLibraries.Times times;
    private volatile KnownLibraries known;

    SharedLibraries(Keyspace keyspace, KnownLibraries.Times times) {
        this.keyspace = keyspace;
        this.times = times;
        long longAgo = System.nanoTime() - times.good().toNanos();
        this.known = new KnownLibraries(Libraries.NONE, longAgo, longAgo);
    }

    /** Tells which libraries there are. */
    void get(CommandCall call, Consumer<Libraries> then) {
        long beganNanos = call.nanos();
        KnownLibraries now = known;
        if (now.isGood(beganNanos, times)) {
            then.accept(now.libraries());
            return;
        }
        if (call.isStaged()) {
            throw StagedKeyspace.beginAgainAfter((whole, again) -> get(whole, ignored -> again.run()));
        }
        keyspace.get(part(call), KEY, cell -> whenSettled(call, found(of(cell), beganNanos), then));
    }

    /**
     * Changes them, and tells when that counts.
     *
     * @param change returns the same object when there is nothing to change; what it refuses is the answer
     */
    void change(CommandCall call, UnaryOperator<Libraries> change, Runnable then) {
        long beganNanos = call.nanos();
        ChangeFunction<Changed> function = (current, wallMillis) -> {
            Libraries former = of(current);
            try {
                Libraries next = change.apply(former);
                if (next != former) {
                    Libraries following = next.following(former, wallMillis);
                    return new ChangeFunction.Step.Put<>(following.toBytes(), Cell.NEVER, new Changed(following, null));
                }
                return new ChangeFunction.Step.Keep<>(new Changed(former, null));
            } catch (CommandRefusal e) {
                return new ChangeFunction.Step.Keep<>(new Changed(former, e));
            }
        };
        keyspace.change(
                part(call),
                KEY,
                function,
                changed -> whenSettled(call, found(changed.next(), beganNanos), ignored -> {
                    // Who is told that there is such a library may call it at once.
                    if (changed.refusal() != null) {
                        throw changed.refusal();
                    }
                    then.run();
                }));
    }

    private static CommandCall part(CommandCall call) {
        return call.part(CACHE, Levels.OF_CACHE, call::answer);
    }

    private Libraries of(Cell.@Nullable Live cell) {
        return Libraries.of(cell == null ? null : cell.value(), known.libraries());
    }

    private synchronized KnownLibraries found(Libraries libraries, long beganNanos) {
        known = known.found(libraries, beganNanos, System.nanoTime(), times);
        return known;
    }

    private void whenSettled(CommandCall call, KnownLibraries found, Consumer<Libraries> then) {
        long waitNanos = found.settledNanos() - System.nanoTime();
        if (waitNanos <= 0) {
            then.accept(found.libraries());
        } else {
            call.session()
                    .loop()
                    .schedule(() -> call.goOn(() -> then.accept(found.libraries())), waitNanos, TimeUnit.NANOSECONDS);
        }
    }
}
