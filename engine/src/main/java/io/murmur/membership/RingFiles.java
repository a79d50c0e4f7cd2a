package io.murmur.membership;

import io.murmur.membership.legacy.Version7Rings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.VersionRange;
import io.murmur.peer.Ballot;
import io.murmur.peer.wire.PeerFormat;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.OperatorException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Defines the names and binary formats of the files in a {@link RingStore}. Each file starts with a format version. */
final class RingFiles {

    /** The file that holds the newest adopted ring. */
    static final String DECIDED = "decided";

    /** The file that holds this node's {@link Vote}. */
    static final String VOTE = "vote";

    /** The file that holds the highest ballot round that this node may have used. */
    static final String ROUND = "round";

    /** The file that records whether this node was a member. If so, and the ring lacks it, it has left. */
    static final String WAS_MEMBER = "left";

    /** The file that holds this node's latest {@link VersionPledge}. */
    static final String PLEDGE = "pledge";

    /** The file that holds this node's vote for a recovery. */
    static final String RECOVERY = "recovery";

    /** The file that exists only on a fenced node. It holds the epoch of the ring that revealed the fence. */
    static final String FENCED = "fenced";

    /** The file that holds the epoch of the ring that this node took over from a former member's data directory. */
    static final String INHERITED = "inherited";

    /** The file that holds the dead member whose replacement this node continues, until this node is in the ring. */
    static final String REPLACES = "replaces";

    private static final byte FORMAT = 5;

    private RingFiles() {}

    static byte[] ring(Ring ring) {
        WireWriter out = newWriter();
        RingCodec.writeRing(out, ring);
        return out.toByteArray();
    }

    static @Nullable Ring loadRing(RingStore store) throws IOException {
        return loadRing(store, ClusterVersion.KNOWN);
    }

    static @Nullable Ring loadRing(RingStore store, VersionRange supported) throws IOException {
        return load(store, DECIDED, in -> readRing(in, supported));
    }

    /** Returns the version in which the decided ring was written, or null if there is none. */
    static @Nullable Integer loadVersion(RingStore store) throws IOException {
        return load(store, DECIDED, in -> {
            int version = in.readCount(Integer.MAX_VALUE);
            in.skipRemaining();
            return version;
        });
    }

    private static Ring readRing(WireReader in, VersionRange supported) throws IOException {
        int version = in.readCount(Integer.MAX_VALUE);
        if (version == Version7Rings.VERSION) {
            return Version7Rings.read(in);
        }
        if (!supported.contains(version)) {
            String remedy = version < supported.oldest()
                    ? " to back up the cluster, and restore that backup into a new cluster with empty data directories"
                    : "";
            throw new OperatorException(ClusterVersion.unsupported("the data directory", version, supported) + remedy);
        }
        return RingCodec.readRing(in, version);
    }

    static byte[] pledge(VersionPledge pledge) {
        WireWriter out = newWriter();
        out.writeVarint(pledge.epoch());
        out.writeVarint(pledge.version());
        return out.toByteArray();
    }

    static VersionPledge loadPledge(RingStore store) throws IOException {
        VersionPledge pledge =
                load(store, PLEDGE, in -> new VersionPledge(in.readVarint(), in.readCount(Integer.MAX_VALUE)));
        return pledge == null ? VersionPledge.NONE : pledge;
    }

    static byte[] vote(Vote vote) {
        WireWriter out = newWriter();
        out.writeVarint(vote.epoch());
        PeerFormat.writeBallot(out, vote.promised());
        Ballot acceptedIn = vote.acceptedIn();
        Ring accepted = vote.accepted();
        out.writeByte(accepted == null ? 0 : 1);
        if (accepted != null && acceptedIn != null) {
            PeerFormat.writeBallot(out, acceptedIn);
            RingCodec.writeRing(out, accepted);
        }
        return out.toByteArray();
    }

