package io.murmur.protocol.wire;

import static io.murmur.protocol.schema.WireLimits.MAX_MEMBERS;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.Transition;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.WireLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Encodes rings, their caches and ring changes, for the wire and for files. An owner is written as its index in the
 * list of members.
 */
public final class RingCodec {

    private static final int MAX_FIXED_SETTINGS = 64;
    private static final int MAX_SETTING_BYTES = 255;

    private static final int ABANDONMENT_SINCE_VERSION = 8;

    private static final int JOIN = 1;
    private static final int LEAVE = 2;
    private static final int REMOVE = 3;
    private static final int REPLACE = 4;
    private static final int MOVE = 5;
    private static final int RELOCATE = 6;
    private static final int ABORT = 7;
    private static final int SET_REPLICAS = 8;
    private static final int TEST_ONLY = 127;

    private RingCodec() {}

    /** Writes a ring in the format of its version. In every format, the version comes first. */
    public static void writeRing(WireWriter out, Ring ring) {
        out.writeCount(ring.version(), Integer.MAX_VALUE);
        writeCluster(out, ring.cluster());
        out.writeVarint(ring.epoch());
        out.writeCount(ring.partitions(), Slots.COUNT);
        out.writeCount(ring.replicas(), Ring.MAX_REPLICAS);
        writeLayout(out, ring.members(), partition -> ring.owners(partition), ring.partitions());
        FieldCodec.writeList(out, ring.voters(), MAX_MEMBERS, CellCodec::writeNode);
        long previous = 0;
        for (int partition = 0; partition < ring.partitions(); partition++) {
            // Delta-encode the epochs, because adjacent partitions usually have the same one.
            out.writeVarint(zigzag(ring.ownershipEpoch(partition) - previous));
            previous = ring.ownershipEpoch(partition);
        }
        Transition transition = ring.transition();
        out.writeByte(transition == null ? 0 : 1);
        if (transition != null) {
            writeChange(out, transition.change());
            writeLayout(out, transition.members(), transition.owners()::get, ring.partitions());
            FieldCodec.writeList(out, transition.synced(), MAX_MEMBERS, CellCodec::writeNode);
        }
        CacheSettingsCodec.writeAll(out, ring);
        out.writeCount(ring.fixedSettings().size(), MAX_FIXED_SETTINGS);
        ring.fixedSettings().forEach((key, value) -> {
            out.writeText(key, MAX_SETTING_BYTES);
            out.writeText(value, MAX_SETTING_BYTES);
        });
        FieldCodec.writeList(out, ring.fenced(), MAX_MEMBERS, RingCodec::writeMember);
        out.writeText(ring.users().json(), ClusterUsers.MAX_BYTES);
        if (ring.version() >= ABANDONMENT_SINCE_VERSION) {
            writeAbandonment(out, ring.abandonment());
        }
    }

    private static void writeAbandonment(WireWriter out, @Nullable Abandonment abandonment) {
        out.writeByte(abandonment == null ? 0 : 1);
        if (abandonment != null) {
            CellCodec.writeNode(out, abandonment.subject());
            out.writeVarint(abandonment.epoch());
            FieldCodec.writeList(out, abandonment.dead(), MAX_MEMBERS, CellCodec::writeNode);
        }
    }

    private static @Nullable Abandonment readAbandonment(WireReader in) {
        return in.readBoolean() ? new Abandonment(CellCodec.readNode(in), in.readVarint(), readNodes(in)) : null;
    }

    private static void writeLayout(
            WireWriter out, Collection<Member> members, IntFunction<List<NodeId>> owners, int partitions) {
        out.writeCount(members.size(), MAX_MEMBERS);
        Map<NodeId, Integer> indexes = new HashMap<>();
        for (Member member : members) {
            indexes.put(member.id(), indexes.size());
            writeMember(out, member);
        }
        for (int partition = 0; partition < partitions; partition++) {
            List<NodeId> list = owners.apply(partition);
            out.writeCount(list.size(), members.size());
            for (NodeId owner : list) {
                out.writeCount(Objects.requireNonNull(indexes.get(owner)), members.size() - 1);
            }
        }
    }

