package io.murmur.cluster.message;

import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;

/**
 * A batch of {@link PeerRequest.ReadDigest} requests, each with an expected digest. Each shard of the replica that owns
 * some of the keys replies with a {@link DigestsCompared}. Reads that found a different digest or had to wait get
 * individual replies afterwards.
 *
 * @param epoch the epoch of the sender's ring
 * @param reads at most {@link #MAX_READS} reads
 */
@Wire(36)
public record CompareDigests(
        long id,
        long epoch,
        long deadlineNanos,
        @Size(CompareDigests.MAX_READS) List<Read> reads) implements PeerMessage, Message.Request {

    /** Maximum batch size, limited by the width of the reply's bit masks. */
    public static final int MAX_READS = Long.SIZE;

    /**
     * One digest read in the batch; see {@link PeerRequest.ReadDigest}.
     *
     * @param expected {@link Digest#ABSENT} if the sender is still reading its own cell. The read then gets an
     *     individual reply, and a shard that has only such reads may omit the {@link DigestsCompared}.
     */
    public record Read(long id, long epoch, Key key, boolean countsAsAccess, Digest expected) {
        public boolean hasExpectedDigest() {
            return !expected.equals(Digest.ABSENT);
        }
    }

    /** Converts one read of this batch to a standalone request. */
    public PeerRequest.ReadDigest request(Read read) {
        return new PeerRequest.ReadDigest(read.id(), read.epoch(), deadlineNanos, read.key(), read.countsAsAccess());
    }

    @Override
    public List<Key> orderingKeys() {
        return reads.stream().map(Read::key).toList();
    }
}
