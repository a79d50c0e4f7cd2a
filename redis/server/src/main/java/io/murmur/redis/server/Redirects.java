package io.murmur.redis.server;

import io.murmur.model.Slots;
import io.murmur.redis.command.cluster.MasterSlots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to redirect a client to another node with {@code MOVED}. This happens in three cases:
 * <ul>
 *   <li>This node is shutting down. Cluster-aware clients then refresh their slot map while they can still reach it.
 *       Otherwise they would find a closed port, and might know no other valid address.
 *   <li>A command failed without effect because this node was paused or partitioned. A client that is still waiting
 *       retries it on the other node.
 *   <li>A client of the cluster-mode port keeps using an outdated slot map. Its commands would succeed here, but it may
 *       not know all masters, and would then miss keys when it lists or counts them.
 * </ul>
 *
 * <p>Standalone clients treat {@code MOVED} as an error, so they are never redirected; any node can serve any key. A
 * client is cluster-aware if it uses the cluster-mode port. Both kinds of client may use a combined Redis
 * port. There, a client counts as cluster-aware if all its keys are in slots that one slot map assigns to this node.
 * Previous maps count too, because clients use a map for as long as it works. That takes dozens of distinct keys, again
 * after each change of the map. A shutdown therefore waits for the keys of all clients to stop, so that a client that
 * is not redirected can still leave by refreshing its map.
 */
public final class Redirects {

    /** Clients are assumed to have switched nodes once no key has arrived for this long during a shutdown. */
    private static final long QUIET_NANOS = 2_000_000_000;

    /** How long a request for the slot map counts as a sign that a client refreshes its map periodically. */
    private static final long REFRESH_NANOS = 10_000_000_000L;

    /**
     * How long a client may send keys of other masters before it is redirected. Nodes detect a failure at different
     * times, so the client's slot map may briefly be newer than this node's. The delay also prevents redirect loops.
     * It covers two of Redisson's refreshes, because that client cannot follow a redirect to an unknown node.
     */
    private static final long STALE_MAP_NANOS = 10_000_000_000L;

    /**
     * Replaces {@link #STALE_MAP_NANOS} for a user with a password. The new master has probably just restarted, and must
     * hash the passwords of all users first. A command that followed the redirect would wait for that, and time out.
     */
    private static final long STALE_MAP_WITH_PASSWORD_NANOS = 30_000_000_000L;

    /**
     * How long further commands on a redirected slot are redirected too. The client may have sent them already, and
     * they would overtake the redirected command if they ran here.
     */
    private static final long SAME_SLOT_NANOS = 1_000_000_000L;

    /** After this many consecutive keys of this node's slots, a client is assumed to have the current slot map. */
    private static final int KEYS_OF_CURRENT_MAP = 64;

    /**
     * Number of keys to skip between samples once a client is classified as cluster-aware or not. Reduces the cost per
     * command.
     */
    private static final int SKIPPED_KEYS = 7;

    /**
     * A client counts as cluster-aware once its keys cover this many of 64 slot buckets, all in slots assigned to this
     * node.
     */
    private static final int MIN_BUCKETS = 32;

    /**
     * Slot maps that assign more slots to this node are ignored, because keys would not reveal whether a client is
     * cluster-aware.
     */
    private static final int MAX_SLOTS = Slots.COUNT / 4 * 3;

    /**
     * Number of slot maps retained; the oldest is replaced. At most 32, because an {@code int} bit mask indexes them.
     */
    private static final int MAX_MAPS = 16;

    /**
     * For each slot, the {@code host:port} of another node that serves it, or an empty string.
     *
     * @param external the addresses for clients outside the nodes' network
     */
    public record Targets(List<String> internal, List<String> external) {

        /** Redirects no slot. */
        public static final Targets NONE =
                new Targets(Collections.nCopies(Slots.COUNT, ""), Collections.nCopies(Slots.COUNT, ""));
    }

    /** The slots that each recent slot map assigns to this node. */
    private volatile List<BitSet> maps = List.of();

    private int replaced;

    /** The redirect target of each slot during shutdown; null before then. */
    private volatile @Nullable Targets addresses;

    /** The redirect target of each slot after a stall. */
    private volatile Targets alternativeAddresses = Targets.NONE;

    /** The {@link System#nanoTime} at which the shutdown began, or of the last key since then. */
    private volatile long lastKeyNanos;

    /** The {@link System#nanoTime} of the last request for the slot map. */
    private volatile long lastRefreshNanos = System.nanoTime() - REFRESH_NANOS;

    /**
     * Records the slots that the current slot map assigns to this node. Thread-safe.
     *
     * @param perSlot for each slot, the {@code host:port} of another node that serves it, or an empty string
     */
    public synchronized void addSlotMap(BitSet slots, Targets perSlot) {
        alternativeAddresses = perSlot;
        if (slots.cardinality() > MAX_SLOTS || maps.contains(slots)) {
            return;
        }
        List<BitSet> updated = new ArrayList<>(maps);
        BitSet map = (BitSet) slots.clone();
        if (updated.size() < MAX_MAPS) {
            updated.add(map);
        } else {
            updated.set(replaced++ % MAX_MAPS, map);
        }
        maps = List.copyOf(updated);
    }

    /**
     * Starts redirecting all cluster-aware clients.
     *
     * @param perSlot the current targets, or null to use those of the last slot map
     */
    void startRedirecting(@Nullable Targets perSlot) {
        lastKeyNanos = System.nanoTime();
        addresses = perSlot == null ? alternativeAddresses : perSlot;
    }

