package io.murmur.cluster.wire;

import io.murmur.cluster.message.PeerMessage;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.Uptime;
import io.murmur.model.Clock;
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
import java.util.Arrays;

/** The codec that nodes use: it adds the peer protocol to the client protocol. Not thread-safe. */
@Wire.Generate(
        name = "PeerFormat",
        messages = {ClientRequest.class, ClientReply.class, PeerMessage.class, Handshake.class},
        parts = {
            PeerReply.AppliedOperation.class,
            PeerReply.History.class,
            PeerReply.ProposalRecord.class,
            PeerRequest.Store.class,
            SyncReply.KeySetDigest.class,
            TrackingMessage.Change.class,
            Uptime.class
        },
        readers = {
            CellCodec.class,
            ClientFormat.class,
            ClockCodec.class,
            FieldCodec.class,
            PackedChanges.class,
            PeerCodec.class,
            RingCodec.class,
            SyncCodec.class
        })
public final class PeerMessageCodec extends MessageCodec {

    /** The byte that precedes a compressed body. No type code is negative. */
    private static final int COMPRESSED = -1;

    private static final int MIN_COPY_BYTES = 4;
    private static final byte[] NO_BASE = {};

    public PeerMessageCodec(Clock clock) {
        super(clock);
    }

    @Override
    public int maxBodyBytes() {
        return PeerMessage.MAX_BODY_BYTES;
    }

    @Override
    protected void writeBody(WireWriter out, Message message, HeaderCodec headerCodec) {
        int start = out.size();
        int lengthBefore = out.length();
        PeerFormat.writeMessage(out, message, headerCodec);
        // The proposals of a transaction repeat the same few versions for each key. A larger body is mostly values.
        if (message instanceof TransactionMessage.Requests batch
                && out.length() - lengthBefore <= MAX_UNCHUNKED_BYTES
                && batch.requests().stream().anyMatch(PeerRequest.Accept.class::isInstance)) {
            byte[] body = Arrays.copyOfRange(out.array(), start, out.size());
            out.truncate(start);
            out.writeByte(COMPRESSED);
            DeltaCodec.write(out, NO_BASE, body, MIN_COPY_BYTES);
        }
    }

    @Override
    protected Message readBody(WireReader in, HeaderCodec headerCodec) {
        if (!in.skipIf(COMPRESSED)) {
            return PeerFormat.readMessage(in, headerCodec);
        }
        WireReader body = new WireReader(DeltaCodec.read(in, NO_BASE, MAX_UNCHUNKED_BYTES));
        Message message = PeerFormat.readMessage(body, headerCodec);
        body.expectEnd();
        return message;
    }
}
