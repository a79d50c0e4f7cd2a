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

    /** The list index is the wire code, so only append entries. */
    private static final List<Handshake.Cause> REJECTED_CAUSES = List.of(
            Handshake.Cause.OTHER,
            Handshake.Cause.NOT_AUTHENTICATED,
            Handshake.Cause.OTHER_CLUSTER,
            Handshake.Cause.COPIED_IDENTITY,
            Handshake.Cause.DOUBTED_IDENTITY,
            Handshake.Cause.OUTDATED_BUILD);

    private static final int PASSWORD = 1;
    private static final int TOKEN = 2;
    private static final int CLAIM = 3;

    private HandshakeCodec() {}

    static void writeHello(WireWriter out, Handshake.Hello hello) {
        writeCredentials(out, hello.credentials());
        if (hello.claim() != null) {
            out.writeByte(CLAIM);
            ClientFormat.writeIdentityClaim(out, hello.claim());
        }
    }

    /** Writes credentials, or no bytes if they are null. */
    private static void writeCredentials(WireWriter out, @Nullable WireCredentials credentials) {
        if (credentials instanceof WireCredentials.Password m) {
            out.writeByte(PASSWORD);
            out.writeText(m.user(), WireCredentials.MAX_USER_BYTES);
            out.writeText(m.password(), WireCredentials.MAX_SECRET_BYTES);
        } else if (credentials instanceof WireCredentials.Token m) {
            out.writeByte(TOKEN);
            out.writeText(m.token(), WireCredentials.MAX_SECRET_BYTES);
        } else if (credentials != null) {
            throw new IllegalStateException("unknown handshake credentials type: " + credentials.getClass());
        }
    }

    @Wire.Reader
    static Handshake.Hello readHello(
            WireReader in, VersionRange versions, String cluster, @Nullable NodeId node, String name) {
        if (in.remaining() == 0) {
            return new Handshake.Hello(versions, cluster, node, name);
        }
        int kind = in.readByte();
        return kind == CLAIM
                ? new Handshake.Hello(versions, cluster, node, name, null, ClientFormat.readIdentityClaim(in))
                : new Handshake.Hello(versions, cluster, node, name, readCredentials(kind, in));
    }

    private static WireCredentials readCredentials(int kind, WireReader in) {
        return switch (kind) {
            case PASSWORD ->
                new WireCredentials.Password(
                        in.readText(WireCredentials.MAX_USER_BYTES), in.readText(WireCredentials.MAX_SECRET_BYTES));
            case TOKEN -> new WireCredentials.Token(in.readText(WireCredentials.MAX_SECRET_BYTES));
            default -> throw new MalformedException("unknown kind of credentials: " + kind);
        };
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
