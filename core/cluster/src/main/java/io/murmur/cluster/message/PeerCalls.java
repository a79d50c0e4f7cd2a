package io.murmur.cluster.message;

import io.murmur.cluster.RingSource;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Assigns ids to a shard's requests to other nodes, and routes each reply to its handler. The low 8 bits of an id
 * identify the shard. Confined to the shard's thread.
 */
public final class PeerCalls {

    /** Maximum number of requests in a batch, limited by the width of the reply's bit mask. */
    public static final int MAX_PARTS = Long.SIZE;

    private static final int SHARD_BITS = 8;
    private static final long COUNT_MASK = 0x3FFF_FFFF_FFFFL;

    /** Bit offset of the 1-based part number, which is stored above the counter. */
    private static final int PART_SHIFT = SHARD_BITS + Long.bitCount(COUNT_MASK);

    private static final int PART_MASK = MAX_PARTS - 1;

    private final int shard;
    private final RingSource ring;
    /** Keyed by id without the shard bits, which are constant and would cause hash collisions. */
    private final Map<Long, ReplyHandler> handlers = new HashMap<>();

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

    /**
     * Returns the id of one request within a batch. Its replies go to the batch's handler, unless a handler is
     * registered for the part.
     *
     * @param part the index in the batch, from 0 to {@link #MAX_PARTS} (exclusive)
     */
    public static long partId(long id, int part) {
        return id | (part + 1L) << PART_SHIFT;
    }

    /** Returns the batch index encoded in a {@link #partId}. */
    public static int partOf(long partId) {
        return (int) ((partId >>> PART_SHIFT) - 1) & PART_MASK;
    }

    /** Registers the reply handler of a request, replacing any previous handler. */
    public void register(long id, ReplyHandler handler) {
        handlers.put(id >>> SHARD_BITS, handler);
    }

    /** Allocates a request id and registers its reply handler. */
    public long open(ReplyHandler handler) {
        long id = nextId();
        register(id, handler);
        return id;
    }

    /** Removes the reply handler of a request, if there is one. */
    public void close(long id) {
        handlers.remove(id >>> SHARD_BITS);
    }

    /** Passes a reply to its handler, or drops it if none is registered. */
    public void receive(NodeId from, Message.Reply reply) {
        if (reply.epoch() > ring.current().epoch()) {
            ring.fetchNewerFrom(from);
        }
        replyCounts.computeIfAbsent(from, ignored -> new Count()).value++;
        dispatch(from, reply);
    }

    private void dispatch(NodeId from, Message.Reply reply) {
        long count = reply.id() >>> SHARD_BITS;
        ReplyHandler handler = handlers.get(count);
        if (handler == null) {
            handler = handlers.get(count & COUNT_MASK);
        }
        if (handler != null) {
            handler.onReply(from, reply);
        } else if (reply instanceof WritesStored batch) {
            // The batch is closed, but its writes may have continued as individual requests.
            for (long left = batch.stored(); left != 0; left &= left - 1) {
                dispatch(from, batch.replyTo(Long.numberOfTrailingZeros(left)));
            }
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
        return handlers.size();
    }

    /**
     * Visits the handlers of the given type in request order, with batch parts last. Skips handlers that are removed
     * during the iteration.
     */
    public <T extends ReplyHandler> void forEach(Class<T> type, Consumer<T> action) {
        long[] ids =
                handlers.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
        for (long count : ids) {
            ReplyHandler handler = handlers.get(count);
            if (type.isInstance(handler)) {
                action.accept(type.cast(handler));
            }
        }
    }
}
