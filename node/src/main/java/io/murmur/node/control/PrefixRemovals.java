package io.murmur.node.control;

import io.murmur.engine.Engine;
import io.murmur.model.Clock;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.api.RemovalStatus;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.read.KeysOutcome;
import io.murmur.spi.scan.KeysCall;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Deletes all keys with a given prefix from a cache in the background, scanning one page at a time. Keys written
 * during the scan may or may not be deleted. Use it on a single event loop.
 */
public final class PrefixRemovals {

    /** Maximum number of concurrent removals. Each one scans all keys, so more would not finish sooner. */
    public static final int MAX_CONCURRENT = 4;

    private static final int MAX_HISTORY = 16;

    /** Maximum number of keys deleted per batch. */
    private static final int PAGE_SIZE = 512;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    /** Maximum number of consecutive retries. */
    private static final int MAX_FAILURES = 20;

    private static final long RETRY_MILLIS = 250;

    private final Engine engine;
    private final Clock clock;
    private final ScheduledExecutorService loop;
    private final Map<Long, Removal> removals = new LinkedHashMap<>();

    /** Ids start at a random value, so that an id from before a restart does not match a different removal. */
    private long lastId = ThreadLocalRandom.current().nextLong(1L << 40);

    public PrefixRemovals(Engine engine, Clock clock, ScheduledExecutorService loop) {
        this.engine = engine;
        this.clock = clock;
        this.loop = loop;
    }

    /** Starts a removal and returns it, or returns null if {@link #MAX_CONCURRENT} removals are already running. */
    public @Nullable Removal start(String cache, byte[] prefix, Ring ring) {
        if (removals.values().stream().filter(one -> !one.isFinished()).count() >= MAX_CONCURRENT) {
            return null;
        }
        Removal removal = new Removal(++lastId, cache, prefix, ring);
        removals.put(removal.id, removal);
        if (removals.size() > MAX_HISTORY) {
            removals.values().stream()
                    .filter(Removal::isFinished)
                    .findFirst()
                    .ifPresent(finished -> removals.remove(finished.id));
        }
        loop.execute(removal::scanNextPage);
        return removal;
    }

    /** Returns a running or recently finished removal, or null if the id is unknown. */
    public @Nullable Removal get(long id) {
        return removals.get(id);
    }

    /** One removal and its progress. */
    public final class Removal {
        private final long id;
        private final String cache;
        private final byte[] prefix;
        private final Ring ring;
        private SlotSet rest = SlotSet.ALL;
        private long removed;
        private @Nullable String failure;
        private @Nullable Key after;
        private int failures;

        private Removal(long id, String cache, byte[] prefix, Ring ring) {
            this.id = id;
            this.cache = cache;
            this.prefix = prefix;
            this.ring = ring;
        }

        public RemovalStatus status() {
            int partitionsDone = rest.first() / ring.slotsPerPartition();
            return new RemovalStatus(id, cache, removed, partitionsDone, ring.partitions(), isFinished(), failure);
        }

        private boolean isFinished() {
            return failure != null || rest.isEmpty();
        }

        private void scanNextPage() {
            if (isFinished()) {
                return;
            }
            engine.keys(
                    new KeysCall(cache, rest, after, PAGE_SIZE, null, deadline(), Glob.prefixPattern(prefix)),
                    loop,
                    outcome -> {
                        switch (outcome) {
                            case KeysOutcome.ListedKeys page -> delete(page);
                            case KeysOutcome.Failed failed -> failed(failed.failure());
                        }
                    });
        }

        private long deadline() {
            return clock.monotonicNanos() + REQUEST_TIMEOUT.toNanos();
        }

        private void delete(KeysOutcome.ListedKeys page) {
            List<Key> matching = page.startingWith(prefix);
            Deletions deletions = new Deletions(page, matching.size());
            if (matching.isEmpty()) {
                deletions.finish();
            }
            for (Key key : matching) {
                engine.call(
                        new ClientRequest.Delete(0, 0, deadline(), key, null),
                        clock.monotonicNanos(),
                        loop,
                        deletions::onReply);
            }
        }

        private void failed(Failure cause) {
            if (cause instanceof Failure.BadRequest || ++failures > MAX_FAILURES) {
                failure = cause.message()
                        + "; some keys may already be deleted; run the removal again to delete the rest";
            } else {
                loop.schedule(this::scanNextPage, RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
        }

        /** Deletions of one page of keys. */
        private final class Deletions {
            private final KeysOutcome.ListedKeys page;
            private int pending;
            private @Nullable Failure failed;

            private Deletions(KeysOutcome.ListedKeys page, int pending) {
                this.page = page;
                this.pending = pending;
            }

            private void onReply(ClientReply reply) {
                if (((ClientReply.One) reply).result() instanceof ClientReply.Failed result) {
                    failed = result.failure();
                } else {
                    removed++;
                }
                if (--pending == 0) {
                    finish();
                }
            }

            private void finish() {
                if (failed != null) {
                    failed(failed);
                    return;
                }
                failures = 0;
                rest = page.rest();
                after = page.last();
                // Yield to other tasks on the event loop.
                loop.execute(Removal.this::scanNextPage);
            }
        }
    }
}