    public static void writeMember(WireWriter out, Member member) {
        CellCodec.writeNode(out, member.id());
        out.writeText(member.name(), Member.MAX_TEXT_BYTES);
        out.writeText(member.host(), Member.MAX_TEXT_BYTES);
        out.writeCount(member.port(), WireLimits.MAX_PORT);
        out.writeText(member.region(), Member.MAX_TEXT_BYTES);
        out.writeText(member.zone(), Member.MAX_TEXT_BYTES);
        out.writeCount(member.weight(), Member.MAX_WEIGHT);
    }

    @Wire.Reader
    public static Member readMember(WireReader in) {
        try {
            return new Member(
                    CellCodec.readNode(in),
                    in.readText(Member.MAX_TEXT_BYTES),
                    in.readText(Member.MAX_TEXT_BYTES),
                    in.readCount(WireLimits.MAX_PORT),
                    in.readText(Member.MAX_TEXT_BYTES),
                    in.readText(Member.MAX_TEXT_BYTES),
                    in.readCount(Member.MAX_WEIGHT));
        } catch (IllegalArgumentException e) {
            throw new MalformedException("invalid member: " + e.getMessage());
        }
    }

    @Wire.Reader
    public static Ring readRing(WireReader in) {
        int version = in.readCount(Integer.MAX_VALUE);
        if (!ClusterVersion.KNOWN.contains(version)) {
            throw new MalformedException(ClusterVersion.unsupported("the ring", version, ClusterVersion.KNOWN));
        }
        return readRing(in, version);
    }

    /** Reads the rest of a ring whose version has already been read and checked. */
    public static Ring readRing(WireReader in, int version) {
        ClusterId cluster = readCluster(in);
        Ring ring = CacheSettingsCodec.readAll(
                in, readOwnership(in).withCluster(cluster).withVersion(version));
        Map<String, String> fixedSettings = new HashMap<>();
        for (int left = in.readCount(MAX_FIXED_SETTINGS); left > 0; left--) {
            fixedSettings.put(in.readText(MAX_SETTING_BYTES), in.readText(MAX_SETTING_BYTES));
        }
        return ring.withFixedSettings(fixedSettings)
                .withFenced(readMembers(in))
                .withUsers(new ClusterUsers(in.readText(ClusterUsers.MAX_BYTES)))
                .withAbandonment(version >= ABANDONMENT_SINCE_VERSION ? readAbandonment(in) : null);
    }

    private static List<Member> readMembers(WireReader in) {
        return FieldCodec.readList(in, MAX_MEMBERS, RingCodec::readMember);
    }

    static void writeCluster(WireWriter out, ClusterId cluster) {
        out.writeLong(cluster.high());
        out.writeLong(cluster.low());
    }

    @Wire.Reader
    static ClusterId readCluster(WireReader in) {
        return new ClusterId(in.readLong(), in.readLong());
    }

    /** Reads the part of a ring between its cluster id and its caches. */
    private static Ring readOwnership(WireReader in) {
        long epoch = in.readVarint();
        int partitions = in.readCount(Slots.COUNT);
        int replicas = in.readCount(Ring.MAX_REPLICAS);
        try {
            List<Member> members = readMembers(in);
            List<List<NodeId>> owners = readOwners(in, members, partitions);
            List<NodeId> voters = readNodes(in);
            List<Long> ownershipEpochs = new ArrayList<>();
            long previous = 0;
            for (int partition = 0; partition < partitions; partition++) {
                previous += unzigzag(in.readVarint());
                ownershipEpochs.add(previous);
            }
            Transition transition = in.readBoolean() ? readTransition(in, partitions) : null;
            return new Ring(epoch, partitions, replicas, members, owners, voters, ownershipEpochs, transition);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("invalid ring: " + e.getMessage());
        }
    }

    private static Transition readTransition(WireReader in, int partitions) {
        RingChange change = readChange(in);
        List<Member> members = readMembers(in);
        List<List<NodeId>> owners = readOwners(in, members, partitions);
        return new Transition(change, members, owners, readNodes(in));
    }

