package io.murmur.node.control;

import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.Database;
import io.murmur.model.NodeId;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.CacheWords;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Administration of caches while the cluster runs. A change is agreed on by the nodes ({@link CacheChange}), and is done when all that are alive have
 * heard of it, so that the next call may go to any of them. Callable from any thread; futures fail with {@link Refused} and complete on threads
 * that must not block.
 */
public final class CacheAdmin {

    /** Whoever is alive and has not heard by then hears later. */
    private static final Duration HEARD_WITHIN = Duration.ofSeconds(5);

    private static final long LOOK_AGAIN_MILLIS = 20;

    private static final Duration CLEARED_WITHIN = Duration.ofSeconds(10);

    private final Engine engine;
    private final Caches caches;
    private final Clock clock;
    private final ScheduledExecutorService loop;

    /** Refusal of what was asked for; the message says why, and what to do. */
    public static final class Refused extends Exception {
        private static final long serialVersionUID = 1L;
        private final boolean isUnknown;

        Refused(String why, boolean isUnknown) {
            super(why);
            this.isUnknown = isUnknown;
        }

        /** Returns the refusal that a future has failed with. */
        public static Refused of(Throwable failure) {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            return cause instanceof Refused refused ? refused : new Refused("the node failed: " + cause, false);
        }

        /** Returns whether there is no such cache. */
        public boolean isUnknown() {
            return isUnknown;
        }
    }

    /** @param loop runs what is looked at again */
    public CacheAdmin(Engine engine, Caches caches, Clock clock, ScheduledExecutorService loop) {
        this.engine = engine;
        this.caches = caches;
        this.clock = clock;
        this.loop = loop;
    }

    /** Returns the caches that can be used, those of the configuration first. */
    public CompletableFuture<List<CacheSettings>> list() {
        return withRing(ring -> CompletableFuture.completedFuture(List.copyOf(caches.all())));
    }

    /**
     * Makes a cache. Without effect when it is there already with the same settings, so that it can be asked for twice.
     *
     * @param said its settings; see {@link CacheWords}. A {@link Database} takes the other settings from its parent.
     */
    public CompletableFuture<CacheSettings> create(String name, List<String> said) {
        return withRing(ring -> {
            Database database = Database.of(name);
            CacheSettings parent = database.index() == 0 ? null : caches.get(database.parent());
            CacheSettings wanted = parent == null
                    ? CacheWords.cache(name, said, ring.replicas())
                    : CacheWords.over(parent.withName(name), said, ring.replicas());
            CacheSettings there = caches.get(name);
            if (there != null && !there.equals(wanted)) {
                throw new IllegalArgumentException("there is a cache '" + name
                        + "' already, with other settings; './murmur cache set' changes them");
            }
            return there != null
                    ? heardByAll(ring).thenApply(ignored -> wanted)
                    : agree(new CacheChange.Create(wanted)).thenApply(ignored -> wanted);
        });
    }

    /**
     * Gives a cache other settings. What is not said stays as it is.
     *
     * @param said see {@link CacheWords}
     */
    public CompletableFuture<CacheSettings> set(String name, List<String> said) {
        return withRing(ring -> {
            CacheSettings former = caches.get(name);
            if (former == null || name.equals(Caches.FUNCTIONS)) {
                return unknown(name);
            }
            CacheSettings wanted = CacheWords.over(former, said, ring.replicas());
            if (wanted.replicas() != former.replicas()) {
                throw new IllegalArgumentException("cache '" + name + "' has " + former.replicas()
                        + " replicas, which is fixed when a cache is made; make another");
            }
            if (wanted.equals(former)) {
                return CompletableFuture.completedFuture(wanted);
            }
            return agree(new CacheChange.Alter(former, wanted)).thenApply(ignored -> wanted);
        });
    }

