package io.murmur.cluster.wire;

import io.murmur.cluster.message.ClusterModePorts;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.ExternalAddress;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Member;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes gossip messages, and computes their sizes so that senders can stay within a size limit. */
public final class GossipCodec {

    static final int SYN = 60;
    static final int ACK = 61;
    static final int ACK2 = 62;
    static final int PING = 63;
    static final int PING_REQUEST = 64;
    static final int PONG = 65;

    private static final int NODE_BYTES = 16;
    private static final int MIN_DIGEST_BYTES = NODE_BYTES + 4;
    private static final int MIN_STATE_BYTES = MIN_DIGEST_BYTES + 16;

    private static final int MAX_PORT = 65535;

    private static final List<EndpointStatus> STATUSES = List.of(EndpointStatus.values());

    /** The bit of the status byte that announces an external address at the end of a state. */
    private static final int HAS_EXTERNAL = 0x40;

    /** The bit of the status byte that announces cluster-mode ports, which follow any external address. */
    private static final int HAS_CLUSTER_MODE = 0x20;

    private GossipCodec() {}

    static boolean isType(int type) {
        return type >= SYN && type <= PONG;
    }

    static void write(WireWriter out, GossipMessage message) {
        if (message instanceof GossipMessage.Syn m) {
            writeHeader(out, SYN, m);
            writeDigests(out, m.digests());
        } else if (message instanceof GossipMessage.Ack m) {
            writeHeader(out, ACK, m);
            writeDigests(out, m.digests());
            writeNodes(out, m.requests());
            writeStates(out, m.states());
        } else if (message instanceof GossipMessage.Ack2 m) {
            writeHeader(out, ACK2, m);
            writeNodes(out, m.requests());
            writeStates(out, m.states());
        } else if (message instanceof GossipMessage.Ping m) {
            writeHeader(out, PING, m);
        } else if (message instanceof GossipMessage.PingRequest m) {
            writeHeader(out, PING_REQUEST, m);
            CellCodec.writeNode(out, m.target());
        } else if (message instanceof GossipMessage.Pong m) {
            writeHeader(out, PONG, m);
            writeDigest(out, m.digest());
        } else {
            throw new IllegalStateException("unknown gossip message type: " + message);
        }
    }

    static GossipMessage read(int type, WireReader in) {
        long id = in.readLong();
        try {
            return switch (type) {
                case SYN -> new GossipMessage.Syn(id, readDigests(in));
                case ACK -> new GossipMessage.Ack(id, readDigests(in), readNodes(in), readStates(in));
                case ACK2 -> new GossipMessage.Ack2(id, readNodes(in), readStates(in));
                case PING -> new GossipMessage.Ping(id);
                case PING_REQUEST -> new GossipMessage.PingRequest(id, CellCodec.readNode(in));
                case PONG -> new GossipMessage.Pong(id, readDigest(in));
                default -> throw new MalformedException("unknown gossip message type: " + type);
            };
        } catch (IllegalArgumentException e) {
            throw new MalformedException("invalid gossip message: " + e.getMessage());
        }
    }

    /** Returns the size of a message's frame in bytes, including the header. */
    public static int frameBytes(GossipMessage message) {
        return MessageCodec.HEADER_BYTES + 1 + Long.BYTES + bodyBytes(message);
    }

    private static int bodyBytes(GossipMessage message) {
        if (message instanceof GossipMessage.Syn m) {
            return listBytes(m.digests(), GossipCodec::digestBytes);
        }
        if (message instanceof GossipMessage.Ack m) {
            return listBytes(m.digests(), GossipCodec::digestBytes)
                    + listBytes(m.requests(), node -> NODE_BYTES)
                    + listBytes(m.states(), GossipCodec::stateBytes);
        }
        if (message instanceof GossipMessage.Ack2 m) {
            return listBytes(m.requests(), node -> NODE_BYTES) + listBytes(m.states(), GossipCodec::stateBytes);
        }
        if (message instanceof GossipMessage.Pong m) {
            return digestBytes(m.digest());
        }
        return message instanceof GossipMessage.PingRequest ? NODE_BYTES : 0;
    }

    /** Returns the encoded size of a digest in bytes. */
    public static int digestBytes(EndpointDigest digest) {
        return NODE_BYTES
                + varintBytes(digest.generation())
                + varintBytes(digest.heartbeat())
                + varintBytes(digest.version())
                + varintBytes(digest.ringEpoch());
    }

