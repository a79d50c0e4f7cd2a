package io.murmur.node.control;

import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.model.CacheSettings;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Database;
import io.murmur.model.NodeId;
import io.murmur.model.SystemCache;
import io.murmur.model.ring.CacheChange;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Replication;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingChangeRisks;
import io.murmur.node.config.CacheSettingsParser;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.spi.Requester;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates, alters, clears and drops caches at run time. The nodes agree on each {@link CacheChange}, and the operation
 * completes once all live nodes have applied it, so the next request can go to any node.
 *
 * <p>Thread-safe. Futures fail with {@link Refused}, and their callbacks must not block.
 */
public final class CacheAdmin {

    /**
     * How long to wait for all live nodes to apply a change. Slower nodes apply it after the operation has completed.
     */
    private static final Duration PROPAGATION_TIMEOUT = Duration.ofSeconds(5);

    private static final long POLL_MILLIS = 20;

    private static final Duration CLEAR_TIMEOUT = Duration.ofSeconds(10);

    private final Engine engine;
    private final Caches caches;
    private final Clock clock;

    /** Runs polling tasks and callbacks. */
    private final ScheduledExecutorService loop;

    public CacheAdmin(Engine engine, Caches caches, Clock clock, ScheduledExecutorService loop) {
        this.engine = engine;
        this.caches = caches;
        this.clock = clock;
        this.loop = loop;
    }

    /** Signals that a cache operation was rejected or has failed. The message gives the reason and the fix. */
    public static final class Refused extends Exception {
        private static final long serialVersionUID = 1L;
        private final boolean isUnknownCache;

        Refused(String reason, boolean isUnknownCache) {
            super(reason);
            this.isUnknownCache = isUnknownCache;
        }

        /** Extracts the rejection from a future's failure, or converts any other exception to one. */
        public static Refused of(Throwable failure) {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            return cause instanceof Refused refused ? refused : new Refused("the node failed: " + cause, false);
        }

        /** Returns whether the operation failed because the cache does not exist. */
        public boolean isUnknownCache() {
            return isUnknownCache;
        }
    }

    /** Returns the usable caches, starting with those in the configuration. */
    public CompletableFuture<List<CacheSettings>> list() {
        return withRing(ring -> CompletableFuture.completedFuture(List.copyOf(caches.all())));
    }

    /**
     * Creates a cache. Idempotent: succeeds if the cache already exists with the same settings.
     *
     * @param assignments the settings; see {@link CacheSettingsParser}. A {@link Database} inherits omitted settings
     *     from its parent cache.
     */
    public CompletableFuture<CacheSettings> create(String name, List<String> assignments) {
        return withRing(ring -> {
            Database database = Database.of(name);
            CacheSettings parent = database.index() == 0 ? null : caches.get(database.parent());
            CacheSettings requested = parent == null
                    ? CacheSettingsParser.parse(name, assignments, ring.replicas())
                    : CacheSettingsParser.override(parent.withName(name), assignments, ring.replicas());
            CacheSettings existing = caches.get(name);
            if (existing != null && !existing.equals(requested)) {
                throw new IllegalArgumentException("cache '" + name
                        + "' already exists with different settings; change them with './murmur cache set'");
            }
            return existing != null
                    ? awaitPropagation(ring).thenApply(ignored -> requested)
                    : propose(new CacheChange.Create(requested)).thenApply(ignored -> requested);
        });
    }

    /**
     * Changes the given settings of a cache, and leaves the others unchanged. A new replication factor starts a ring
     * change, which continues after the future has completed.
     *
     * @param assignments the settings; see {@link CacheSettingsParser}
     */
    public CompletableFuture<CacheSettings> set(String name, List<String> assignments) {
        return withRing(ring -> {
            CacheSettings previous = caches.get(name);
            if (previous == null || Caches.isInternal(name)) {
                return unknown(name);
            }
            CacheSettings requested = CacheSettingsParser.override(previous, assignments, Ring.MAX_CONFIGURED_REPLICAS);
            Replication replication = ring.replication(previous);
            if (assignments.stream().anyMatch(assignment -> assignment.startsWith("replicas="))
                    && (requested.replicas() != replication.current() || requested.replicas() != replication.next())) {
                if (!requested.equals(previous.withReplicas(requested.replicas()))) {
                    throw new IllegalArgumentException("changing the replicas of cache '" + name
                            + "' moves data; change its other settings in a separate request");
                }
                return setReplicas(ring, new RingChange.SetReplicas(name, requested.replicas()))
                        .thenApply(ignored -> requested);
            }
            if (requested.equals(previous)) {
                return CompletableFuture.completedFuture(requested);
            }
            return propose(new CacheChange.Alter(previous, requested)).thenApply(ignored -> requested);
        });
    }

    private CompletableFuture<Ring> setReplicas(Ring ring, RingChange change) {
        return CompletableFuture.supplyAsync(() -> RingChangeRisks.ofPlacement(ring, change), loop)
                .thenCompose(risks -> risks.isEmpty()
                        ? propose(callback -> engine.change(change, callback))
                        : CompletableFuture.failedFuture(new Refused(
                                "nothing was changed: " + String.join("; ", risks)
                                        + ". To proceed anyway, run './murmur ring replicas' with --cache and --accept-risk",
                                false)));
    }

