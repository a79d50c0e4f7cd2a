package io.murmur.protocol.feed;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.protocol.ChangePosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of a change-feed consumer group. The slots are divided into {@link #SHARES} equal shares, similar to Kafka
 * partitions. Each share has a position and at most one assigned member. Immutable.
 *
 * <p>Shares are never revoked from a live member. It releases surplus shares itself after processing the changes it has
 * received, which preserves the order of changes per key.
 *
 * @param members maps each member's name to its session expiry time, in milliseconds since the Unix epoch
 */
public record ConsumerGroupState(SortedMap<String, Long> members, List<Share> shares) {

    /** The number of shares, and thus the maximum number of active members. */
    public static final int SHARES = 16;

    /** A member that does not commit for this long loses its shares. */
    public static final Duration SESSION_TIMEOUT = Duration.ofSeconds(30);

    private static final String UNASSIGNED = "-";

    /** The state of a group that has not consumed anything yet. */
    public static final ConsumerGroupState NEW = at(ChangePosition.START);

    /** Returns a group without members, with all its shares at one position. */
    public static ConsumerGroupState at(ChangePosition position) {
        return new ConsumerGroupState(
                Collections.emptySortedMap(), Collections.nCopies(SHARES, new Share(UNASSIGNED, position)));
    }

    /** A range of slots, with its assigned member and its committed position. */
    public record Share(String holder, ChangePosition position) {

        private Share heldBy(String member) {
            return new Share(member, position);
        }
    }

    /** Returns the index of the share (slot range) that contains a key. */
    public static int shareOf(Key key) {
        return key.slot() * SHARES / Slots.COUNT;
    }

    /** Returns the positions of a member's shares, keyed by share index. */
    public Map<Integer, ChangePosition> sharesOf(String member) {
        Map<Integer, ChangePosition> held = new TreeMap<>();
        for (int share = 0; share < SHARES; share++) {
            if (shares.get(share).holder.equals(member)) {
                held.put(share, shares.get(share).position);
            }
        }
        return held;
    }

    /**
     * Returns a copy in which a member's session is started or renewed, its positions are committed, and expired
     * members are removed.
     *
     * @param positions the positions to commit; ignored for shares that the member no longer holds
     */
    public ConsumerGroupState withCommit(String member, Map<Integer, ChangePosition> positions, long nowMillis) {
        SortedMap<String, Long> liveMembers = liveMembers(nowMillis);
        liveMembers.put(member, nowMillis + SESSION_TIMEOUT.toMillis());
        List<Share> next = new ArrayList<>(shares);
        sharesOf(member)
                .forEach((share, previous) ->
                        next.set(share, new Share(member, positions.getOrDefault(share, previous))));
        return withMembers(liveMembers, next);
    }

    /**
     * Returns a copy in which a member has released its surplus shares, or acquired unassigned shares up to its quota.
     */
    public ConsumerGroupState balanced(String member) {
        int quota = SHARES / members.size() + (members.headMap(member).size() < SHARES % members.size() ? 1 : 0);
        int missing = quota - sharesOf(member).size();
        String from = missing > 0 ? UNASSIGNED : member;
        String to = missing > 0 ? member : UNASSIGNED;
        List<Share> next = new ArrayList<>(shares);
        sharesOf(from).keySet().stream()
                .limit(Math.abs(missing))
                .forEach(share -> next.set(share, shares.get(share).heldBy(to)));
        return withMembers(members, next);
    }

    /** Returns the group after a member has left. */
    public ConsumerGroupState without(String member) {
        SortedMap<String, Long> others = new TreeMap<>(members);
        others.remove(member);
        return withMembers(others, shares);
    }

    private static ConsumerGroupState withMembers(SortedMap<String, Long> members, List<Share> shares) {
        return new ConsumerGroupState(
                Collections.unmodifiableSortedMap(members),
                shares.stream()
                        .map(share -> members.containsKey(share.holder) ? share : share.heldBy(UNASSIGNED))
                        .toList());
    }

    /** Returns the members whose sessions have not expired at the given time. */
    public SortedMap<String, Long> liveMembers(long nowMillis) {
        SortedMap<String, Long> liveMembers = new TreeMap<>(members);
        liveMembers.values().removeIf(until -> until < nowMillis);
        return liveMembers;
    }

    /** Returns {@link ChangePosition#caughtUpToMillis} of the share that is furthest behind. */
    public long caughtUpToMillis() {
        return shares.stream()
                .mapToLong(share -> share.position.caughtUpToMillis())
                .min()
                .orElseThrow();
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        shares.forEach(share -> lines.add(share.holder + " " + share.position));
        members.forEach((member, until) -> lines.add(member + " " + until));
        return lines;
    }

    static ConsumerGroupState parse(List<String> lines) {
        List<Share> shares = new ArrayList<>();
        SortedMap<String, Long> members = new TreeMap<>();
        for (String line : lines) {
            String[] words = line.split(" ", 2);
            if (shares.size() < SHARES) {
                shares.add(new Share(words[0], ChangePosition.parse(words[1])));
            } else {
                members.put(words[0], Long.parseLong(words[1]));
            }
        }
        return lines.isEmpty() ? NEW : withMembers(members, shares);
    }
}
