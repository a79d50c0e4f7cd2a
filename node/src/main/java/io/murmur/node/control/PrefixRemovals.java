package io.murmur.node.control;

import io.murmur.engine.Engine;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.read.KeysCall;
import io.murmur.quorum.read.KeysOutcome;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Removals of all keys of a cache that begin alike, in the background: the keys of one partition after another are listed, and those that are meant
 * are deleted. What is written meanwhile may stay or go. On one loop.
 */
public final class PrefixRemovals {

    /** Each looks at all keys, so that more of them at once gain nobody anything. */
    public static final int MAX_UNDER_WAY = 4;

    private static final int MAX_REMEMBERED = 16;

    /** Keys that are looked at, and deleted, at a time. */
    private static final int PAGE = 512;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /** So often in a row what has failed is tried again. */
    private static final int MAX_FAILURES = 20;

    private static final long RETRY_MILLIS = 250;

    private final Engine engine;
    private final Clock clock;
    private final ScheduledExecutorService loop;
    private final Map<Long, Removal> removals = new LinkedHashMap<>();

    /** From anywhere, so that whoever follows one of this node's former life does not come upon another. */
    private long last = ThreadLocalRandom.current().nextLong(1L << 40);

    public PrefixRemovals(Engine engine, Clock clock, ScheduledExecutorService loop) {
        this.engine = engine;
        this.clock = clock;
        this.loop = loop;
    }

    /** Begins one, and returns how it stands; null when {@link #MAX_UNDER_WAY} are under way. */
    public @Nullable Removal begin(String cache, byte[] prefix, Ring ring) {
        if (removals.values().stream().filter(one -> !one.isOver()).count() >= MAX_UNDER_WAY) {
            return null;
        }
        Removal removal = new Removal(++last, cache, prefix, ring);
        removals.put(removal.id, removal);
        if (removals.size() > MAX_REMEMBERED) {
            removals.values().stream().filter(Removal::isOver).findFirst().ifPresent(over -> removals.remove(over.id));
        }
        loop.execute(removal::goOn);
        return removal;
    }

    /** Returns one that was begun, null when there is no such one any more. */
    public @Nullable Removal get(long id) {
        return removals.get(id);
    }

    /** One that was begun, and how far it is. */
    public final class Removal {
        private final long id;
        private final String cache;
        private final byte[] prefix;
        private final Ring ring;
        private int partitionsDone;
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

        public long id() {
            return id;
        }

        public String cache() {
            return cache;
        }

        /** Returns how many keys have been deleted. */
        public long removed() {
            return removed;
        }

        public int partitionsDone() {
            return partitionsDone;
        }

        public int partitions() {
            return ring.partitions();
        }

        /** Returns why it was given up, null when it was not. */
        public @Nullable String failure() {
            return failure;
        }

        public boolean isOver() {
            return failure != null || partitionsDone == ring.partitions();
        }

        private void goOn() {
            if (isOver()) {
                return;
            }
            int first = ring.firstSlot(partitionsDone);
            engine.keys(
                    new KeysCall(cache, first, first + ring.slotsPerPartition() - 1, after, PAGE, null, deadline()),
                    loop,
                    outcome -> {
                        switch (outcome) {
                            case KeysOutcome.Page page -> delete(page);
                            case KeysOutcome.Failed failed -> failed(failed.failure());
                        }
                    });
        }

        private long deadline() {
            return clock.monotonicNanos() + CALL_TIMEOUT.toNanos();
        }

        private boolean isMeant(Key key) {
            byte[] bytes = key.bytes();
            return bytes.length >= prefix.length && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
        }

        private void delete(KeysOutcome.Page page) {
            List<Key> meant = page.live().stream().filter(this::isMeant).toList();
            Deletions deletions = new Deletions(page.last(), meant.size());
            if (meant.isEmpty()) {
                deletions.end();
            }
            for (Key key : meant) {
                engine.call(
                        new ClientRequest.Delete(0, 0, deadline(), key, null),
                        clock.monotonicNanos(),
                        loop,
                        deletions::answered);
            }
        }

        private void failed(Failure why) {
            if (++failures > MAX_FAILURES) {
                failure = why.message() + "; what is deleted stays so, begin again for the rest";
            } else {
                loop.schedule(this::goOn, RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
        }

        /** Deletions of one page of keys. */
        private final class Deletions {
            private final @Nullable Key next;
            private int missing;
            private @Nullable Failure failed;

            private Deletions(@Nullable Key next, int missing) {
                this.next = next;
                this.missing = missing;
            }

            private void answered(ClientReply reply) {
                if (((ClientReply.One) reply).result() instanceof ClientReply.Failed answer) {
                    failed = answer.failure();
                } else {
                    removed++;
                }
                if (--missing == 0) {
                    end();
                }
            }

            private void end() {
                if (failed != null) {
                    failed(failed);
                    return;
                }
                failures = 0;
                after = next;
                if (next == null) {
                    partitionsDone++;
                }
                // A turn of the loop for others.
                loop.execute(Removal.this::goOn);
            }
        }
    }
}
