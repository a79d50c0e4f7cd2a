package io.murmur.cluster.wire;

import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TrackingMessage.AsOf;
import io.murmur.cluster.message.TrackingMessage.Change;
import io.murmur.cluster.message.TrackingMessage.Changes;
import io.murmur.cluster.message.TrackingMessage.KeyVersion;
import io.murmur.cluster.message.TrackingMessage.Purpose;
import io.murmur.cluster.message.TrackingMessage.SlotRange;
import io.murmur.cluster.message.TrackingMessage.StoredCell;
import io.murmur.cluster.message.TrackingMessage.Track;
import io.murmur.cluster.message.TrackingMessage.Watch;
import io.murmur.model.Slots;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;

/** Encodes and decodes {@link TrackingMessage}s. */
final class TrackingCodec {

    private static final int TRACK = 91;
    private static final int CHANGES = 92;
    private static final int WATCH = 93;
    private static final int KEY_VERSION = 94;

    /** A shard index must fit in the low byte of a message id. */
    private static final int MAX_SHARDS = 256;

    private static final int MAX_NODES = 1 << 16;

    /** Indexed by wire code. */
    private static final List<Purpose> PURPOSES =
            List.of(Purpose.CLIENT_TRACKING, Purpose.CHANGE_FEED, Purpose.NEAR_CACHE);

    private TrackingCodec() {}

    static boolean isType(int type) {
        return type >= TRACK && type <= KEY_VERSION;
    }

    static void write(WireWriter out, TrackingMessage message) {
        if (message instanceof Track subscription) {
            out.writeByte(TRACK);
            out.writeLong(subscription.id());
            out.writeCount(subscription.caches().size(), TrackingMessage.MAX_CACHES);
            subscription.caches().forEach(cache -> CellCodec.writeCache(out, cache));
            out.writeCount(PURPOSES.indexOf(subscription.purpose()), PURPOSES.size() - 1);
            out.writeVarint(subscription.sequence());
            out.writeCount(subscription.silent().size(), MAX_NODES);
            subscription.silent().forEach(node -> CellCodec.writeNode(out, node));
        } else if (message instanceof Changes changes) {
            out.writeByte(CHANGES);
            out.writeLong(changes.id());
            out.writeLong(changes.stream());
            out.writeCount(changes.shard(), MAX_SHARDS);
            out.writeCount(changes.shards(), MAX_SHARDS);
            out.writeVarint(changes.number());
            out.writeCount(changes.changes().size(), TrackingMessage.MAX_CHANGES);
            if (changes.changes() instanceof PackedChanges packed) {
                packed.writeTo(out);
            } else {
                changes.changes().forEach(change -> write(out, change));
            }
            out.writeCount(changes.expired().size(), TrackingMessage.MAX_CHANGES);
            changes.expired().forEach(key -> CellCodec.writeKey(out, key));
            write(out, changes.asOf());
        } else if (message instanceof Watch watch) {
            out.writeByte(WATCH);
            CellCodec.writeKey(out, watch.key());
        } else if (message instanceof KeyVersion report) {
            out.writeByte(KEY_VERSION);
            CellCodec.writeKey(out, report.key());
            CellCodec.writeVersion(out, report.version());
        }
    }

    static void write(WireWriter out, Change change) {
        CellCodec.writeKey(out, change.key());
        CellCodec.writeVersion(out, change.version());
        StoredCell stored = change.stored();
        FieldCodec.writeBoolean(out, stored != null);
        if (stored != null) {
            out.writeInt(stored.checksum());
            CellCodec.writeCell(out, stored.cell());
        }
    }

    private static void write(WireWriter out, AsOf asOf) {
        out.writeVarint(asOf.sequence());
        out.writeVarint(asOf.epoch());
        out.writeCount(asOf.staleSlots().size(), TrackingMessage.MAX_CHANGES);
        for (SlotRange slots : asOf.staleSlots()) {
            out.writeCount(slots.first(), Slots.COUNT - 1);
            out.writeCount(slots.last(), Slots.COUNT - 1);
        }
    }

    static TrackingMessage read(int type, WireReader in) {
        if (type == WATCH) {
            return new Watch(CellCodec.readKey(in));
        }
        if (type == KEY_VERSION) {
            return new KeyVersion(CellCodec.readKey(in), CellCodec.readVersion(in));
        }
        long id = in.readLong();
        if (type == TRACK) {
            int count = in.readCount(Math.min(TrackingMessage.MAX_CACHES, in.remaining()));
            List<String> caches = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                caches.add(CellCodec.readCache(in));
            }
            return new Track(
                    id,
                    List.copyOf(caches),
                    PURPOSES.get(in.readCount(PURPOSES.size() - 1)),
                    in.readVarint(),
                    FieldCodec.readList(in, MAX_NODES, CellCodec::readNode));
        }
        return new Changes(
                id,
                in.readLong(),
                in.readCount(MAX_SHARDS),
                in.readCount(MAX_SHARDS),
                in.readVarint(),
                FieldCodec.readList(in, TrackingMessage.MAX_CHANGES, TrackingCodec::readChange),
                FieldCodec.readList(in, TrackingMessage.MAX_CHANGES, CellCodec::readKey),
                new AsOf(
                        in.readVarint(),
                        in.readVarint(),
                        FieldCodec.readList(in, TrackingMessage.MAX_CHANGES, TrackingCodec::readSlots)));
    }

    static Change readChange(WireReader in) {
        return new Change(
                CellCodec.readKey(in),
                CellCodec.readVersion(in),
                in.readBoolean() ? new StoredCell(in.readInt(), CellCodec.readOptionalCell(in)) : null);
    }

    private static SlotRange readSlots(WireReader in) {
        return new SlotRange(in.readCount(Slots.COUNT - 1), in.readCount(Slots.COUNT - 1));
    }
}