    /** Removes all entries that were written to a cache before this call. Waits for the regions of its write level. */
    public CompletableFuture<Void> clear(String name) {
        return Caches.isInternal(name) ? unknown(name) : clear(name, null);
    }

    private CompletableFuture<Void> clear(String name, @Nullable Consistency level) {
        if (caches.getIncludingClosed(name) == null) {
            return unknown(name);
        }
        CompletableFuture<Void> cleared = new CompletableFuture<>();
        long now = clock.monotonicNanos();
        ClientRequest.Clear clear = new ClientRequest.Clear(0, 0, now + CLEAR_TIMEOUT.toNanos(), name, null, level);
        GuardedClear.call(engine, clear, now, Requester.UNKNOWN, loop, reply -> {
            if (((ClientReply.One) reply).result() instanceof ClientReply.Failed failed) {
                cleared.completeExceptionally(new Refused(
                        failed.failure() instanceof Failure.BadRequest(String detail)
                                ? detail
                                : "cache '" + SystemCache.parentOf(name) + "' may still contain old values ("
                                        + failed.failure().message() + "); retry when enough nodes are reachable",
                        false));
            } else {
                cleared.complete(null);
            }
        });
        return cleared;
    }

    /** Drops a cache with its entries and its Redis databases. Repeat the call to finish an interrupted drop. */
    public CompletableFuture<Void> drop(String name) {
        return withRing(ring -> {
            if (caches.isConfigured(name)) {
                throw new IllegalArgumentException("cache '" + name
                        + "' is in the nodes' configuration ('caches'); remove it there and restart the"
                        + " nodes, or clear the cache instead");
            }
            return !ring.caches().containsKey(name)
                    ? unknown(name)
                    : propose(new CacheChange.Close(name))
                            .thenCompose(ignored -> dropDatabases(name))
                            .thenCompose(ignored -> clear(name, Consistency.QUORUM))
                            .thenCompose(ignored -> clearSystemCache(name))
                            .thenCompose(ignored -> propose(new CacheChange.Drop(name)))
                            .thenApply(ignored -> null);
        });
    }

    private CompletableFuture<Void> clearSystemCache(String parent) {
        String name = SystemCache.of(parent);
        return caches.getIncludingClosed(name) == null
                ? CompletableFuture.completedFuture(null)
                : clear(name, Consistency.QUORUM);
    }

    private CompletableFuture<Void> dropDatabases(String parent) {
        CompletableFuture<Void> dropped = CompletableFuture.completedFuture(null);
        for (int index = 1; index < Database.COUNT; index++) {
            String name = new Database(parent, index).cache();
            if (caches.getIncludingClosed(name) != null && !caches.isConfigured(name)) {
                dropped = dropped.thenCompose(ignored -> drop(name));
            }
        }
        return dropped;
    }

    private static <T> CompletableFuture<T> unknown(String name) {
        return CompletableFuture.failedFuture(
                new Refused("there is no cache '" + name + "'; './murmur cache list' shows the existing caches", true));
    }

    private <T> CompletableFuture<T> withRing(Function<Ring, CompletableFuture<T>> change) {
        Ring ring = engine.ring();
        if (ring == null) {
            return CompletableFuture.failedFuture(
                    new Refused("there is no ring yet; retry when the cluster has formed", false));
        }
        try {
            return change.apply(ring);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(new Refused(String.valueOf(e.getMessage()), false));
        }
    }

    private CompletableFuture<Ring> propose(CacheChange change) {
        return propose(callback -> engine.change(change, callback));
    }

    /** Runs one of the engine's proposals, and returns the resulting ring once the live nodes have it. */
    public CompletableFuture<Ring> propose(Consumer<BiConsumer<@Nullable Ring, @Nullable String>> proposal) {
        CompletableFuture<Ring> agreed = new CompletableFuture<>();
        proposal.accept((ring, error) -> {
            if (ring == null) {
                agreed.completeExceptionally(new Refused(String.valueOf(error), false));
            } else {
                agreed.complete(ring);
            }
        });
        return agreed.thenCompose(this::awaitPropagation);
    }

    private CompletableFuture<Ring> awaitPropagation(Ring ring) {
        CompletableFuture<Void> propagated = new CompletableFuture<>();
        awaitAll(ring.epoch(), clock.monotonicNanos() + PROPAGATION_TIMEOUT.toNanos(), propagated);
        return propagated.thenApply(ignored -> ring);
    }

    /** Polls until all live nodes have a ring of at least {@code epoch}, or the deadline has passed. */
    private void awaitAll(long epoch, long deadlineNanos, CompletableFuture<Void> propagated) {
        engine.queryCluster(view -> gossipWithLaggingNodes(view, epoch)).thenAccept(behind -> {
            if (behind.isEmpty() || clock.monotonicNanos() - deadlineNanos >= 0) {
                propagated.complete(null);
            } else {
                loop.schedule(() -> awaitAll(epoch, deadlineNanos, propagated), POLL_MILLIS, TimeUnit.MILLISECONDS);
            }
        });
    }

    /**
     * Gossips directly with the nodes that have an older ring, and returns them. Regular gossip would take 1 to 2
     * seconds.
     */
    private List<NodeId> gossipWithLaggingNodes(ClusterView view, long epoch) {
        List<NodeId> behind = view.nodesBehind(epoch);
        behind.forEach(engine.membership()::gossipWith);
        return behind;
    }
}
