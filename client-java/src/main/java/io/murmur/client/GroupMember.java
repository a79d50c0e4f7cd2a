package io.murmur.client;

import io.murmur.model.Clock;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.feed.FollowerEntry;
import io.murmur.protocol.feed.FollowerGroup;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** Member of a {@link FollowerGroup}, which is an entry of the cache that only atomic operations change. Not for use by several threads. */
final class GroupMember {

    /** What was dealt with in that time is told again when the process dies. */
    private static final long SAVE_NANOS = Duration.ofSeconds(1).toNanos();
    /** The list of groups goes when the cache is cleared. */
    private static final int SAVES_BETWEEN_LISTINGS = 10;

    private final String name = UUID.randomUUID().toString();
    private final String group;
    private final FollowerEntry<FollowerGroup> entry;
    private final FollowerEntry<List<String>> groups;
    private final FeedCalls calls;
    private final Clock clock;

    private boolean hasJoined;
    private long saves;
    private long savedNanos;
    private long balancedNanos;

    GroupMember(Cache<?, ?> cache, String group) {
        this.group = group;
        this.entry = FollowerEntry.group(cache.name(), group);
        this.groups = FollowerEntry.groups(cache.name());
        this.calls = new FeedCalls(cache);
        this.clock = cache.clock();
        this.savedNanos = clock.monotonicNanos() - SAVE_NANOS;
        this.balancedNanos = savedNanos;
    }

    /** Returns whether it is time for such a {@link #save}. */
    boolean isDue(boolean balances) {
        return clock.monotonicNanos() - (balances ? balancedNanos : savedNanos) >= SAVE_NANOS;
    }

    /**
     * Saves the positions of its shares, and returns the shares that it has now.
     *
     * @param balances whether it may give up shares and take others: only when all that was told has been dealt with
     */
    Map<Integer, ChangePosition> save(Map<Integer, ChangePosition> positions, boolean balances) {
        long startNanos = clock.monotonicNanos();
        if (saves++ % SAVES_BETWEEN_LISTINGS == 0) {
            calls.update(
                    groups,
                    names -> Stream.concat(names.stream(), Stream.of(group))
                            .distinct()
                            .sorted()
                            .toList());
        }
        FollowerGroup now = calls.update(entry, found -> {
            FollowerGroup saved = saved(found, positions);
            return balances ? saved.balanced(name) : saved;
        });
        hasJoined = true;
        savedNanos = startNanos;
        balancedNanos = balances ? startNanos : balancedNanos;
        return now.sharesOf(name);
    }

    /** Returns the group with this member's positions. A group that this member has joined is new again only after a clear, which removes its entry. */
    private FollowerGroup saved(FollowerGroup found, Map<Integer, ChangePosition> positions) {
        boolean isCleared = hasJoined && found.equals(FollowerGroup.NEW);
        FollowerGroup group = isCleared ? FollowerGroup.at(ChangePosition.AFTER_CLEAR) : found;
        return group.saved(name, positions, clock.wallMillis());
    }

    /** Saves the positions of its shares, and leaves these to others. */
    void leave(Map<Integer, ChangePosition> positions) {
        if (saves > 0) {
            saves = 0;
            calls.update(entry, found -> saved(found, positions).without(name));
        }
    }

    /** Has the cluster forget the group; throws an {@link IllegalStateException} while it has members. */
    void forgetGroup() {
        calls.update(entry, found -> {
            if (!found.living(clock.wallMillis()).isEmpty()) {
                throw new IllegalStateException("group '" + group + "' has members; end them first");
            }
            return FollowerGroup.NEW;
        });
        calls.update(
                groups,
                names -> names.stream().filter(other -> !other.equals(group)).toList());
    }
}
