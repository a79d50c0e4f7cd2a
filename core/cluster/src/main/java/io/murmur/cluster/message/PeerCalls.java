package io.murmur.cluster.message;

import io.murmur.cluster.RingSource;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Table of a shard's requests to other nodes and of who waits for the answers: coordinators, hints, anti-entropy and operators alike. An
 * answer finds its way by the request's id, which has the shard in its low 8 bits. For the shard's thread alone.
 */
public final class PeerCalls {

    /** Of one request; one for each bit of a reply. */
    public static final int MAX_PARTS = Long.SIZE;

    private static final int SHARD_BITS = 8;
    private static final long COUNT_MASK = 0x3FFF_FFFF_FFFFL;

    /** Above the counter is the number of a part, from 1. */
    private static final int PART_SHIFT = SHARD_BITS + Long.bitCount(COUNT_MASK);

    private static final int PART_MASK = MAX_PARTS - 1;

    private final int shard;
    private final RingSource ring;
    /** By the id's counter; the shard, the same in all ids, would put them all into few buckets. */
    private final Map<Long, Asker> waiting = new HashMap<>();

    private final Map<NodeId, Count> answers = new HashMap<>();
    private long lastCount;

    /** Whoever has sent a request. */
    @FunctionalInterface
    public interface Asker {

        /** Takes an answer. More may come, from other nodes or repeated, until {@link #close} is called. */
        void answered(NodeId from, Message.Reply reply);
    }

    private static final class Count {
        private long value;
    }

    /** @param shard its number, at most 255 */
    public PeerCalls(int shard, RingSource ring, RandomGenerator random) {
        this.shard = shard;
        this.ring = ring;
        // A reply to a request of this node's former life must not be taken for one of this life's.
        this.lastCount = random.nextLong() & COUNT_MASK;
    }

    /** Returns an id that no request under way has. Nobody waits for its answers before {@link #await} is called. */
    public long nextId() {
        lastCount = (lastCount + 1) & COUNT_MASK;
        return (lastCount << SHARD_BITS) | shard;
    }

    /**
     * Returns the id of one of the requests that another one carries. Its answers go to whoever waits for the whole, until somebody waits for this part.
     *
     * @param part from 0, less than {@link #MAX_PARTS}
     */
    public static long partId(long id, int part) {
        return id | (part + 1L) << PART_SHIFT;
    }

    /** Returns which part a {@link #partId} is of. */
    public static int partOf(long partId) {
        return (int) ((partId >>> PART_SHIFT) - 1) & PART_MASK;
    }

    /** Has the answers to a request brought to somebody, in place of whoever waited for them before. */
    public void await(long id, Asker asker) {
        waiting.put(id >>> SHARD_BITS, asker);
    }

    /** Returns a new id whose answers are brought to somebody. */
    public long open(Asker asker) {
        long id = nextId();
        await(id, asker);
        return id;
    }

    /** Ends the wait for the answers to a request. Without effect when nobody waits. */
    public void close(long id) {
        waiting.remove(id >>> SHARD_BITS);
    }

    /** Brings an answer to whoever waits for it. Late, repeated or foreign ones find nobody and are dropped. */
    public void receive(NodeId from, Message.Reply reply) {
        if (reply.epoch() > ring.current().epoch()) {
            ring.newerAt(from);
        }
        answers.computeIfAbsent(from, ignored -> new Count()).value++;
        bring(from, reply);
    }

    private void bring(NodeId from, Message.Reply reply) {
        long count = reply.id() >>> SHARD_BITS;
        Asker asker = waiting.get(count);
        if (asker == null) {
            asker = waiting.get(count & COUNT_MASK);
        }
        if (asker != null) {
            asker.answered(from, reply);
        } else if (reply instanceof WritesStored many) {
            // Its writes may have gone on by themselves.
            for (long left = many.stored(); left != 0; left &= left - 1) {
                bring(from, many.replyTo(Long.numberOfTrailingZeros(left)));
            }
        }
    }

    /** Returns how often a node has answered anything: when that stays the same, it has stopped. */
    public long answersOf(NodeId node) {
        Count count = answers.get(node);
        return count == null ? 0 : count.value;
    }

    /** Returns how many requests have somebody waiting for their answers. */
    public int size() {
        return waiting.size();
    }

    /** Shows all who wait and are of a type, in the order in which they asked, parts last. Those whose wait ends meanwhile are left out. */
    public <T extends Asker> void forEach(Class<T> type, Consumer<T> action) {
        long[] asked =
                waiting.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
        for (long count : asked) {
            Asker asker = waiting.get(count);
            if (type.isInstance(asker)) {
                action.accept(type.cast(asker));
            }
        }
    }
}
