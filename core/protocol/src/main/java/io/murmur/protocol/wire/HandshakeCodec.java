package io.murmur.protocol.wire;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.WireCredentials;
import io.murmur.protocol.schema.Wire;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the optional fields at the end of {@link Handshake} messages. */
final class HandshakeCodec {

    private static final List<Handshake.Cause> REJECTED_CAUSES = List.of(Handshake.Cause.values());

    /** Announces an identity claim. It must differ from the type codes of {@link WireCredentials}. */
    private static final int CLAIM = 3;

    private HandshakeCodec() {}

    static void writeHello(WireWriter out, Handshake.Hello hello) {
        if (hello.credentials() != null) {
            ClientFormat.writeWireCredentials(out, hello.credentials());
        } else if (hello.claim() != null) {
            out.writeByte(CLAIM);
            ClientFormat.writeIdentityClaim(out, hello.claim());
        }
    }

    @Wire.Reader
    static Handshake.Hello readHello(
            WireReader in, VersionRange versions, String cluster, @Nullable NodeId node, String name) {
        if (in.remaining() == 0) {
            return new Handshake.Hello(versions, cluster, node, name);
        }
        return in.skipIf(CLAIM)
                ? new Handshake.Hello(versions, cluster, node, name, null, ClientFormat.readIdentityClaim(in))
                : new Handshake.Hello(versions, cluster, node, name, ClientFormat.readWireCredentials(in), null);
    }

    static void writeClusterId(WireWriter out, @Nullable ClusterId id) {
        if (id != null) {
            RingCodec.writeCluster(out, id);
        }
    }

    @Wire.Reader("trailing cluster id")
    static @Nullable ClusterId readClusterId(WireReader in) {
        return in.remaining() == 0 ? null : RingCodec.readCluster(in);
    }

    static void writeCause(WireWriter out, Handshake.Cause cause) {
        if (cause != Handshake.Cause.OTHER) {
            out.writeByte(REJECTED_CAUSES.indexOf(cause));
        }
    }

    @Wire.Reader
    static Handshake.Cause readCause(WireReader in) {
        int code = in.remaining() == 0 ? 0 : in.readByte();
        // A later release may add causes. Its reason must still reach the operator.
        return code >= 0 && code < REJECTED_CAUSES.size() ? REJECTED_CAUSES.get(code) : Handshake.Cause.OTHER;
    }
}
