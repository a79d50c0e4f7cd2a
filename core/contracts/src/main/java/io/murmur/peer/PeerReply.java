package io.murmur.peer;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Max;
import io.murmur.protocol.schema.Wire.Size;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A reply from a replica or fallback node to a coordinator. */
public sealed interface PeerReply extends PeerMessage, Message.Reply {

    /**
     * Acknowledges that a write is durable. No higher ballot had been promised when the cell arrived, so a later
     * Prepare finds this cell or a newer one, which is all that read repair requires.
     *
     * @param superseding the version of the newer cell that the replica stores, or null if it stores the written cell.
     *     The coordinator restamps its write above this version, so that clock skew cannot make a write lose to one
     *     that was acknowledged before it started (invariants 2 and 6).
     */
    @Wire(40)
    record WriteReply(long id, long epoch, @Nullable Version superseding) implements PeerReply {}

    /**
     * Reports that the replica stores a newer cell, and no longer knows whether it acknowledged this retried write
     * before. This is not an acknowledgement.
     */
    @Wire(48)
    record DuplicateWrite(long id, long epoch) implements PeerReply {}

    /** Grants a blind {@link PeerRequest.Lock} without reading the key. */
    @Wire(68)
    record Locked(long id, long epoch) implements PeerReply {}

    /** Acknowledges that a hint is durable. */
    @Wire(44)
    record HintStored(long id, long epoch) implements PeerReply {}

    /**
     * Returns the replica's cell, or null if the key is absent.
     *
     * @param settledState whether a concurrent atomic operation may have missed the cell
     */
    @Wire(41)
    record ReadReply(
            long id,
            long epoch,
            @Nullable Cell cell,
            SettledState settledState,
            @Nullable ChangeTime changeTime) implements PeerReply {

        /** Creates a reply without a change time. */
        public ReadReply(long id, long epoch, @Nullable Cell cell, SettledState settledState) {
            this(id, epoch, cell, settledState, null);
        }

        /** Creates a reply for a settled cell, which no concurrent atomic operation can have missed. */
        public ReadReply(long id, long epoch, @Nullable Cell cell) {
            this(id, epoch, cell, SettledState.SETTLED);
        }
    }

    /**
     * States whether a cell was stored before any higher ballot was promised. If so, every Prepare with a higher ballot
     * has seen it or will see it.
     */
    enum SettledState {
        /** The cell was stored before any higher promise, or the key is absent. */
        SETTLED,
        /** The cell was stored after a higher ballot was promised. */
        UNSETTLED,
        /**
         * The replica no longer knows whether the cell or the promise came first. The cell is settled unless it is a
         * page or stands for a range tombstone.
         */
        FORGOTTEN
    }

    /**
     * Returns the digest of the replica's cell, or null if the key is absent.
     *
     * @param settledState see {@link ReadReply}
     * @param term the term of the read lease that this reply grants, or {@link LeaseMessage#NO_TERM}
     */
    @Wire(42)
    record DigestReply(
            long id,
            long epoch,
            @Nullable Digest digest,
            SettledState settledState,
            @Nullable ChangeTime changeTime,
            long term)
            implements PeerReply {

        /** Creates a reply without a change time or a lease. */
        public DigestReply(long id, long epoch, @Nullable Digest digest, SettledState settledState) {
            this(id, epoch, digest, settledState, null, LeaseMessage.NO_TERM);
        }

        /** Creates a reply for a settled cell, which no concurrent atomic operation can have missed. */
        public DigestReply(long id, long epoch, @Nullable Digest digest) {
            this(id, epoch, digest, SettledState.SETTLED);
        }
    }

    /**
     * Acknowledges a Prepare: the promise is durable.
     *
     * @param cell the replica's cell at the time of the promise, or null if absent
     * @param settled whether the cell is {@link SettledState#SETTLED}
     * @param links the known ancestry of cells, newest first
     * @param applied the queried operations that were applied in the cell or one of its ancestors
     * @param forgotten the queried operations whose outcome the replica no longer knows
     * @param history evidence about retried operations and in-doubt proposals from before the last plain write
     * @param purgeBoundaryMillis the purge boundary if the replica has caught up and has no value of the key, or 0
     */
    @Wire(45)
    record Promised(
            long id,
            long epoch,
            @Nullable Cell cell,
            boolean settled,
            @Size(MAX_LINKS) List<AncestryLink> links,
            List<AppliedOperation> applied,
            @Size(PeerRequest.MAX_OPERATIONS) List<Version> forgotten,
            @As("history") History history,
            long purgeBoundaryMillis)
            implements PeerReply {

        /** Creates a reply without information about retried operations. */
        public Promised(long id, long epoch, @Nullable Cell cell, boolean settled, List<AncestryLink> links) {
            this(id, epoch, cell, settled, links, List.of(), List.of(), History.NONE, 0);
        }
    }

    /**
     * A replica's evidence on what was applied before a plain write replaced the value.
     *
     * @param lastPlainWrite the version of the plain write, clear or eviction at which the ancestry of the replica's
     *     cell ends, or null if unknown
     * @param notApplied the replica has no evidence about other operations
     * @param acknowledged null unless the proposer has an in-doubt proposal, and the replica's records reach back to it
     */
    record History(
            @Nullable Version lastPlainWrite,
            @Size(PeerRequest.MAX_OPERATIONS) List<NotApplied> notApplied,
            @Nullable AcknowledgedCells acknowledged) {

        /** The history of a replica that has no evidence about any operation. */
        public static final History NONE = new History(null, List.of(), null);
    }