    /** Clears a cache: all that was written before is gone on completion. */
    public CompletableFuture<Void> clear(String name) {
        if (caches.getToClear(name) == null) {
            return unknown(name);
        }
        CompletableFuture<Void> cleared = new CompletableFuture<>();
        long now = clock.monotonicNanos();
        ClientRequest.Clear clear = new ClientRequest.Clear(0, 0, now + CLEARED_WITHIN.toNanos(), name, null);
        engine.call(clear, now, loop, reply -> {
            if (((ClientReply.One) reply).result() instanceof ClientReply.Failed failed) {
                cleared.completeExceptionally(new Refused(
                        "cache '" + name + "' may hold old values still ("
                                + failed.failure().message() + "); do the same again when enough nodes are there",
                        false));
            } else {
                cleared.complete(null);
            }
        });
        return cleared;
    }

    /** Drops a cache with its entries and its databases. One that was broken off is finished by doing it again. */
    public CompletableFuture<Void> drop(String name) {
        return withRing(ring -> {
            if (caches.isConfigured(name)) {
                throw new IllegalArgumentException(
                        "cache '" + name
                                + "' is in the nodes' configuration ('caches'); take it out there and start them again, or clear it");
            }
            return !ring.caches().containsKey(name)
                    ? unknown(name)
                    : agree(new CacheChange.Close(name))
                            .thenCompose(ignored -> dropDatabases(name))
                            .thenCompose(ignored -> clear(name))
                            .thenCompose(ignored -> agree(new CacheChange.Drop(name)))
                            .thenApply(ignored -> null);
        });
    }

    private CompletableFuture<Void> dropDatabases(String parent) {
        CompletableFuture<Void> dropped = CompletableFuture.completedFuture(null);
        for (int index = 1; index < Database.COUNT; index++) {
            String name = new Database(parent, index).cache();
            if (caches.getToClear(name) != null && !caches.isConfigured(name)) {
                dropped = dropped.thenCompose(ignored -> drop(name));
            }
        }
        return dropped;
    }

    private static <T> CompletableFuture<T> unknown(String name) {
        return CompletableFuture.failedFuture(
                new Refused("there is no cache '" + name + "'; './murmur cache list' shows which there are", true));
    }

    private <T> CompletableFuture<T> withRing(Function<Ring, CompletableFuture<T>> change) {
        Ring ring = engine.ring();
        if (ring == null) {
            return CompletableFuture.failedFuture(new Refused("there is no ring yet; ask again in a moment", false));
        }
        try {
            return change.apply(ring);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(new Refused(String.valueOf(e.getMessage()), false));
        }
    }

    private CompletableFuture<Void> agree(CacheChange change) {
        CompletableFuture<Ring> agreed = new CompletableFuture<>();
        engine.change(change, (ring, refusal) -> {
            if (ring == null) {
                agreed.completeExceptionally(new Refused(String.valueOf(refusal), false));
            } else {
                agreed.complete(ring);
            }
        });
        return agreed.thenCompose(this::heardByAll);
    }

    private CompletableFuture<Void> heardByAll(Ring ring) {
        CompletableFuture<Void> heard = new CompletableFuture<>();
        awaitAll(ring.epoch(), clock.monotonicNanos() + HEARD_WITHIN.toNanos(), heard);
        return heard;
    }

    /** Completes when all who are alive go by this ring, or a newer one. */
    private void awaitAll(long epoch, long untilNanos, CompletableFuture<Void> heard) {
        engine.look(view -> speakToThoseBehind(view, epoch)).thenAccept(behind -> {
            if (behind.isEmpty() || clock.monotonicNanos() - untilNanos >= 0) {
                heard.complete(null);
            } else {
                loop.schedule(() -> awaitAll(epoch, untilNanos, heard), LOOK_AGAIN_MILLIS, TimeUnit.MILLISECONDS);
            }
        });
    }

    /** They answer at once, which rumour takes a second or two for. */
    private List<NodeId> speakToThoseBehind(ClusterView view, long epoch) {
        List<NodeId> behind = view.behind(epoch);
        behind.forEach(engine.membership()::speakTo);
        return behind;
    }
}