    private static List<List<NodeId>> readOwners(WireReader in, List<Member> members, int partitions) {
        Function<WireReader, NodeId> owner =
                from -> members.get(from.readCount(members.size() - 1)).id();
        List<List<NodeId>> owners = new ArrayList<>();
        for (int partition = 0; partition < partitions; partition++) {
            owners.add(FieldCodec.readList(in, members.size(), owner));
        }
        return owners;
    }

    private static List<NodeId> readNodes(WireReader in) {
        return FieldCodec.readList(in, MAX_MEMBERS, CellCodec::readNode);
    }

    public static void writeChange(WireWriter out, RingChange change) {
        if (change instanceof RingChange.Join join) {
            out.writeByte(JOIN);
            writeMember(out, join.member());
        } else if (change instanceof RingChange.Leave leave) {
            writeKindAndSubject(out, LEAVE, leave);
        } else if (change instanceof RingChange.Remove remove) {
            writeKindAndSubject(out, REMOVE, remove);
        } else if (change instanceof RingChange.Replace replace) {
            out.writeByte(REPLACE);
            CellCodec.writeNode(out, replace.dead());
            writeMember(out, replace.replacement());
        } else if (change instanceof RingChange.Move move) {
            writeKindAndSubject(out, MOVE, move);
            out.writeText(move.zone(), Member.MAX_TEXT_BYTES);
            out.writeCount(move.weight(), Member.MAX_WEIGHT);
        } else if (change instanceof RingChange.Relocate relocate) {
            writeKindAndSubject(out, RELOCATE, relocate);
            out.writeText(relocate.host(), Member.MAX_TEXT_BYTES);
            out.writeCount(relocate.port(), WireLimits.MAX_PORT);
        } else if (change instanceof RingChange.Abort abort) {
            writeKindAndSubject(out, ABORT, abort);
        } else if (change instanceof RingChange.TestOnly) {
            writeKindAndSubject(out, TEST_ONLY, change);
        } else if (change instanceof RingChange.SetReplicas set) {
            out.writeByte(SET_REPLICAS);
            out.writeText(Objects.requireNonNullElse(set.cache(), ""), CacheSettings.MAX_NAME_LENGTH);
            out.writeCount(set.replicas(), Ring.MAX_REPLICAS);
        } else {
            throw new IllegalStateException("unknown ring change type: " + change);
        }
    }

    private static void writeKindAndSubject(WireWriter out, int kind, RingChange change) {
        out.writeByte(kind);
        CellCodec.writeNode(out, change.subject());
    }

    @Wire.Reader
    public static RingChange readChange(WireReader in) {
        int kind = in.readByte();
        try {
            return switch (kind) {
                case JOIN -> new RingChange.Join(readMember(in));
                case LEAVE -> new RingChange.Leave(CellCodec.readNode(in));
                case REMOVE -> new RingChange.Remove(CellCodec.readNode(in));
                case REPLACE -> new RingChange.Replace(CellCodec.readNode(in), readMember(in));
                case MOVE ->
                    new RingChange.Move(
                            CellCodec.readNode(in),
                            in.readText(Member.MAX_TEXT_BYTES),
                            in.readCount(Member.MAX_WEIGHT));
                case RELOCATE ->
                    new RingChange.Relocate(
                            CellCodec.readNode(in),
                            in.readText(Member.MAX_TEXT_BYTES),
                            in.readCount(WireLimits.MAX_PORT));
                case ABORT -> new RingChange.Abort(CellCodec.readNode(in));
                case TEST_ONLY -> new RingChange.TestOnly(CellCodec.readNode(in));
                case SET_REPLICAS -> {
                    String cache = in.readText(CacheSettings.MAX_NAME_LENGTH);
                    yield new RingChange.SetReplicas(cache.isEmpty() ? null : cache, in.readCount(Ring.MAX_REPLICAS));
                }
                default -> throw new MalformedException("unknown kind of change: " + kind);
            };
        } catch (IllegalArgumentException e) {
            throw new MalformedException("invalid ring change: " + e.getMessage());
        }
    }

    private static long zigzag(long value) {
        return (value << 1) ^ (value >> 63);
    }

    private static long unzigzag(long value) {
        return (value >>> 1) ^ -(value & 1);
    }
}
