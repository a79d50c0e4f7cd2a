package io.murmur.peer;

import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.spi.RingSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns ids to a shard's requests to other nodes, and routes each reply to its handler. The low 8 bits of an id
 * identify the shard. Confined to the shard's thread.
 */
public final class PeerCalls {

    private static final int SHARD_BITS = 8;
    private static final long COUNT_MASK = 0x3FFF_FFFF_FFFFL;

    private static final int RECENT_CALLS = 1 << 12;

    private final int shard;
    private final RingSource ring;
    /** The handlers of the latest requests, by the low bits of their sequence numbers. */
    private final @Nullable ReplyHandler[] recent = new ReplyHandler[RECENT_CALLS];

    private final long[] recentIds = new long[RECENT_CALLS];

    /** The handlers that later requests have displaced from {@link #recent}, by id. */
    private final Map<Long, ReplyHandler> older = new TreeMap<>();

    private final Map<NodeId, Count> replyCounts = new HashMap<>();
    private long lastCount;

    /** Handles the replies to a request. */
    @FunctionalInterface
    public interface ReplyHandler {

        /** Handles one reply. Duplicates and replies from other nodes may follow until {@link #close} is called. */
        void onReply(NodeId from, Message.Reply reply);
    }

    private static final class Count {
        private long value;
    }

    /**
     * Creates the request table of a shard.
     *
     * @param shard the shard index, 0 to 255
     */
    public PeerCalls(int shard, RingSource ring, RandomGenerator random) {
        this.shard = shard;
        this.ring = ring;
        // Start at a random id, so that replies to requests from before a restart match no new request.
        this.lastCount = random.nextLong() & COUNT_MASK;
    }

    /** Returns an id that no in-flight request has. Its replies are dropped until {@link #register} is called. */
    public long nextId() {
        lastCount = (lastCount + 1) & COUNT_MASK;
        return (lastCount << SHARD_BITS) | shard;
    }

    /** Registers the reply handler of a request, replacing any previous handler. */
    public void register(long id, ReplyHandler handler) {
        close(id);
        int index = indexOf(id);
        ReplyHandler displaced = recent[index];
        if (displaced != null) {
            older.put(recentIds[index], displaced);
        }
        recent[index] = handler;
        recentIds[index] = id;
    }

    /** Allocates a request id and registers its reply handler. */
    public long open(ReplyHandler handler) {
        long id = nextId();
        register(id, handler);
        return id;
    }

    /** Removes the reply handler of a request, if there is one. */
    public void close(long id) {
        if (recentIds[indexOf(id)] == id) {
            recent[indexOf(id)] = null;
        } else if (!older.isEmpty()) {
            older.remove(id);
        }
    }

    private @Nullable ReplyHandler handlerOf(long id) {
        return recentIds[indexOf(id)] == id ? recent[indexOf(id)] : older.get(id);
    }

    private static int indexOf(long id) {
        return (int) (id >>> SHARD_BITS) & (RECENT_CALLS - 1);
    }

    /** Passes a reply to its handler, or drops it if none is registered. */
    public void receive(NodeId from, Message.Reply reply) {
        if (reply.epoch() > ring.current().epoch()) {
            ring.fetchNewerFrom(from);
        }
        replyCounts.computeIfAbsent(from, ignored -> new Count()).value++;
        if (reply instanceof ReplyBatch batch) {
            dispatchAll(from, batch.replies());
        } else {
            dispatch(from, reply);
        }
    }

    /** Continues after an exception, and throws it at the end, because a batch has replies for many clients. */
    private void dispatchAll(NodeId from, List<PeerReply> replies) {
        RuntimeException thrown = null;
        for (PeerReply reply : replies) {
            try {
                dispatch(from, reply);
            } catch (RuntimeException e) {
                thrown = thrown == null ? e : thrown;
            }
        }
        if (thrown != null) {
            throw thrown;
        }
    }

    private void dispatch(NodeId from, Message.Reply reply) {
        ReplyHandler handler = handlerOf(reply.id());
        if (handler != null) {
            handler.onReply(from, reply);
        }
    }

    /**
     * Returns the number of replies received from a node. A count that stops growing indicates an unresponsive node.
     */
    public long replyCount(NodeId node) {
        Count count = replyCounts.get(node);
        return count == null ? 0 : count.value;
    }

    /** Returns the number of requests that have a reply handler. */
    public int size() {
        return openIds().length;
    }

    private long[] openIds() {
        LongStream ids =
                IntStream.range(0, RECENT_CALLS).filter(i -> recent[i] != null).mapToLong(i -> recentIds[i]);
        return LongStream.concat(ids, older.keySet().stream().mapToLong(Long::longValue))
                .sorted()
                .toArray();
    }

    /**
     * Visits the handlers of the given type in request order. Skips handlers that are removed
     * during the iteration.
     */
    public <T extends ReplyHandler> void forEach(Class<T> type, Consumer<T> action) {
        for (long id : openIds()) {
            ReplyHandler handler = handlerOf(id);
            if (type.isInstance(handler)) {
                action.accept(type.cast(handler));
            }
        }
    }
}
