package io.murmur.redis.pubsub;

import io.murmur.cluster.Publisher;
import io.murmur.cluster.message.Publication;
import io.murmur.cluster.message.Publication.Position;
import io.murmur.model.ring.Caches;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the messages of one commit, and publishes them at its position. Not thread-safe: the coordinating shard and
 * the client's event loop use it in turn.
 */
public final class CommitMessages implements Publisher {

    /** Ends the wait for a commit that has a stamp but no message. No subscriber receives it. */
    private static final Publication NOTHING =
            new Publication(Caches.FUNCTIONS, Caches.FUNCTIONS, false, new byte[0], new byte[0]);

    private final Channels channels;
    private final List<Publication> messages = new ArrayList<>();

    /** Empty after a plain write or a read. There are several if a batch names a key repeatedly. */
    private final List<Position> positions = new ArrayList<>();

    public CommitMessages(Channels channels) {
        this.channels = channels;
    }

    /** Returns the messages so far, which the caller may change. */
    public List<Publication> list() {
        return messages;
    }

    /** Returns a notifier that adds to these messages. */
    public KeyspaceNotifier notifier() {
        return new KeyspaceNotifier(messages::add);
    }

    /** Returns this object, or null if there are no messages so far. */
    public @Nullable Publisher ifAny() {
        return messages.isEmpty() ? null : this;
    }

    @Override
    public Reservation reserve(long first, LongStream replaced) {
        List<Long> predecessors = replaced.boxed().distinct().toList();
        long stamp = channels.nextStamp(first, predecessors);
        return new Reservation(stamp, () -> positions.add(new Position(stamp, predecessors, true)));
    }

    /** Publishes the messages. Call it once, after the request has completed. */
    public void publish() {
        for (Position commit : positions) {
            List<Publication> all = messages.isEmpty() ? List.of(NOTHING) : messages;
            for (int i = 0; i < all.size(); i++) {
                List<Long> awaited = i == 0 ? commit.predecessors() : List.of();
                channels.send(all.get(i).at(new Position(commit.stamp(), awaited, i == all.size() - 1)));
            }
            messages.clear();
        }
        messages.forEach(channels::publish);
    }
}