    /** Returns the vote on the ring that follows {@code ring}, or on a later one. */
    static Vote loadVote(RingStore store, @Nullable Ring ring, VersionRange supported) throws IOException {
        Vote none = Vote.none(ring == null ? 1 : ring.epoch() + 1);
        Vote vote = load(store, VOTE, in -> {
            long epoch = in.readVarint();
            if (epoch < none.epoch()) {
                // An obsolete vote may hold a ring of a newer version that was never decided.
                in.skipRemaining();
                return none;
            }
            Ballot promised = PeerFormat.readBallot(in);
            boolean hasAccepted = in.readBoolean();
            return new Vote(
                    epoch,
                    promised,
                    hasAccepted ? PeerFormat.readBallot(in) : null,
                    hasAccepted ? readRing(in, supported) : null);
        });
        return vote == null ? none : vote;
    }

    static long loadRound(RingStore store) throws IOException {
        Long round = load(store, ROUND, WireReader::readVarint);
        return round == null ? 0 : round;
    }

    static byte[] recovery(RingRecovery.Proposal vote) {
        WireWriter out = newWriter();
        out.writeVarint(vote.baseEpoch());
        RingCodec.writeRing(out, vote.ring());
        return out.toByteArray();
    }

    /** Returns the vote for a recovery of the ring of {@code epoch}, or null if there is none. */
    static RingRecovery.@Nullable Proposal loadRecovery(RingStore store, long epoch) throws IOException {
        // An obsolete vote may hold a ring of a version that is no longer supported.
        Long baseEpoch = load(store, RECOVERY, in -> {
            long first = in.readVarint();
            in.skipRemaining();
            return first;
        });
        return baseEpoch == null || baseEpoch != epoch
                ? null
                : load(
                        store,
                        RECOVERY,
                        in -> new RingRecovery.Proposal(in.readVarint(), readRing(in, ClusterVersion.KNOWN)));
    }

    static byte[] number(long number) {
        WireWriter out = newWriter();
        out.writeVarint(number);
        return out.toByteArray();
    }

    static @Nullable Long loadEpoch(RingStore store, String name) throws IOException {
        return load(store, name, WireReader::readVarint);
    }

    static byte[] wasMember(boolean wasMember) {
        WireWriter out = newWriter();
        out.writeByte(wasMember ? 1 : 0);
        return out.toByteArray();
    }

    static boolean loadWasMember(RingStore store) throws IOException {
        Boolean wasMember = load(store, WAS_MEMBER, WireReader::readBoolean);
        return wasMember != null && wasMember;
    }

    static byte[] replaces(@Nullable NodeId dead) {
        WireWriter out = newWriter();
        out.writeByte(dead == null ? 0 : 1);
        if (dead != null) {
            CellCodec.writeNode(out, dead);
        }
        return out.toByteArray();
    }

    static @Nullable NodeId loadReplaces(RingStore store) throws IOException {
        return load(store, REPLACES, in -> in.readBoolean() ? CellCodec.readNode(in) : null);
    }

    private static WireWriter newWriter() {
        WireWriter out = new WireWriter();
        out.writeByte(FORMAT);
        return out;
    }

    private interface Decoder<T> {
        @Nullable
        T read(WireReader in) throws IOException;
    }

    private static <T> @Nullable T load(RingStore store, String name, Decoder<T> content) throws IOException {
        byte[] bytes = store.load(name);
        if (bytes == null) {
            return null;
        }
        try {
            WireReader in = new WireReader(bytes);
            byte format = in.readByte();
            if (format != FORMAT) {
                throw new OperatorException("ring/" + name + " in the data directory has format " + format
                        + ", but this build reads only format " + FORMAT
                        + "; use the build that wrote it, which is " + (format > FORMAT ? "newer" : "older"));
            }
            T value = content.read(in);
            in.expectEnd();
            return value;
        } catch (MalformedException e) {
            throw damaged(name, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Creates the exception for a damaged file. The remedy differs by file: a ring can be copied from another node, but
     * a promise cannot.
     */
    static IOException damaged(String name, String detail) {
        String remedy = name.equals(DECIDED)
                ? "copy it from a node that is running in this cluster"
                : "no other node has this consensus state, so do not delete the file; start the node with"
                        + " an empty data directory and let it replace its previous identity";
        return new OperatorException("ring/" + name + " in the data directory is damaged (" + detail + "); " + remedy);
    }
}
