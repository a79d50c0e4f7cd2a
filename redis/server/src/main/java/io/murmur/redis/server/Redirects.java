package io.murmur.redis.server;

import io.murmur.model.Slots;
import io.murmur.redis.command.cluster.MasterSlots;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to redirect a client to another node with {@code MOVED}. This happens in three cases:
 * <ul>
 *   <li>This node is shutting down. Cluster-aware clients then refresh their slot map while they can still reach it.
 *       Otherwise they would find a closed port, and might know no other valid address.
 *   <li>A command failed without effect because this node was paused or partitioned, or has a fault. A client
 *       that is still waiting retries it on the other node.
 *   <li>A client of the cluster-mode port keeps using an outdated slot map. Its commands would succeed here, but it may
 *       not know all masters, and would then miss keys when it lists or counts them.
 * </ul>
 *
 * <p>Standalone clients treat {@code MOVED} as an error, so they are never redirected; any node can serve any key. A
 * client is cluster-aware if it uses the cluster-mode port.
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
     * For each slot, the {@code host:port} of another node that serves it, or an empty string.
     *
     * @param external the addresses for clients outside the nodes' network
     */
    public record Targets(List<String> internal, List<String> external) {

        /** Redirects no slot. */
        public static final Targets NONE =
                new Targets(Collections.nCopies(Slots.COUNT, ""), Collections.nCopies(Slots.COUNT, ""));
    }

    /** The redirect target of each slot during shutdown; null before then. */
    private volatile @Nullable Targets addresses;

    /** The redirect target of each slot after a failure. */
    private volatile Targets alternativeAddresses = Targets.NONE;

    /** The {@link System#nanoTime} at which the shutdown began, or of the last key since then. */
    private volatile long lastKeyNanos;

    /** The {@link System#nanoTime} of the last request for the slot map. */
    private volatile long lastRefreshNanos = System.nanoTime() - REFRESH_NANOS;

    /** Sets the redirect targets that follow from the current slot map. Thread-safe. */
    public void setAlternatives(Targets perSlot) {
        alternativeAddresses = perSlot;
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
     * Redirects one client. Confined to the connection's event loop unless noted.
     */
    final class ClientRouting {

        private final boolean isExternal;

        private volatile boolean isClusterAware;

        /** The slot map that the client has contradicted since {@link #misroutedSinceNanos}, or null. */
        private MasterSlots.@Nullable Assignment contradictedMap;

        private long misroutedSinceNanos;
        private int keysSinceMisrouted;

        /** The slot of the last redirect for a stale map, or -1. */
        private int movedSlot = -1;

        private long movedNanos;

        ClientRouting(boolean isExternal) {
            this.isExternal = isExternal;
        }

        /** Returns whether the client has sent a key to the cluster-mode port. Thread-safe. */
        boolean isClusterAware() {
            return isClusterAware;
        }

        /**
         * Returns the {@code MOVED} error for a key during shutdown, or null if the command should run on this node.
         * Call it only for the cluster-mode port.
         */
        @Nullable
        String redirect(byte[] key) {
            // A connection that never sends a key cannot be redirected, so it must not delay a shutdown.
            if (!isClusterAware) {
                isClusterAware = true;
            }
            Targets perSlot = addresses;
            if (perSlot == null) {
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
         * Returns the {@code MOVED} error for a command that failed on this node, or null if the client cannot be
         * redirected. Thread-safe.
         */
        @Nullable
        String redirectAfterFailure(byte[] key) {
            return moved(key, alternativeAddresses);
        }

        private @Nullable String moved(byte[] key, Targets perSlot) {
            int slot = Slots.of(key);
            String address = (isExternal ? perSlot.external() : perSlot.internal()).get(slot);
            return !isClusterAware || address.isEmpty() ? null : "MOVED " + slot + " " + address;
        }
    }
}
