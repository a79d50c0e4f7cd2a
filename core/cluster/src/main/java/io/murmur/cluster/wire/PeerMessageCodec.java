package io.murmur.cluster.wire;

import io.murmur.cluster.message.ClockMessage;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.ForwardedOperation;
import io.murmur.cluster.message.ForwardedResult;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.cluster.message.InspectMessage;
import io.murmur.cluster.message.PeerMessage;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.PubSubMessage;
import io.murmur.cluster.message.RingMessage;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.VersionMessage;
import io.murmur.cluster.message.WritesStored;
import io.murmur.model.Clock;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** The codec that nodes use: it adds the peer protocol to the client protocol. Not thread-safe. */
public final class PeerMessageCodec extends MessageCodec {

    public PeerMessageCodec(Clock clock) {
        super(clock);
    }

    @Override
    public int maxBodyBytes() {
        return PeerMessage.MAX_BODY_BYTES;
    }

    @Override
    protected void writePeerMessage(Message message, WireWriter out, HeaderCodec header) {
        if (message instanceof PeerRequest m) {
            PeerCodec.write(out, m, header);
        } else if (message instanceof PeerReply m) {
            PeerCodec.write(out, m);
        } else if (message instanceof StoreWrites m) {
            BatchCodec.write(out, m, header);
        } else if (message instanceof WritesStored m) {
            BatchCodec.write(out, m);
        } else if (message instanceof CompareDigests m) {
            BatchCodec.write(out, m, header);
        } else if (message instanceof DigestsCompared m) {
            BatchCodec.write(out, m);
        } else if (message instanceof ForwardedOperation m) {
            ForwardingCodec.write(out, m, header);
        } else if (message instanceof ForwardedResult m) {
            ForwardingCodec.write(out, m);
        } else if (message instanceof TransactionMessage m) {
            TransactionCodec.write(out, m, header);
        } else if (message instanceof RingMessage m) {
            RingMessageCodec.write(out, m);
        } else if (message instanceof SyncRequest m) {
            header.writeRequest(out, SyncCodec.typeOf(m), m);
            SyncCodec.write(out, m);
        } else if (message instanceof SyncReply m) {
            HeaderCodec.writeReply(out, SyncCodec.typeOf(m), m);
            SyncCodec.write(out, m);
        } else if (message instanceof GossipMessage m) {
            GossipCodec.write(out, m);
        } else if (message instanceof PubSubMessage m) {
            PubSubCodec.write(out, m);
        } else if (message instanceof ClockMessage m) {
            ClockCodec.write(out, m);
        } else if (message instanceof VersionMessage m) {
            VersionCodec.write(out, m);
        } else if (message instanceof InspectMessage m) {
            InspectCodec.write(out, m);
        } else if (message instanceof TrackingMessage m) {
            TrackingCodec.write(out, m);
        } else {
            super.writePeerMessage(message, out, header);
        }
    }

    @Override
    protected Message readPeerMessage(int type, WireReader in, HeaderCodec header) {
        if (PeerCodec.isRequest(type)) {
            return PeerCodec.readRequest(type, in.readLong(), in.readVarint(), header.readDeadline(in), in, header);
        }
        if (PeerCodec.isReply(type)) {
            return PeerCodec.readReply(type, in.readLong(), in.readVarint(), in);
        }
        if (BatchCodec.isType(type)) {
            return BatchCodec.read(type, in, header);
        }
        if (ForwardingCodec.isType(type)) {
            return ForwardingCodec.read(type, in, header);
        }
        if (TransactionCodec.isType(type)) {
            return TransactionCodec.read(type, in, header);
        }
        if (PubSubCodec.isType(type)) {
            return PubSubCodec.read(type, in);
        }
        if (TrackingCodec.isType(type)) {
            return TrackingCodec.read(type, in);
        }
        if (ClockCodec.isType(type)) {
            return ClockCodec.read(type, in);
        }
        if (VersionCodec.isType(type)) {
            return VersionCodec.read(type, in);
        }
        if (InspectCodec.isType(type)) {
            return InspectCodec.read(type, in);
        }
        if (GossipCodec.isType(type)) {
            return GossipCodec.read(type, in);
        }
        if (RingMessageCodec.isType(type)) {
            return RingMessageCodec.read(type, in);
        }
        if (SyncCodec.isRequest(type)) {
            return SyncCodec.readRequest(type, in.readLong(), in.readVarint(), header.readDeadline(in), in);
        }
        if (SyncCodec.isReply(type)) {
            return SyncCodec.readReply(type, in.readLong(), in.readVarint(), in);
        }
        return super.readPeerMessage(type, in, header);
    }
}
