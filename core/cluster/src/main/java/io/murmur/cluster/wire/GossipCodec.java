package io.murmur.cluster.wire;

import static io.murmur.protocol.schema.WireLimits.MAX_PORT;

import io.murmur.cluster.message.AdvertisedPorts;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.ExternalAddress;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.model.Slots;
import io.murmur.model.ring.Member;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;

/** Encodes and decodes the state of a node, and computes sizes so that gossip can stay within a size limit. */
public final class GossipCodec {
    private static final int NODE_BYTES = 16;
    private static final List<EndpointStatus> STATUSES = List.of(EndpointStatus.values());

    /** The bit of the status byte that announces an external address at the end of a state. */
    private static final int HAS_EXTERNAL = 0x40;

    /** The bit of the status byte that announces cluster-mode ports, which follow any external address. */
    private static final int HAS_CLUSTER_MODE = 0x20;

    /** The bit of the status byte that announces Sentinel ports, which come last. */
    private static final int HAS_SENTINEL = 0x10;

    /** The bit of the status byte that announces the vitals at the end of the load. */
    private static final int HAS_VITALS = 0x08;

    private GossipCodec() {}

    /** Returns the size of a message's frame in bytes, including the header. */
    public static int frameBytes(GossipMessage message) {
        WireWriter out = new WireWriter();
        PeerFormat.writeGossipMessage(out, message);
        return MessageCodec.HEADER_BYTES + out.size();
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
        WireWriter out = new WireWriter();
        PeerFormat.writeEndpointState(out, state);
        return out.size();
    }

    static void writeState(WireWriter out, EndpointState state) {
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
        AdvertisedPorts clusterMode = attributes.clusterMode();
        AdvertisedPorts sentinel = attributes.sentinel();
        EndpointLoad load = attributes.load();
        out.writeByte(STATUSES.indexOf(attributes.status())
                | (external == null ? 0 : HAS_EXTERNAL)
                | (clusterMode == null ? 0 : HAS_CLUSTER_MODE)
                | (sentinel == null ? 0 : HAS_SENTINEL)
                | (load.vitals() == null ? 0 : HAS_VITALS));
        out.writeVarint(load.storedBytes());
        out.writeVarint(load.requestsPerSecond());
        out.writeVarint(load.p99Micros());
        out.writeVarint(load.hints());
        out.writeCount(load.partitionsCaughtUp(), Slots.COUNT);
        if (load.vitals() != null) {
            PeerFormat.writeEndpointLoadVitals(out, load.vitals());
        }
        out.writeText(attributes.release(), Member.MAX_TEXT_BYTES);
        FieldCodec.writeVersions(out, attributes.versions());
        if (external != null) {
            PeerFormat.writeExternalAddress(out, external);
        }
        if (clusterMode != null) {
            PeerFormat.writeAdvertisedPorts(out, clusterMode);
        }
        if (sentinel != null) {
            PeerFormat.writeAdvertisedPorts(out, sentinel);
        }
    }

    @Wire.Reader
    static EndpointState readState(WireReader in, EndpointDigest digest) {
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
        int status = statusByte & ~(HAS_EXTERNAL | HAS_CLUSTER_MODE | HAS_SENTINEL | HAS_VITALS);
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
                        new EndpointLoad(
                                in.readVarint(),
                                in.readVarint(),
                                in.readVarint(),
                                in.readVarint(),
                                in.readCount(Slots.COUNT),
                                (statusByte & HAS_VITALS) == 0 ? null : PeerFormat.readEndpointLoadVitals(in)),
                        in.readText(Member.MAX_TEXT_BYTES),
                        FieldCodec.readVersions(in),
                        (statusByte & HAS_EXTERNAL) == 0 ? null : PeerFormat.readExternalAddress(in),
                        (statusByte & HAS_CLUSTER_MODE) == 0 ? null : PeerFormat.readAdvertisedPorts(in),
                        (statusByte & HAS_SENTINEL) == 0 ? null : PeerFormat.readAdvertisedPorts(in)));
    }

    private static int varintBytes(long value) {
        return (Long.SIZE - Long.numberOfLeadingZeros(value | 1) + 6) / 7;
    }
}
