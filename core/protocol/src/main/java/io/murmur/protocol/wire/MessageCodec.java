package io.murmur.protocol.wire;

import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.Publication;
import io.murmur.cluster.message.RingMessage;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.WritesStored;
import io.murmur.cluster.wire.BatchCodec;
import io.murmur.cluster.wire.GossipCodec;
import io.murmur.cluster.wire.PeerCodec;
import io.murmur.cluster.wire.PublicationCodec;
import io.murmur.cluster.wire.RingMessageCodec;
import io.murmur.cluster.wire.SyncCodec;
import io.murmur.cluster.wire.TrackingCodec;
import io.murmur.model.Clock;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import java.util.zip.CRC32C;

/**
 * Frames in bytes and back. The clock turns deadlines into budgets and back, since no deadline means anything on another machine.
 *
 * <p>Reading anything but a whole, well-formed frame throws {@link MalformedException} and nothing else. Not for use by several threads.
 */
public final class MessageCodec {

    /** The newest protocol version this code speaks: 13 since writes travel in batches. */
    public static final int PROTOCOL = 13;

    /** Length and checksum. */
    public static final int HEADER_BYTES = 8;

    /**
     * A longer body travels in parts, each behind its length as a negative number: so many messages may leave between two of them. The parts of
     * the next long one come behind the last.
     */
    public static final int MAX_BODY_IN_ONE_BYTES = 64 << 10;

    /** The most bytes a frame's body may have. */
    public static final int MAX_BODY_BYTES = 16 << 20;

    private final HeaderCodec header;
    private final CRC32C crc = new CRC32C();
    private final WireReader reader = new WireReader(new byte[0]);

    public MessageCodec(Clock clock) {
        this.header = new HeaderCodec(clock);
    }

    /**
     * Appends a message as one frame, header included.
     *
     * @throws IllegalArgumentException when it cannot be said: a name or a value beyond its bound, or a body of more than
     *     {@link #MAX_BODY_BYTES}; nothing has been appended then
     */
    public void write(Message message, WireWriter out) {
        int start = out.size();
        try {
            writeFrame(message, out, start);
        } catch (IllegalArgumentException e) {
            out.truncate(start);
            throw e;
        }
    }

    private void writeFrame(Message message, WireWriter out, int start) {
        int lengthBefore = out.length() + HEADER_BYTES;
        out.writeLong(0);
        writeBody(message, out);
        int bodyStart = start + HEADER_BYTES;
        int length = out.length() - lengthBefore;
        if (length > MAX_BODY_BYTES) {
            throw new IllegalArgumentException("a frame of " + length + " bytes for a "
                    + message.getClass().getSimpleName());
        }
        out.putInt(start, length);
        crc.reset();
        out.addTo(crc, bodyStart);
        out.putInt(start + 4, (int) crc.getValue());
    }

    /** Reads one message from a frame's body, after its checksum has been compared. */
    public Message read(int checksum, byte[] bytes, int from, int to) {
        if (checksum(bytes, from, to) != checksum) {
            throw new MalformedException("wrong checksum");
        }
        reader.reset(bytes, from, to);
        Message message = readBody(reader);
        reader.expectEnd();
        return message;
    }

    /** Reads one message from a whole frame, header included. */
    public Message read(byte[] frame) {
        reader.reset(frame, 0, frame.length);
        if (reader.readInt() != frame.length - HEADER_BYTES) {
            throw new MalformedException("not the length of the frame");
        }
        return read(reader.readInt(), frame, HEADER_BYTES, frame.length);
    }

    private int checksum(byte[] bytes, int from, int to) {
        crc.reset();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }

    private void writeBody(Message message, WireWriter out) {
        if (message instanceof Handshake m) {
            HandshakeCodec.write(out, m);
        } else if (message instanceof ClientRequest m) {
            ClientCodec.write(out, m, header);
        } else if (message instanceof ClientReply m) {
            ClientCodec.write(out, m);
        } else if (message instanceof PeerRequest m) {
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
        } else if (message instanceof Publication m) {
            PublicationCodec.write(out, m);
        } else if (message instanceof TrackingMessage m) {
            TrackingCodec.write(out, m);
        } else {
            throw new IllegalStateException("unexpected: " + message);
        }
    }

    private Message readBody(WireReader in) {
        int type = in.readByte();
        if (ClientCodec.isRequest(type)) {
            return ClientCodec.readRequest(type, in.readLong(), in.readVarint(), header.readDeadline(in), in, header);
        }
        if (PeerCodec.isRequest(type)) {
            return PeerCodec.readRequest(type, in.readLong(), in.readVarint(), header.readDeadline(in), in, header);
        }
        if (PeerCodec.isReply(type)) {
            return PeerCodec.readReply(type, in.readLong(), in.readVarint(), in);
        }
        if (ClientCodec.isReply(type)) {
            return ClientCodec.readReply(type, in.readLong(), in.readVarint(), in);
        }
        if (BatchCodec.isType(type)) {
            return BatchCodec.read(type, in, header);
        }
        if (type == PublicationCodec.TYPE) {
            return PublicationCodec.read(in);
        }
        if (TrackingCodec.isType(type)) {
            return TrackingCodec.read(type, in);
        }
        if (GossipCodec.isType(type)) {
            return GossipCodec.read(type, in);
        }
        if (HandshakeCodec.isType(type)) {
            return HandshakeCodec.read(type, in);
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
        throw new MalformedException("unknown type of message: " + type);
    }
}
