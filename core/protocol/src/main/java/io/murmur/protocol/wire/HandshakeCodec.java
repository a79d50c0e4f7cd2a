package io.murmur.protocol.wire;

import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.WireCredentials;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes {@link Handshake} messages. */
final class HandshakeCodec {

    static final int HELLO = 1;
    static final int WELCOME = 2;
    static final int REJECTED = 3;
    static final int GO_AWAY = 4;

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

    static boolean isType(int type) {
        return type >= HELLO && type <= GO_AWAY;
    }

    static void write(WireWriter out, Handshake message) {
        if (message instanceof Handshake.Hello m) {
            out.writeByte(HELLO);
            FieldCodec.writeVersions(out, m.versions());
            out.writeText(m.cluster(), FieldCodec.MAX_NAME_BYTES);
            out.writeByte(m.node() == null ? 0 : 1);
            if (m.node() != null) {
                CellCodec.writeNode(out, m.node());
            }
            out.writeTruncatedText(m.name(), FieldCodec.MAX_NAME_BYTES);
            writeCredentials(out, m.credentials());
            if (m.claim() != null) {
                out.writeByte(CLAIM);
                writeClaim(out, m.claim());
            }
        } else if (message instanceof Handshake.Welcome m) {
            out.writeByte(WELCOME);
            out.writeCount(m.protocol(), Integer.MAX_VALUE);
            out.writeText(m.cluster(), FieldCodec.MAX_NAME_BYTES);
            CellCodec.writeNode(out, m.node());
            out.writeTruncatedText(m.name(), FieldCodec.MAX_NAME_BYTES);
            out.writeVarint(m.epoch());
            if (m.clusterId() != null) {
                RingCodec.writeCluster(out, m.clusterId());
            }
        } else if (message instanceof Handshake.Rejected m) {
            out.writeByte(REJECTED);
            out.writeTruncatedText(m.reason(), FieldCodec.MAX_DETAIL_BYTES);
            if (m.cause() != Handshake.Cause.OTHER) {
                out.writeByte(REJECTED_CAUSES.indexOf(m.cause()));
            }
        } else if (message instanceof Handshake.GoAway) {
            out.writeByte(GO_AWAY);
        } else {
            throw new IllegalStateException("unknown handshake message type: " + message);
        }
    }

    static Handshake read(int type, WireReader in) {
        return switch (type) {
            case HELLO -> readHello(in);
            case WELCOME ->
                new Handshake.Welcome(
                        in.readCount(Integer.MAX_VALUE),
                        in.readText(FieldCodec.MAX_NAME_BYTES),
                        CellCodec.readNode(in),
                        in.readText(FieldCodec.MAX_NAME_BYTES),
                        in.readVarint(),
                        in.remaining() == 0 ? null : RingCodec.readCluster(in));
            case REJECTED -> new Handshake.Rejected(in.readText(FieldCodec.MAX_DETAIL_BYTES), readCause(in));
            case GO_AWAY -> new Handshake.GoAway();
            default -> throw new MalformedException("unknown handshake message type: " + type);
        };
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

    private static Handshake.Hello readHello(WireReader in) {
        VersionRange versions = FieldCodec.readVersions(in);
        String cluster = in.readText(FieldCodec.MAX_NAME_BYTES);
        NodeId node = in.readBoolean() ? CellCodec.readNode(in) : null;
        String name = in.readText(FieldCodec.MAX_NAME_BYTES);
        if (in.remaining() == 0) {
            return new Handshake.Hello(versions, cluster, node, name);
        }
        int kind = in.readByte();
        return kind == CLAIM
                ? new Handshake.Hello(versions, cluster, node, name, null, readClaim(in))
                : new Handshake.Hello(versions, cluster, node, name, readCredentials(kind, in));
    }

    private static void writeClaim(WireWriter out, IdentityClaim claim) {
        FieldCodec.writeBoolean(out, claim.cluster() != null);
        if (claim.cluster() != null) {
            RingCodec.writeCluster(out, claim.cluster());
        }
        out.writeText(claim.address(), IdentityClaim.MAX_ADDRESS_BYTES);
        out.writeVarint(claim.generation());
        out.writeCount(claim.previousGenerations().size(), IdentityClaim.MAX_PREVIOUS_GENERATIONS);
        claim.previousGenerations().forEach(out::writeVarint);
        out.writeVarint(claim.lastCleanGeneration());
    }

    private static IdentityClaim readClaim(WireReader in) {
        ClusterId cluster = in.readBoolean() ? RingCodec.readCluster(in) : null;
        String address = in.readText(IdentityClaim.MAX_ADDRESS_BYTES);
        long generation = in.readVarint();
        int count = in.readCount(IdentityClaim.MAX_PREVIOUS_GENERATIONS);
        List<Long> previousGenerations = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            previousGenerations.add(in.readVarint());
        }
        return new IdentityClaim(cluster, address, generation, previousGenerations, in.readVarint());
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

    private static Handshake.Cause readCause(WireReader in) {
        int code = in.remaining() == 0 ? 0 : in.readByte();
        // A later release may add causes. Its reason must still reach the operator.
        return code >= 0 && code < REJECTED_CAUSES.size() ? REJECTED_CAUSES.get(code) : Handshake.Cause.OTHER;
    }
}