    /**
     * All cells from {@link PeerRequest.Prepare#since} on, except plain writes, for which a replica may have counted
     * towards a majority. Each list has at most {@link #MAX_LINKS} entries.
     *
     * @param settled the cells that the replica stored before it promised a higher ballot
     * @param uncertain the other cells that may have counted, such as a read repair that met a newer cell
     * @param plainWrites the known plain writes and clears among the replica's cell and the parents in {@link
     *     Promised#links}
     */
    record AcknowledgedCells(
            @Size(MAX_LINKS) List<CellId> settled,
            @Size(MAX_LINKS) List<CellId> uncertain,
            @Size(MAX_LINKS) List<CellId> plainWrites) {}

    /**
     * States that a replica has received no cell with a version lower than {@code below} that may contain the operation
     * {@code name}.
     */
    record NotApplied(Version name, Version below) {}

    /** Acknowledges an Accept: the cell and the piggybacked promise are durable. */
    @Wire(46)
    record Accepted(long id, long epoch) implements PeerReply {}

    /**
     * Asks for the whole cell of a proposal, because the replica lacks the parent cell of its
     * {@linkplain PeerRequest.Accept#hasDelta delta}. This is neither an acknowledgement nor a rejection.
     */
    @Wire(96)
    record ParentMissing(long id, long epoch) implements PeerReply {}

    /**
     * Reports that the replica has promised a higher ballot or stores a newer cell. A Prepare or Accept had no effect
     * and never will. After a Write, the cell or a newer one is durable, but it does not count as acknowledged, because
     * an earlier Prepare may have missed it.
     *
     * @param version the higher ballot, the newer cell's version, or {@link Version#ZERO} if a later request overtook
     *     a conditional proposal
     * @param isReserved whether the replica holds transactions back for the proposer, which should not back off
     */
    @Wire(47)
    record BallotRejected(long id, long epoch, Version version, boolean isReserved) implements PeerReply {

        /** Creates a rejection without a reservation. */
        public BallotRejected(long id, long epoch, Version version) {
            this(id, epoch, version, false);
        }
        /**
         * Returns whether a proposal failed only its {@linkplain PeerRequest.Accept#condition condition}. The replica
         * then needs a hint if the other replicas commit the proposal.
         */
        public boolean isBelow(Cell proposed) {
            return proposed.version().isAfter(version);
        }
    }

    /**
     * One step in a key's ancestry: an atomic operation derived one cell from another.
     *
     * @param version the version of the resulting cell
     * @param parent the version of the input cell, or null if the key was absent
     * @param operations the client operations in this step that may be retried
     */
    record AncestryLink(Version version, @Nullable Version parent, List<AppliedOperation> operations) {

        /** Creates an ancestry step that records no retryable client operations. */
        public AncestryLink(Version version, @Nullable Version parent) {
            this(version, parent, List.of());
        }

        /** Returns whether the cell is newer than its parent, so that an ancestry has no cycle. */
        public boolean isValid() {
            return parent == null || version.isAfter(parent);
        }
    }

    /**
     * A client operation that was applied in a cell, and takes effect if that cell is committed.
     *
     * @param name the operation's id, which is the version of its {@link IdempotencyKey}
     * @param hasFullResult whether {@code value} is the complete result; false if the result was omitted or evicted
     * @param value the operation's result, or null if there is none
     */
    record AppliedOperation(
            Version name,
            boolean hasFullResult,
            @Max(MAX_RESULT_BYTES) byte @Nullable [] value) {

        /** Returns the size of the result, in bytes. */
        public int resultBytes() {
            return value == null ? 0 : value.length;
        }

        /** Returns whether the result exceeds {@link #MAX_SMALL_RESULT_BYTES}. */
        public boolean isLarge() {
            return resultBytes() > MAX_SMALL_RESULT_BYTES;
        }

        /** Returns a record that still prevents the operation from being applied again, but cannot answer a retry. */
        public AppliedOperation withoutResult() {
            return new AppliedOperation(name, false, null);
        }

        /** Returns the operations without the large results that do not fit in one message with {@code cell}. */
        public static List<AppliedOperation> fitInMessage(Iterator<AppliedOperation> operations, @Nullable Cell cell) {
            // The last quarter of the message is reserved for the ancestry and the small results.
            long freeBytes = MAX_BODY_BYTES / 4 * 3L - (cell == null ? 0 : cell.weightBytes());
            long remainingBytes = Math.clamp(freeBytes, 0, MAX_RESULT_BYTES);
            List<AppliedOperation> fitted = new ArrayList<>();
            while (operations.hasNext()) {
                AppliedOperation operation = operations.next();
                int bytes = operation.isLarge() ? operation.resultBytes() : 0;
                if (bytes <= remainingBytes) {
                    remainingBytes -= bytes;
                    fitted.add(operation);
                } else {
                    fitted.add(operation.withoutResult());
                }
            }
            return List.copyOf(fitted);
        }
    }

    /** Maximum size of a result that replicas keep for as long as its {@link AncestryLink}. */
    int MAX_SMALL_RESULT_BYTES = 256;

    /** Maximum size of one result, and of all large results in one message. */
    int MAX_RESULT_BYTES = 4 << 20;

    /** Maximum number of links in one message. */
    int MAX_LINKS = 256;

    /** Reports that the replica rejected the request. */
    @Wire(43)
    record Refused(long id, long epoch, Failure failure) implements PeerReply {}
}
