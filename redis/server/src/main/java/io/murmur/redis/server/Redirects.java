package io.murmur.redis.server;

import io.murmur.model.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers that send clients to other nodes: MOVED, as Redis has it.
 *
 * <ul>
 *   <li>While this node stops. Clients that route by themselves then ask for the new map while they still reach it. Without that they find a closed port,
 *       and perhaps no other address that is still right.
 *   <li>When a command was held up here, since this node was frozen or cut off, and nothing of it was done. The client sends it again if it still waits.
 * </ul>
 *
 * <p>For a client that does not route, MOVED is an error, and any node serves any key. Which clients route shows in their keys: all of them are
 * in slots for which one and the same map has led clients to this node. It may be an old map: clients keep theirs for as long as it serves.
 */
public final class Redirects {

    /** A client that was sent on, and has not come again for so long, has found its new way. */
    private static final long QUIET_NANOS = 1_000_000_000;

    /** So long is waited for a client that has yet to be sent on, since it says nothing. */
    private static final long IDLE_NANOS = 2_000_000_000;

    /** So many keys are not looked at when the last one has left no doubt, since each command passes here. */
    private static final int PASSED = 7;

    /** A client routes when its keys are in so many different 64ths of the slots, and none where it was not led. */
    private static final int ENOUGH = 32;

    /** When a map leads clients here for more slots, their keys tell nothing. */
    private static final int MAX_SLOTS = Slots.COUNT / 4 * 3;

    /** The oldest makes room. At most 32. */
    private static final int MAX_MAPS = 16;

    /** The slots that each map leads here for. */
    private volatile List<BitSet> maps = List.of();

    private int replaced;

    /** While this node stops. */
    private volatile @Nullable List<String> addresses;

    /** By slot, another node that serves it when all is well; {@code host:port}, or empty. */
    private volatile List<String> others = List.of();

    /**
     * Takes note that from now on clients are led here for these slots. From any thread.
     *
     * @param perSlot who else serves each slot, {@code host:port}; empty where nobody does
     */
    public synchronized void lead(BitSet slots, List<String> perSlot) {
        others = List.copyOf(perSlot);
        if (slots.cardinality() > MAX_SLOTS || maps.contains(slots)) {
            return;
        }
        List<BitSet> now = new ArrayList<>(maps);
        BitSet map = (BitSet) slots.clone();
        if (now.size() < MAX_MAPS) {
            now.add(map);
        } else {
            now.set(replaced++ % MAX_MAPS, map);
        }
        maps = List.copyOf(now);
    }

    /**
     * Sends clients that route away from now on.
     *
     * @param perSlot where to, {@code host:port}; empty where there is no other node
     */
    void sendTo(List<String> perSlot) {
        addresses = List.copyOf(perSlot);
    }

    /** One client's way. On its connection's loop. */
    final class Way {

        private int passing;
        /** Which maps, by place, lead here for all keys since the first that is counted in {@link #seen}. */
        private int fitting;

        /** In which 64ths of the slots those keys are. */
        private long seen;

        private volatile boolean isRouted;
        /** When this client was sent on last, by {@link System#nanoTime}; 0 when it never was. */
        private volatile long sentOnNanos;

        /** Returns whether the client finds the node of a key by itself. From any thread. */
        boolean isRouted() {
            return isRouted;
        }

        /** Returns what the client is told instead of having a command on this key done, or null when it is to be done. */
        @Nullable
        String redirect(byte[] key) {
            List<String> perSlot = addresses;
            if (perSlot == null) {
                if (passing > 0) {
                    passing--;
                } else {
                    look(Slots.of(key));
                }
                return null;
            }
            String moved = moved(key, perSlot);
            if (moved != null) {
                sentOnNanos = System.nanoTime();
            }
            return moved;
        }

        /** Returns what the client is told of a command on this key that was held up here; null when it does not route by itself. From any thread. */
        @Nullable
        String elsewhere(byte[] key) {
            return moved(key, others);
        }

        private @Nullable String moved(byte[] key, List<String> perSlot) {
            int slot = Slots.of(key);
            String address = isRouted && !perSlot.isEmpty() ? perSlot.get(slot) : "";
            return address.isEmpty() ? null : "MOVED " + slot + " " + address;
        }

        private void look(int slot) {
            int leading = 0;
            List<BitSet> known = maps;
            for (int place = 0; place < known.size(); place++) {
                leading |= known.get(place).get(slot) ? 1 << place : 0;
            }
            boolean goesOn = (fitting & leading) != 0;
            fitting = goesOn ? fitting & leading : leading;
            seen = (goesOn ? seen : 0) | (leading == 0 ? 0 : 1L << slot);
            boolean is = Long.bitCount(seen) >= ENOUGH;
            passing = is || leading == 0 ? PASSED : 0;
            if (is != isRouted) {
                isRouted = is;
            }
        }

        /**
         * Returns whether the client, which routes by itself, has yet to find its new way. From any thread.
         *
         * @param sinceNanos for how long clients have been sent on
         */
        boolean isStillComing(long nowNanos, long sinceNanos) {
            long sentOn = sentOnNanos;
            return isRouted && (sentOn == 0 ? sinceNanos < IDLE_NANOS : nowNanos - sentOn < QUIET_NANOS);
        }
    }
}
