package io.murmur.peer.wire;

import io.murmur.model.Clock;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TrackingMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.ClientFormat;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;

/** The codec that nodes use: it adds the peer protocol to the client protocol. Not thread-safe. */
@Wire.Generate(
        name = "PeerFormat",
        messages = {ClientRequest.class, ClientReply.class, PeerMessage.class, Handshake.class},
        parts = {
            PeerReply.class,
            PeerReply.AppliedOperation.class,
            PeerReply.History.class,
            PeerRequest.class,
            TrackingMessage.Change.class
        },
        readers = {
            BatchCodec.class,
            CellCodec.class,
            ClientFormat.class,
            FieldCodec.class,
            PackedChanges.class,
            PeerCodec.class,
            RingCodec.class
        })
public final class PeerMessageCodec extends MessageCodec {

    public PeerMessageCodec(Clock clock) {
        super(clock);
    }

    @Override
    public int maxBodyBytes() {
        return PeerMessage.MAX_BODY_BYTES;
    }

    @Override
    protected void writeBody(WireWriter out, Message message, HeaderCodec headerCodec) {
        PeerFormat.writeMessage(out, message, headerCodec);
    }

    @Override
    protected Message readBody(WireReader in, HeaderCodec headerCodec) {
        return PeerFormat.readMessage(in, headerCodec);
    }
}
