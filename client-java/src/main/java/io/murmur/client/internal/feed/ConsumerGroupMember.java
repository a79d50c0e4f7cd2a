package io.murmur.client.internal.feed;

import io.murmur.client.internal.cache.InternalCache;
import io.murmur.model.Clock;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.feed.ConsumerGroupState;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * One member of a change-feed consumer group. The {@link ConsumerGroupState} is stored as a cache entry and changed
 * only by atomic operations. Not thread-safe.
 */
final class ConsumerGroupMember {

    /** The commit interval. Changes processed since the last commit are delivered again if the process dies. */
    private static final long SAVE_NANOS = Duration.ofSeconds(1).toNanos();
    /**
     * Number of commits after which the group is added to the cache's list of groups again, because a clear deletes
     * that list.
     */
    private static final int SAVES_PER_REGISTRATION = 10;

    private final String name = UUID.randomUUID().toString();
    private final String group;
    private final ConsumerStateEntry<ConsumerGroupState> entry;
    private final ConsumerStateEntry<List<String>> groups;
    private final FeedRequests calls;
    private final Clock clock;

    private boolean hasJoined;
    private long saves;
    private long savedNanos;
    private long balancedNanos;

    ConsumerGroupMember(InternalCache<?, ?> cache, String group) {
        this.group = group;
        this.entry = ConsumerStateEntry.group(cache.name(), group);
        this.groups = ConsumerStateEntry.groups(cache.name());
        this.calls = new FeedRequests(cache);
        this.clock = cache.clock();
        this.savedNanos = clock.monotonicNanos() - SAVE_NANOS;
        this.balancedNanos = savedNanos;
    }

    /**
     * Returns whether the commit interval has passed since the last commit or, if {@code mayRebalance} is set, since
     * the last rebalance.
     */
    boolean isDue(boolean mayRebalance) {
        return clock.monotonicNanos() - (mayRebalance ? balancedNanos : savedNanos) >= SAVE_NANOS;
    }

    /**
     * Commits this member's positions, and returns the shares (slot ranges) that are now assigned to it, with their
     * positions.
     *
     * @param mayRebalance whether to rebalance the shares; allowed only when all delivered changes have been processed
     */
    Map<Integer, ChangePosition> save(Map<Integer, ChangePosition> positions, boolean mayRebalance) {
        long startNanos = clock.monotonicNanos();
        if (saves++ % SAVES_PER_REGISTRATION == 0) {
            calls.registerGroup(group);
        }
        ConsumerGroupState now = calls.update(entry, found -> {
            ConsumerGroupState saved = saved(found, positions);
            return mayRebalance ? saved.balanced(name) : saved;
        });
        hasJoined = true;
        savedNanos = startNanos;
        balancedNanos = mayRebalance ? startNanos : balancedNanos;
        return now.sharesOf(name);
    }

    /**
     * Returns the group state with this member's positions committed. If the stored state has disappeared since this
     * member joined, the cache was cleared, and the group restarts from a snapshot.
     */
    private ConsumerGroupState saved(ConsumerGroupState found, Map<Integer, ChangePosition> positions) {
        boolean isCleared = hasJoined && found.equals(ConsumerGroupState.NEW);
        ConsumerGroupState group = isCleared ? ConsumerGroupState.at(ChangePosition.AFTER_CLEAR) : found;
        return group.withCommit(name, positions, clock.wallMillis());
    }

    /** Commits this member's positions and releases its shares to the other members. */
    void leave(Map<Integer, ChangePosition> positions) {
        if (saves > 0) {
            saves = 0;
            calls.update(entry, found -> saved(found, positions).without(name));
        }
    }

    /** Deletes the group. Throws an {@link IllegalStateException} if it has live members. */
    void deleteGroup() {
        calls.update(entry, found -> {
            if (!found.liveMembers(clock.wallMillis()).isEmpty()) {
                throw new IllegalStateException("group '" + group + "' has members; close them first");
            }
            return ConsumerGroupState.NEW;
        });
        calls.update(
                groups,
                names -> names.stream().filter(other -> !other.equals(group)).toList());
    }
}