    /** Returns whether the shutdown has begun, and there is another node that clients can switch to. Thread-safe. */
    boolean hasTargets() {
        Targets perSlot = addresses;
        return perSlot != null && !perSlot.internal().stream().allMatch(String::isEmpty);
    }

    /** Returns whether no key has arrived for {@link #QUIET_NANOS} during the shutdown. Thread-safe. */
    boolean isQuiet(long nowNanos) {
        return nowNanos - lastKeyNanos >= QUIET_NANOS;
    }

    /** Records that a client has requested the slot map. Thread-safe. */
    void recordRefresh() {
        lastRefreshNanos = System.nanoTime();
    }

    /** Returns whether a client has requested the slot map since {@link #REFRESH_NANOS} before a time. Thread-safe. */
    boolean hasRecentRefresh(long nanos) {
        return nanos - lastRefreshNanos < REFRESH_NANOS;
    }

    /**
     * Detects whether one client is cluster-aware, and redirects it. Confined to the connection's event loop unless
     * noted.
     */
    final class ClientRouting {

        private final boolean isExternal;
        private final boolean isClusterMode;
        private int keysToSkip;
        /** Bit mask of the slot maps that assign all keys sampled in {@link #seenBuckets} to this node. */
        private int matchingMaps;

        /** Bit mask of the buckets (slot modulo 64) of the sampled keys. */
        private long seenBuckets;

        private volatile boolean isClusterAware;

        /** The slot map that the client has contradicted since {@link #misroutedSinceNanos}, or null. */
        private MasterSlots.@Nullable Assignment contradictedMap;

        private long misroutedSinceNanos;
        private int keysSinceMisrouted;

        /** The slot of the last redirect for a stale map, or -1. */
        private int movedSlot = -1;

        private long movedNanos;

        /**
         * Creates the state of one connection.
         *
         * @param isClusterMode whether the client connected to the cluster-mode port
         */
        ClientRouting(boolean isExternal, boolean isClusterMode) {
            this.isExternal = isExternal;
            this.isClusterMode = isClusterMode;
        }

        boolean isClusterMode() {
            return isClusterMode;
        }

        /** Returns whether the client routes commands by slot. Thread-safe. */
        boolean isClusterAware() {
            return isClusterAware;
        }

        /**
         * Returns the {@code MOVED} error for a key during shutdown, or null if the command should run on this node.
         */
        @Nullable
        String redirect(byte[] key) {
            // A connection that never sends a key cannot be redirected, so it must not delay a shutdown.
            if (isClusterMode && !isClusterAware) {
                isClusterAware = true;
            }
            Targets perSlot = addresses;
            if (perSlot == null) {
                if (keysToSkip > 0) {
                    keysToSkip--;
                } else if (!isClusterMode) {
                    sample(Slots.of(key));
                }
                return null;
            }
            lastKeyNanos = System.nanoTime();
            return moved(key, perSlot);
        }

        /**
         * Returns a {@code MOVED} error if the client has sent keys of other masters for {@link #STALE_MAP_NANOS} while
         * the slot map was unchanged, or else null.
         *
         * @param hasPassword whether the client's user has a password rather than a token
         */
        @Nullable
        String redirectIfMapIsStale(
                byte[] key, MasterSlots.Assignment masters, boolean hasPassword, LongSupplier nanoTime) {
            int slot = Slots.of(key);
            if (masters.localSlots().get(slot)) {
                if (contradictedMap != null && ++keysSinceMisrouted == KEYS_OF_CURRENT_MAP) {
                    contradictedMap = null;
                }
                return null;
            }
            keysSinceMisrouted = 0;
            long nowNanos = nanoTime.getAsLong();
            if (slot != movedSlot || nowNanos - movedNanos >= SAME_SLOT_NANOS) {
                if (!masters.equals(contradictedMap)) {
                    contradictedMap = masters;
                    misroutedSinceNanos = nowNanos;
                }
                if (nowNanos - misroutedSinceNanos < (hasPassword ? STALE_MAP_WITH_PASSWORD_NANOS : STALE_MAP_NANOS)) {
                    return null;
                }
                contradictedMap = null;
                movedSlot = slot;
                movedNanos = nowNanos;
            }
            String address = masters.masterAddress(slot, isExternal);
            return address == null ? null : "MOVED " + slot + " " + address;
        }

        /**
         * Returns the {@code MOVED} error for a command that stalled on this node, or null if the client cannot be
         * redirected. Thread-safe.
         */
        @Nullable
        String redirectAfterStall(byte[] key) {
            return moved(key, alternativeAddresses);
        }

        private @Nullable String moved(byte[] key, Targets perSlot) {
            int slot = Slots.of(key);
            String address = (isExternal ? perSlot.external() : perSlot.internal()).get(slot);
            return !isClusterAware || address.isEmpty() ? null : "MOVED " + slot + " " + address;
        }

        private void sample(int slot) {
            int mapsWithSlot = 0;
            List<BitSet> known = maps;
            for (int index = 0; index < known.size(); index++) {
                mapsWithSlot |= known.get(index).get(slot) ? 1 << index : 0;
            }
            boolean stillMatches = (matchingMaps & mapsWithSlot) != 0;
            matchingMaps = stillMatches ? matchingMaps & mapsWithSlot : mapsWithSlot;
            seenBuckets = (stillMatches ? seenBuckets : 0) | (mapsWithSlot == 0 ? 0 : 1L << slot);
            boolean hasEnoughSamples = Long.bitCount(seenBuckets) >= MIN_BUCKETS;
            keysToSkip = hasEnoughSamples || mapsWithSlot == 0 ? SKIPPED_KEYS : 0;
            if (hasEnoughSamples != isClusterAware) {
                isClusterAware = hasEnoughSamples;
            }
        }
    }
}
