package io.murmur.protocol.wire;

import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Clock;
import io.murmur.model.Units;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.protocol.WireCredentials;
import io.murmur.protocol.schema.Wire;
import java.util.zip.CRC32C;

/**
 * Encodes messages as frames and decodes them. This class knows the client protocol; nodes use a subclass that adds the
 * peer protocol. A deadline travels as the remaining time, because monotonic clocks of different machines cannot be
 * compared.
 *
 * <p>Decoding anything but a complete, well-formed frame throws {@link MalformedException} and nothing else. Not
 * thread-safe.
 */
@Wire.Generate(
        name = "ClientFormat",
        messages = {ClientRequest.class, ClientReply.class, Handshake.class},
        parts = {CacheSizeLimit.class, ClientRequest.OneKey.class, IdentityClaim.class, WireCredentials.class},
        readers = {
            CacheSettingsCodec.class,
            CellCodec.class,
            ClientCodec.class,
            CommitCodec.class,
            FieldCodec.class,
            HandshakeCodec.class,
            RingCodec.class,
            TagCodec.class,
            TraceCodec.class
        })
public class MessageCodec {

    /** The size of a frame header, which consists of the length and the checksum. */
    public static final int HEADER_BYTES = 8;

    /**
     * Larger bodies are sent in chunks, each prefixed with its negated length. Small messages may be sent between
     * chunks, but chunks of different messages never interleave.
     */
    public static final int MAX_UNCHUNKED_BYTES = 64 << 10;

    /** Maximum size of a frame body in the client protocol. */
    public static final int MAX_BODY_BYTES = 16 << 20;

    private final HeaderCodec header;
    private final CRC32C crc = new CRC32C();
    private final WireReader reader = new WireReader(new byte[0]);

    protected MessageCodec(Clock clock) {
        this.header = new HeaderCodec(clock);
    }

    /** Returns a codec for the client protocol only. */
    public static MessageCodec forClient(Clock clock) {
        return new MessageCodec(clock);
    }

    /** Returns the maximum size of a frame body among the messages that this codec knows. */
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    /**
     * Appends a message as one frame, including the header.
     *
     * @throws IllegalArgumentException if a field or the body exceeds its limit; the writer is left unchanged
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
        writeBody(out, message, header);
        int bodyStart = start + HEADER_BYTES;
        int length = out.length() - lengthBefore;
        if (length > MAX_BODY_BYTES
                && (length > maxBodyBytes() || message instanceof ClientRequest || message instanceof ClientReply)) {
            throw new IllegalArgumentException("message of " + Units.exactBytes(length)
                    + " exceeds the frame size limit: " + message.getClass().getSimpleName());
        }
        out.putInt(start, length);
        crc.reset();
        out.addTo(crc, bodyStart);
        out.putInt(start + 4, (int) crc.getValue());
    }

    /** Verifies the checksum of a frame body and decodes its message. */
    public Message read(int checksum, byte[] bytes, int from, int to) {
        MalformedException.check(checksum(bytes, from, to) == checksum, "wrong checksum");
        reader.reset(bytes, from, to);
        Message message = readBody(reader, header);
        reader.expectEnd();
        return message;
    }

    /** Reads one message from a whole frame, header included. */
    public Message read(byte[] frame) {
        reader.reset(frame, 0, frame.length);
        MalformedException.check(
                reader.readInt() == frame.length - HEADER_BYTES, "length field does not match the frame size");
        return read(reader.readInt(), frame, HEADER_BYTES, frame.length);
    }

    private int checksum(byte[] bytes, int from, int to) {
        crc.reset();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }

    /** Writes the type code and the fields of a message. */
    protected void writeBody(WireWriter out, Message message, HeaderCodec headerCodec) {
        ClientFormat.writeMessage(out, message, headerCodec);
    }

    /** Reads the output of {@link #writeBody}. */
    protected Message readBody(WireReader in, HeaderCodec headerCodec) {
        return ClientFormat.readMessage(in, headerCodec);
    }
}
