package io.murmur.client;

import io.murmur.protocol.ChangePosition;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Flow;

/**
 * Consumes the changes to a cache. Delivers the latest state of every entry that was written, was deleted or has
 * expired, and misses none when nodes fail.
 *
 * <p>A key's older state is never delivered after a newer one. Rapid changes to a key are coalesced. Delivery is at
 * least once: changes may be repeated after a failure. An eviction alone is not reported.
 *
 * <p>Each poll acknowledges the changes returned before it. The members of a consumer group divide the keys among
 * themselves; when one closes or dies, the others resume from its position. Thread-safe; changes are delivered to one
 * thread at a time.
 *
 * <pre>{@code
 * try (ChangeFeed<String, String> changes = cache.changes("audit")) {
 *     while (isRunning) {
 *         changes.poll(Duration.ofSeconds(1)).forEach(this::audit);
 *     }
 * }
 * }</pre>
 */
public interface ChangeFeed<K, V>
        extends Flow.Publisher<ChangeEvent<K, V>>, Iterable<ChangeEvent<K, V>>, AutoCloseable {
    /** The initial position. A feed that starts here first delivers a snapshot of all entries. */
    String START = ChangePosition.START.toString();

    /**
     * Blocks until changes are available and returns them. Acknowledges all changes returned earlier.
     *
     * @param timeout the maximum time to wait
     * @return an empty list if none of this consumer's keys changed in that time
     * @throws MurmurException if the cluster did not respond in time; no change is lost, and the next call resumes
     * @throws IllegalStateException if this feed is closed
     */
    List<ChangeEvent<K, V>> poll(Duration timeout);

    /**
     * Acknowledges all returned changes and commits the group's position immediately. Otherwise the position is
     * committed once a second.
     *
     * @throws MurmurException if the request fails
     */
    void commit();

    /**
     * Signals to the group that this member is still processing changes. After 30 s without a poll or a heartbeat, a
     * member's keys are reassigned to the other members.
     *
     * @throws MurmurException if the request fails
     */
    void heartbeat();

    /**
     * Returns the position after all returned changes, for use with {@link Cache#changesAfter}.
     *
     * @throws IllegalStateException if this feed belongs to a consumer group, whose position is stored in the cluster
     */
    String position();

    /**
     * Delivers changes to a subscriber on a dedicated thread, respecting its demand. Use this instead of {@link #poll}.
     * A change counts as processed once {@code onNext} returns. Delivery ends when the subscription is cancelled or the
     * feed is closed. Only one subscriber is active at a time.
     */
    @Override
    void subscribe(Flow.Subscriber<? super ChangeEvent<K, V>> subscriber);

    /**
     * Returns an iterator that blocks for each change, even while the cluster is unreachable. Use this instead of
     * {@link #poll}. The iteration ends when the feed is closed or the thread is interrupted.
     */
    @Override
    Iterator<ChangeEvent<K, V>> iterator();

    /**
     * Closes this feed and deletes its consumer group. A member that joins later starts with a snapshot of all entries.
     *
     * @throws IllegalStateException if the group has other members
     */
    void deleteGroup();

    /**
     * Closes this feed and releases its keys to the other group members. The last returned changes are delivered again
     * unless {@link #commit} was called.
     */
    @Override
    void close();
}
