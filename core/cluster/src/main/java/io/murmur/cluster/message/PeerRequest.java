package io.murmur.cluster.message;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Message;
import io.murmur.protocol.Origin;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Request of a coordinator to an owner, and, in a sloppy quorum, to a fallback node. */
public sealed interface PeerRequest extends PeerMessage, Message.Request {

    /** The key, which says whose request it is. */
    Key key();

    @Override
    default List<Key> orderingKeys() {
        return List.of(key());
    }

    /**
     * Write this cell to that key and answer when it is durable: a put, a delete or a read repair, all alike.
     *
     * @param origin of the put or delete, whatever version the cell has by now; null for what brings an owner a cell that others have
     */
    record Write(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            Cell cell,
            @Nullable Origin origin) implements PeerRequest {

        /** Of what others have. */
        public Write(long id, long epoch, long deadlineNanos, Key key, Cell cell) {
            this(id, epoch, deadlineNanos, key, cell, null);
        }
    }

    /**
     * Keep this cell for an owner that is away, hand it over when it is back, and answer when that is durable (Dynamo, section 4.6). Asked
     * of a member that is no owner of the key.
     *
     * @param target the owner
     */
    record Hint(long id, long epoch, long deadlineNanos, NodeId target, Key key, Cell cell) implements PeerRequest {}

    /** Answer with the cell. */
    record Read(long id, long epoch, long deadlineNanos, Key key, boolean isUse) implements PeerRequest {

        /** One that {@linkplain ClientRequest.GetAll#isUse is a use}. */
        public Read(long id, long epoch, long deadlineNanos, Key key) {
            this(id, epoch, deadlineNanos, key, true);
        }
    }

    /** Answer with the cell's digest (Cassandra's digest read): the cell itself is coming from another owner. */
    record ReadDigest(long id, long epoch, long deadlineNanos, Key key, boolean isUse) implements PeerRequest {

        /** One that {@linkplain ClientRequest.GetAll#isUse is a use}. */
        public ReadDigest(long id, long epoch, long deadlineNanos, Key key) {
            this(id, epoch, deadlineNanos, key, true);
        }
    }

    /**
     * Promise, durably, to accept no cell of a lesser ballot, and answer with the cell held then (CASPaxos, first phase). A ballot is the
     * version of the cell that is to be written.
     *
     * @param since which cells of versions above this were made of which is wanted as well; null for none
     * @param operations of which is wanted whether the cell held is a result of them; at most {@link #MAX_OPERATIONS}
     */
    record Prepare(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            Version ballot,
            @Nullable Version since,
            List<Origin> operations)
            implements PeerRequest {

        /** Without a question for operations. */
        public Prepare(long id, long epoch, long deadlineNanos, Key key, Version ballot, @Nullable Version since) {
            this(id, epoch, deadlineNanos, key, ballot, since, List.of());
        }
    }

    /** In one {@link Prepare}, and in one cell. */
    int MAX_OPERATIONS = 1024;

    /**
     * Write this cell to that key unless a greater ballot than its version has been promised, and answer when it is durable (CASPaxos, second
     * phase).
     *
     * @param links which cell it was made of, and which that was made of, if not all may know; the latest first, one at least and at most {@link
     *     PeerReply#MAX_LINKS}
     * @param next a greater ballot that is to be promised with it, so that the next cell needs no first phase; null for none
     */
    record Accept(
            long id,
            long epoch,
            long deadlineNanos,
            Key key,
            Cell cell,
            List<PeerReply.Link> links,
            @Nullable Version next)
            implements PeerRequest {}
}
