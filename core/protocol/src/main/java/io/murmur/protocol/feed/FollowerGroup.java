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
 * Group of followers, who share the keys of a cache. The slots form {@link #SHARES} equal shares; each has a position, and one holder at most. Immutable.
 *
 * <p>Nobody takes a share from a living member: a member gives up what it has too much, when it has dealt with all that it was told. So the changes of one key are dealt with in their order.
 *
 * @param members by name: until when each counts as living, in milliseconds since the Unix epoch
 */
public record FollowerGroup(SortedMap<String, Long> members, List<Share> shares) {

    /** So many members can work at once. */
    public static final int SHARES = 16;

    /** A member that saves nothing for so long loses its shares. */
    public static final Duration LONGEST_SILENCE = Duration.ofSeconds(30);

    private static final String NOBODY = "-";

    /** A group that has been told nothing. */
    public static final FollowerGroup NEW = at(ChangePosition.START);

    /** Returns a group without members, with all its shares at one position. */
    public static FollowerGroup at(ChangePosition position) {
        return new FollowerGroup(
                Collections.emptySortedMap(), Collections.nCopies(SHARES, new Share(NOBODY, position)));
    }

    /** @param position so far the changes of its keys have been dealt with */
    public record Share(String holder, ChangePosition position) {

        private Share heldBy(String member) {
            return new Share(member, position);
        }
    }

    /** Returns the number of a key's share. */
    public static int shareOf(Key key) {
        return key.slot() * SHARES / Slots.COUNT;
    }

    /** Returns the positions of a member's shares, by their numbers. */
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
     * Returns the group after a sign of life of a member, which may be new, and without the members that have been silent for too long.
     *
     * @param positions how far the member has come; counts only for the shares that it still holds
     */
    public FollowerGroup saved(String member, Map<Integer, ChangePosition> positions, long nowMillis) {
        SortedMap<String, Long> living = living(nowMillis);
        living.put(member, nowMillis + LONGEST_SILENCE.toMillis());
        List<Share> next = new ArrayList<>(shares);
        sharesOf(member)
                .forEach((share, former) -> next.set(share, new Share(member, positions.getOrDefault(share, former))));
        return among(living, next);
    }

    /** Returns the group after a member has given up the shares that it has too many, or has taken free ones up to its part. */
    public FollowerGroup balanced(String member) {
        int part = SHARES / members.size() + (members.headMap(member).size() < SHARES % members.size() ? 1 : 0);
        int missing = part - sharesOf(member).size();
        String from = missing > 0 ? NOBODY : member;
        String to = missing > 0 ? member : NOBODY;
        List<Share> next = new ArrayList<>(shares);
        sharesOf(from).keySet().stream()
                .limit(Math.abs(missing))
                .forEach(share -> next.set(share, shares.get(share).heldBy(to)));
        return among(members, next);
    }

    /** Returns the group after a member has left. */
    public FollowerGroup without(String member) {
        SortedMap<String, Long> others = new TreeMap<>(members);
        others.remove(member);
        return among(others, shares);
    }

    private static FollowerGroup among(SortedMap<String, Long> members, List<Share> shares) {
        return new FollowerGroup(
                Collections.unmodifiableSortedMap(members),
                shares.stream()
                        .map(share -> members.containsKey(share.holder) ? share : share.heldBy(NOBODY))
                        .toList());
    }

    /** Returns the members that count as living at a moment. */
    public SortedMap<String, Long> living(long nowMillis) {
        SortedMap<String, Long> living = new TreeMap<>(members);
        living.values().removeIf(until -> until < nowMillis);
        return living;
    }

    /** Returns {@link ChangePosition#heardUntilMillis} of the share that is furthest behind. */
    public long heardUntilMillis() {
        return shares.stream()
                .mapToLong(share -> share.position.heardUntilMillis())
                .min()
                .orElseThrow();
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        shares.forEach(share -> lines.add(share.holder + " " + share.position));
        members.forEach((member, until) -> lines.add(member + " " + until));
        return lines;
    }

    static FollowerGroup parse(List<String> lines) {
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
        return lines.isEmpty() ? NEW : among(members, shares);
    }
}
