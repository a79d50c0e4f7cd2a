package io.murmur.cluster.message;

import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.protocol.Message;
import java.util.List;

/**
 * Request that stands for many {@link PeerRequest.ReadDigest}s, each with the digest that is expected. Each shard of the owner that has some of the keys answers with a
 * {@link DigestsCompared}. Behind that come the usual replies to those reads that have found something else, or have had to wait.
 *
 * @param epoch of the sender's ring
 * @param reads at most {@link #MAX_READS}
 */
public record CompareDigests(long id, long epoch, long deadlineNanos, List<Read> reads)
        implements PeerMessage, Message.Request {

    /** One for each bit of a reply. */
    public static final int MAX_READS = Long.SIZE;

    /** One of the reads; see {@link PeerRequest.ReadDigest}. */
    public record Read(long id, long epoch, Key key, boolean isUse, Digest expected) {}

    /** Returns the request that one of its reads stands for. */
    public PeerRequest.ReadDigest request(Read read) {
        return new PeerRequest.ReadDigest(read.id(), read.epoch(), deadlineNanos, read.key(), read.isUse());
    }

    @Override
    public List<Key> orderingKeys() {
        return reads.stream().map(Read::key).toList();
    }
}