    /** Returns the encoded size of a request for one node's state, in bytes. */
    public static int requestBytes() {
        return NODE_BYTES;
    }

    /** Returns the encoded size of a node's state in bytes. */
    public static int stateBytes(EndpointState state) {
        EndpointAttributes attributes = state.attributes();
        Member member = attributes.member();
        return digestBytes(state.digest())
                + textBytes(member.name())
                + textBytes(member.host())
                + varintBytes(member.port())
                + textBytes(member.region())
                + textBytes(member.zone())
                + varintBytes(member.weight())
                + varintBytes(attributes.httpPort())
                + varintBytes(attributes.respPort())
                + 1
                + loadBytes(attributes.load())
                + textBytes(attributes.release())
                + varintBytes(attributes.versions().oldest())
                + varintBytes(attributes.versions().newest())
                + externalBytes(attributes.external())
                + clusterModeBytes(attributes.clusterMode());
    }

    private static int clusterModeBytes(@Nullable ClusterModePorts ports) {
        return ports == null ? 0 : varintBytes(ports.port()) + varintBytes(ports.externalPort());
    }

    private static int externalBytes(@Nullable ExternalAddress external) {
        return external == null
                ? 0
                : textBytes(external.host())
                        + varintBytes(external.port())
                        + varintBytes(external.respPort())
                        + varintBytes(external.httpPort());
    }

    private static void writeHeader(WireWriter out, int type, GossipMessage message) {
        out.writeByte(type);
        out.writeLong(message.id());
    }

    private static void writeDigests(WireWriter out, List<EndpointDigest> digests) {
        out.writeCount(digests.size(), GossipMessage.MAX_ENTRIES);
        for (EndpointDigest digest : digests) {
            writeDigest(out, digest);
        }
    }

    private static List<EndpointDigest> readDigests(WireReader in) {
        return readList(in, MIN_DIGEST_BYTES, GossipCodec::readDigest);
    }

    private static void writeDigest(WireWriter out, EndpointDigest digest) {
        CellCodec.writeNode(out, digest.node());
        out.writeVarint(digest.generation());
        out.writeVarint(digest.heartbeat());
        out.writeVarint(digest.version());
        out.writeVarint(digest.ringEpoch());
    }

    private static EndpointDigest readDigest(WireReader in) {
        return new EndpointDigest(
                CellCodec.readNode(in), in.readVarint(), in.readVarint(), in.readVarint(), in.readVarint());
    }

    private static void writeNodes(WireWriter out, List<NodeId> nodes) {
        out.writeCount(nodes.size(), GossipMessage.MAX_ENTRIES);
        for (NodeId node : nodes) {
            CellCodec.writeNode(out, node);
        }
    }

    private static List<NodeId> readNodes(WireReader in) {
        return readList(in, NODE_BYTES, CellCodec::readNode);
    }

    private static void writeStates(WireWriter out, List<EndpointState> states) {
        out.writeCount(states.size(), GossipMessage.MAX_ENTRIES);
        for (EndpointState state : states) {
            writeState(out, state);
        }
    }

    private static List<EndpointState> readStates(WireReader in) {
        return readList(in, MIN_STATE_BYTES, GossipCodec::readState);
    }

    private static void writeState(WireWriter out, EndpointState state) {
        writeDigest(out, state.digest());
        EndpointAttributes attributes = state.attributes();
        Member member = attributes.member();
        out.writeText(member.name(), Member.MAX_TEXT_BYTES);
        out.writeText(member.host(), Member.MAX_TEXT_BYTES);
        out.writeCount(member.port(), MAX_PORT);
        out.writeText(member.region(), Member.MAX_TEXT_BYTES);
        out.writeText(member.zone(), Member.MAX_TEXT_BYTES);
        out.writeCount(member.weight(), Member.MAX_WEIGHT);
        out.writeCount(attributes.httpPort(), MAX_PORT);
        out.writeCount(attributes.respPort(), MAX_PORT);
        ExternalAddress external = attributes.external();
        ClusterModePorts clusterMode = attributes.clusterMode();
        out.writeByte(STATUSES.indexOf(attributes.status())
                | (external == null ? 0 : HAS_EXTERNAL)
                | (clusterMode == null ? 0 : HAS_CLUSTER_MODE));
        writeLoad(out, attributes.load());
        out.writeText(attributes.release(), Member.MAX_TEXT_BYTES);
        FieldCodec.writeVersions(out, attributes.versions());
        if (external != null) {
            out.writeText(external.host(), Member.MAX_TEXT_BYTES);
            out.writeCount(external.port(), MAX_PORT);
            out.writeCount(external.respPort(), MAX_PORT);
            out.writeCount(external.httpPort(), MAX_PORT);
        }
        if (clusterMode != null) {
            out.writeCount(clusterMode.port(), MAX_PORT);
            out.writeCount(clusterMode.externalPort(), MAX_PORT);
        }
    }

