package io.murmur.redis.pubsub;

import io.murmur.model.ring.Caches;
import io.murmur.peer.Publication;
import io.murmur.peer.Publication.Position;
import io.murmur.spi.Publisher;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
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
    private final LongConsumer memory;
    private final List<Publication> messages = new ArrayList<>();

    /** Null after a plain write or a read. */
    private @Nullable Position position;

    public CommitMessages(Channels channels) {
        this(channels, bytes -> {});
    }

    /**
     * Creates a collection for any number of messages.
     *
     * @param memory receives each change of their total size, and throws if they do not fit
     */
    public CommitMessages(Channels channels, LongConsumer memory) {
        this.memory = memory;
        this.channels = channels;
    }

    public void add(Publication message) {
        memory.accept(message.size());
        messages.add(message);
    }

    /** Returns the messages so far. Changes of the list are not counted in memory. */
    public List<Publication> list() {
        return messages;
    }

    /** Discards all messages but the first {@code size}. */
    public void truncate(int size) {
        while (messages.size() > size) {
            memory.accept(-messages.removeLast().size());
        }
    }

    /** Returns a notifier that adds to these messages. */
    public KeyspaceNotifier notifier() {
        return new KeyspaceNotifier(this::add);
    }

    /** Returns this object, or null if there are no messages so far. */
    public @Nullable Publisher ifAny() {
        return messages.isEmpty() ? null : this;
    }

    @Override
    public Reservation reserve(long first, LongStream replaced) {
        List<Long> predecessors = replaced.boxed().distinct().toList();
        long stamp = channels.nextStamp(first, predecessors);
        return new Reservation(stamp, () -> position = new Position(stamp, predecessors, true));
    }

    /** Publishes the messages. Call it once, after the request has completed. */
    public void publish() {
        if (position == null) {
            messages.forEach(channels::publish);
            return;
        }
        List<Publication> all = messages.isEmpty() ? List.of(NOTHING) : messages;
        for (int i = 0; i < all.size(); i++) {
            List<Long> awaited = i == 0 ? position.predecessors() : List.of();
            channels.send(all.get(i).at(new Position(position.stamp(), awaited, i == all.size() - 1)));
        }
    }
}
