package io.murmur.cluster.message;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reply of an owner or a fallback node to a coordinator. */
public sealed interface PeerReply extends PeerMessage, Message.Reply {

    /**
     * The cell is durable here.
     *
     * @param superseding null when the owner now holds the very cell that was written; otherwise the version of the greater cell it
     *     holds. A coordinator that learns of one stamps its write anew above it: a write must not lose against one that was
     *     acknowledged before it began, however far apart the clocks are (invariants 2 and 6). No greater ballot had been promised when
     *     the cell came: whoever prepares one finds it or that greater cell, which is all that a read repair asks for.
     */
    record WriteReply(long id, long epoch, @Nullable Version superseding) implements PeerReply {}

    /**
     * To Write, when a greater cell is held: the write has been here before, or may have been, in another shape. That is no acknowledgement.
     *
     * @param version what the write had been stamped anew with when it came: whoever goes on with it has to go on with that; null when nobody
     *     here knows any more whether the write came before the greater cell
     */
    record Recalled(long id, long epoch, @Nullable Version version) implements PeerReply {}

    /** The hint is durable here. */
    record HintStored(long id, long epoch) implements PeerReply {}

    /**
     * The cell held, or null when there is none.
     *
     * @param standing whether an atomic operation may miss it
     */
    record ReadReply(long id, long epoch, @Nullable Cell cell, Standing standing) implements PeerReply {

        /** One that is settled. */
        public ReadReply(long id, long epoch, @Nullable Cell cell) {
            this(id, epoch, cell, Standing.SETTLED);
        }
    }

    /** Whether a cell had been written before a greater ballot than its version was promised, so that whoever prepares one finds it. */
    enum Standing {
        /** It had, or there is no cell. */
        SETTLED,
        /** It had not. */
        UNSETTLED,
        /** Nobody knows any more. */
        FORGOTTEN
    }

    /**
     * The digest of the cell held, or null when there is none.
     *
     * @param standing as of {@link ReadReply}
     */
    record DigestReply(long id, long epoch, @Nullable Digest digest, Standing standing) implements PeerReply {

        /** Of one that is settled. */
        public DigestReply(long id, long epoch, @Nullable Digest digest) {
            this(id, epoch, digest, Standing.SETTLED);
        }
    }

    /**
     * To Prepare: the promise is durable.
     *
     * @param cell the cell held then, or null when there was none
     * @param settled whether it is {@link Standing#SETTLED}
     * @param links what is known of which cell was made of which, the latest first; at most {@link #MAX_LINKS}
     * @param done of the operations asked about, those that the cell, or one that it was made of, is the result of
     * @param forgotten of the operations asked about, those of which nobody here knows that
     * @param history evidence about the retried operations that reaches back beyond the last plain write
     */
    record Promised(
            long id,
            long epoch,
            @Nullable Cell cell,
            boolean settled,
            List<Link> links,
            List<Done> done,
            List<Version> forgotten,
            History history)
            implements PeerReply {

        /** When no operation was asked about that is known. */
        public Promised(long id, long epoch, @Nullable Cell cell, boolean settled, List<Link> links) {
            this(id, epoch, cell, settled, links, List.of(), List.of(), History.NONE);
        }
    }

    /**
     * A replica's evidence that retried operations were not applied before a plain write replaced the value.
     *
     * @param lastPlainWrite the version of the plain write, clear or eviction at which the lineage of the replica's cell ends, or null if unknown
     * @param notApplied at most {@link PeerRequest#MAX_OPERATIONS} entries; the replica has no evidence about other operations
     */
    record History(@Nullable Version lastPlainWrite, List<NotApplied> notApplied) {

        /** No evidence. */
        public static final History NONE = new History(null, List.of());
    }

    /** States that a replica has received no cell with a version lower than {@code below} that may contain the operation {@code name}. */
    record NotApplied(Version name, Version below) {}

    /** To Accept: the cell is held durably, and so is the promise that came with it. */
    record Accepted(long id, long epoch) implements PeerReply {}

    /**
     * A greater ballot has been promised, or a greater cell is held. To Prepare and Accept: nothing was done, and will not be. To Write: the
     * cell, or a greater one, is durable here, but whoever has prepared a ballot before may not have seen it, so it does not count.
     *
     * @param version the ballot, or the cell's version
     */
    record BallotRejected(long id, long epoch, Version version) implements PeerReply {}

    /**
     * An atomic operation.
     *
     * @param version of the cell that it made
     * @param basis of the cell that it made it of, null when there was none
     * @param operations of clients that may send them again
     */
    record Link(Version version, @Nullable Version basis, List<Done> operations) {

        /** Without operations that may be sent again. */
        public Link(Version version, @Nullable Version basis) {
            this(version, basis, List.of());
        }
    }

    /**
     * A client's operation that has taken effect, if the cell has that it was a part of.
     *
     * @param name the first version of its {@link Origin}
     * @param isWhole whether the value is all that it has answered; of a large one only that it was done is known
     * @param value that it has answered, or null for none
     */
    record Done(Version name, boolean isWhole, byte @Nullable [] value) {}

    /** Larger values are not kept with a {@link Done}. */
    int MAX_ANSWER_BYTES = 256;

    /** In one {@link Promised}. */
    int MAX_LINKS = 256;

    /** It was not done. */
    record Refused(long id, long epoch, Failure failure) implements PeerReply {}
}