    private static EndpointState readState(WireReader in) {
        EndpointDigest digest = readDigest(in);
        Member member = new Member(
                digest.node(),
                in.readText(Member.MAX_TEXT_BYTES),
                in.readText(Member.MAX_TEXT_BYTES),
                in.readCount(MAX_PORT),
                in.readText(Member.MAX_TEXT_BYTES),
                in.readText(Member.MAX_TEXT_BYTES),
                in.readCount(Member.MAX_WEIGHT));
        int httpPort = in.readCount(MAX_PORT);
        int respPort = in.readCount(MAX_PORT);
        int statusByte = in.readCount(Byte.MAX_VALUE);
        int status = statusByte & ~(HAS_EXTERNAL | HAS_CLUSTER_MODE);
        if (status >= STATUSES.size()) {
            throw new MalformedException("unknown node status: " + status);
        }
        return new EndpointState(
                digest,
                new EndpointAttributes(
                        member,
                        httpPort,
                        respPort,
                        STATUSES.get(status),
                        readLoad(in),
                        in.readText(Member.MAX_TEXT_BYTES),
                        FieldCodec.readVersions(in),
                        (statusByte & HAS_EXTERNAL) == 0 ? null : readExternal(in),
                        (statusByte & HAS_CLUSTER_MODE) == 0 ? null : readClusterMode(in)));
    }

    private static ClusterModePorts readClusterMode(WireReader in) {
        return new ClusterModePorts(in.readCount(MAX_PORT), in.readCount(MAX_PORT));
    }

    private static ExternalAddress readExternal(WireReader in) {
        return new ExternalAddress(
                in.readText(Member.MAX_TEXT_BYTES),
                in.readCount(MAX_PORT),
                in.readCount(MAX_PORT),
                in.readCount(MAX_PORT));
    }

    private static void writeLoad(WireWriter out, EndpointLoad load) {
        out.writeVarint(load.storedBytes());
        out.writeVarint(load.requestsPerSecond());
        out.writeVarint(load.p99Micros());
        out.writeVarint(load.hints());
        out.writeCount(load.partitionsCaughtUp(), Slots.COUNT);
    }

    private static EndpointLoad readLoad(WireReader in) {
        return new EndpointLoad(
                in.readVarint(), in.readVarint(), in.readVarint(), in.readVarint(), in.readCount(Slots.COUNT));
    }

    private static int loadBytes(EndpointLoad load) {
        return varintBytes(load.storedBytes())
                + varintBytes(load.requestsPerSecond())
                + varintBytes(load.p99Micros())
                + varintBytes(load.hints())
                + varintBytes(load.partitionsCaughtUp());
    }

    private static <T> List<T> readList(WireReader in, int minElementBytes, Function<WireReader, T> elementReader) {
        int count = in.readCount(Math.min(GossipMessage.MAX_ENTRIES, in.remaining() / minElementBytes));
        List<T> list = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            list.add(elementReader.apply(in));
        }
        return list;
    }

    private static <T> int listBytes(List<T> list, ToIntFunction<T> bytes) {
        int sum = varintBytes(list.size());
        for (T element : list) {
            sum += bytes.applyAsInt(element);
        }
        return sum;
    }

    private static int varintBytes(long value) {
        return (Long.SIZE - Long.numberOfLeadingZeros(value | 1) + 6) / 7;
    }

    private static int textBytes(String text) {
        int length = text.getBytes(StandardCharsets.UTF_8).length;
        return varintBytes(length) + length;
    }
}
