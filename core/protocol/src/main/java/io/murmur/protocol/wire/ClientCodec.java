package io.murmur.protocol.wire;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.ManageCache.Action;
import io.murmur.protocol.ClientRequest.TransferStep;
import io.murmur.protocol.IdempotencyKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Encodes and decodes client requests and their replies. */
final class ClientCodec {

    private static final int GET = 10;
    private static final int PUT = 11;
    private static final int DELETE = 12;
    private static final int GET_ALL = 13;
    private static final int PUT_ALL = 14;
    private static final int GET_RING = 15;
    private static final int CHANGE = 16;
    private static final int CLEAR = 17;
    private static final int MANAGE_CACHE = 18;
    private static final int GET_KEYS = 19;
    private static final int ONE = 20;
    private static final int MANY = 21;
    private static final int RING_REPLY = 22;
    private static final int GET_CHANGES = 23;
    private static final int CACHES = 24;
    private static final int DELETE_ALL = 25;
    private static final int GET_INVALIDATIONS = 28;
    private static final int ACQUIRE_TAG = 27;
    private static final int LOCAL_CHANGE = 26;
    private static final int VIEW = 8;
    private static final int TRANSFER = 7;
    private static final int BULK_PUT = 9;
    private static final int COMMIT = 103;
    private static final int PREVIEW = 104;

    /** Maximum number of caches in one reply, well above the number that a cluster can have. */
    private static final int MAX_LISTED = 1 << 16;

    /** The list index is the wire code, so only append entries. */
    private static final List<Action> ACTIONS = List.of(Action.CREATE, Action.SET, Action.DROP, Action.LIST);

    private static final List<TransferStep> STEPS = List.of(TransferStep.values());

    private ClientCodec() {}

    private static Action readAction(WireReader in) {
        int code = in.readByte();
        if (code < 0 || code >= ACTIONS.size()) {
            throw new MalformedException("unknown action on a cache: " + code);
        }
        return ACTIONS.get(code);
    }

    static boolean isRequest(int type) {
        return (type >= GET && type <= GET_KEYS)
                || type == GET_CHANGES
                || type == GET_INVALIDATIONS
                || TopicCodec.isRequest(type)
                || type == DELETE_ALL
                || type == ACQUIRE_TAG
                || type == LOCAL_CHANGE
                || type == VIEW
                || type == COMMIT
                || type == PREVIEW
                || type == TRANSFER
                || type == BULK_PUT;
    }

    /** Returns whether a type is that of a {@link ClientRequest.OneKey}. */
    static boolean isOneKeyRequest(int type) {
        return (type >= GET && type <= DELETE) || type == CHANGE || type == LOCAL_CHANGE || type == VIEW;
    }

    static boolean isReply(int type) {
        return (type >= ONE && type <= RING_REPLY) || type == CACHES;
    }

    static void write(WireWriter out, ClientRequest request, HeaderCodec header) {
        if (request instanceof ClientRequest.Get m) {
            header.writeRequest(out, GET, m);
            CellCodec.writeKey(out, m.key());
            FieldCodec.writeLevel(out, m.level());
            FieldCodec.writeBoolean(out, m.traced());
        } else if (request instanceof ClientRequest.Put m) {
            header.writeRequest(out, PUT, m);
            CellCodec.writeKey(out, m.key());
            CellCodec.writeValue(out, m.value());
            out.writeVarint(m.timeToLiveMillis());
            FieldCodec.writeLevel(out, m.level());
            FieldCodec.writeBoolean(out, m.sloppy());
            FieldCodec.writeBoolean(out, m.traced());
            header.writeOrigin(out, m.origin(), null);
            TagCodec.write(out, m.tags());
        } else if (request instanceof ClientRequest.Delete m) {
            header.writeRequest(out, DELETE, m);
            CellCodec.writeKey(out, m.key());
            FieldCodec.writeLevel(out, m.level());
            FieldCodec.writeBoolean(out, m.sloppy());
            FieldCodec.writeBoolean(out, m.traced());
            header.writeOrigin(out, m.origin(), null);
        } else if (request instanceof ClientRequest.GetAll m) {
            header.writeRequest(out, GET_ALL, m);
            out.writeCount(m.keys().size(), ClientRequest.MAX_BATCH);
            for (Key key : m.keys()) {
                CellCodec.writeKey(out, key);
            }
            FieldCodec.writeLevel(out, m.level());
            FieldCodec.writeBoolean(out, m.countsAsAccess());
        } else if (request instanceof ClientRequest.PutAll m) {
            header.writeRequest(out, PUT_ALL, m);
            out.writeCount(m.entries().size(), ClientRequest.MAX_BATCH);
            for (ClientRequest.PutEntry entry : m.entries()) {
                CellCodec.writeKey(out, entry.key());
                CellCodec.writeValue(out, entry.value());
            }
            out.writeVarint(m.timeToLiveMillis());
            FieldCodec.writeLevel(out, m.level());
            FieldCodec.writeBoolean(out, m.sloppy());
            header.writeOrigin(out, m.origin(), null);
            TagCodec.write(out, m.tags());
        } else if (request instanceof ClientRequest.BulkPut m) {
            header.writeRequest(out, BULK_PUT, m);
            out.writeCount(m.entries().size(), ClientRequest.MAX_BATCH);
            for (ClientRequest.BulkEntry entry : m.entries()) {
                CellCodec.writeKey(out, entry.key());
                CellCodec.writeValue(out, entry.value());
                out.writeLong(entry.expiresAtMillis());
            }
            FieldCodec.writeLevel(out, m.level());
            header.writeOrigin(out, m.origin(), null);
        } else if (request instanceof ClientRequest.DeleteAll m) {
            header.writeRequest(out, DELETE_ALL, m);
            out.writeCount(m.keys().size(), ClientRequest.MAX_BATCH);
            m.keys().forEach(key -> CellCodec.writeKey(out, key));
            FieldCodec.writeLevel(out, m.level());
            FieldCodec.writeBoolean(out, m.sloppy());
            header.writeOrigin(out, m.origin(), null);
        } else if (request instanceof ClientRequest.GetRing m) {
            header.writeRequest(out, GET_RING, m);
        } else if (request instanceof ClientRequest.AcquireTag m) {
            header.writeRequest(out, ACQUIRE_TAG, m);
            CellCodec.writeCache(out, m.cache());
            TagCodec.writeTag(out, m.tag());
            out.writeVarint(m.timeToLiveMillis());
            FieldCodec.writeLevel(out, m.level());
        } else if (request instanceof ClientRequest.Clear m) {
            header.writeRequest(out, CLEAR, m);
            CellCodec.writeCache(out, m.cache());
            header.writeOrigin(out, m.origin(), null);
            FieldCodec.writeLevel(out, m.level());
            if (m.origin() != null && m.origin().hasClientId()) {
                FieldCodec.writePartitions(out, m.partitions());
            }
        } else if (request instanceof ClientRequest.ManageCache m) {
            header.writeRequest(out, MANAGE_CACHE, m);
            out.writeByte(ACTIONS.indexOf(m.action()));
            CellCodec.writeCache(out, m.cache());
            out.writeCount(m.settings().size(), ClientRequest.MAX_SETTINGS);
            m.settings().forEach(setting -> out.writeText(setting, FieldCodec.MAX_NAME_BYTES));
        } else if (request instanceof ClientRequest.GetKeys m) {
            header.writeRequest(out, GET_KEYS, m);
            CellCodec.writeCache(out, m.cache());
            out.writeCount(m.slot(), Slots.COUNT);
            CellCodec.writeOptionalKey(out, m.after());
            out.writeCount(m.limit(), ClientRequest.MAX_LISTED_KEYS);
            FieldCodec.writeLevel(out, m.level());
            out.writeVarint(m.changedSinceMillis());
            FieldCodec.writeBoolean(out, m.prefix() != null);
            if (m.prefix() != null) {
                out.writeBytes(m.prefix(), Limits.KEY_CEILING_BYTES);
            }
        } else if (request instanceof ClientRequest.GetInvalidations m) {
            header.writeRequest(out, GET_INVALIDATIONS, m);
            CellCodec.writeCache(out, m.cache());
            out.writeLong(m.log());
            out.writeVarint(m.position());
            out.writeCount(m.waitMillis(), ClientRequest.GetInvalidations.MAX_WAIT_MILLIS);
        } else if (request instanceof ClientRequest.PubSub m) {
            TopicCodec.write(out, m, header);
        } else if (request instanceof ClientRequest.GetChanges m) {
            header.writeRequest(out, GET_CHANGES, m);
            CellCodec.writeCache(out, m.cache());
            out.writeLong(m.journal());
            out.writeVarint(m.number());
            out.writeCount(m.limit(), ClientRequest.MAX_BATCH);
            out.writeInt(m.shares());
            FieldCodec.writeBoolean(out, m.failsIfEvictable());
        } else if (request instanceof ClientRequest.View m) {
            header.writeRequest(out, VIEW, m);
            CellCodec.writeKey(out, m.key());
            ViewCodec.write(out, m.operation());
            out.writeVarint(m.timeToLiveMillis());
            FieldCodec.writeLevel(out, m.level());
            header.writeOrigin(out, m.origin(), null);
        } else if (request instanceof ClientRequest.Commit m) {
            header.writeRequest(out, COMMIT, m);
            CommitCodec.write(out, m, header);
        } else if (request instanceof ClientRequest.Preview m) {
            header.writeRequest(out, PREVIEW, m);
            CommitCodec.write(out, m);
        } else if (request instanceof ClientRequest.Transfer m) {
            header.writeRequest(out, TRANSFER, m);
            CellCodec.writeKey(out, m.key());
            out.writeCount(STEPS.indexOf(m.step()), STEPS.size() - 1);
            out.writeBytes(m.body(), ClientRequest.Transfer.MAX_BODY_BYTES);
            FieldCodec.writeBoolean(out, m.isLocal());
        } else if (request instanceof ClientRequest.AtomicUpdate m) {
            header.writeRequest(out, m.level().equals(Consistency.SERIAL) ? CHANGE : LOCAL_CHANGE, m);
            CellCodec.writeKey(out, m.key());
            OperationCodec.write(out, m.operation());
            FieldCodec.writeBoolean(out, m.traced());
            header.writeOrigin(out, m.origin(), null);
            TagCodec.write(out, m.tags());
        } else {
            throw new IllegalStateException("unknown client request type: " + request);
        }
    }

    static void write(WireWriter out, ClientReply reply) {
        if (reply instanceof ClientReply.One m) {
            HeaderCodec.writeReply(out, ONE, m);
            writeResult(out, m.result());
            TraceCodec.write(out, m.trace());
        } else if (reply instanceof ClientReply.Many m) {
            HeaderCodec.writeReply(out, MANY, m);
            out.writeCount(m.results().size(), ClientRequest.MAX_BATCH);
            for (ClientReply.Result result : m.results()) {
                writeResult(out, result);
            }
        } else if (reply instanceof ClientReply.RingReply m) {
            HeaderCodec.writeReply(out, RING_REPLY, m);
            RingCodec.writeRing(out, m.ring());
            out.writeVarint(m.wallMillis());
            out.writeVarint(m.leadMillis());
        } else if (reply instanceof ClientReply.CachesReply m) {
            HeaderCodec.writeReply(out, CACHES, m);
            out.writeCount(m.caches().size(), MAX_LISTED);
            m.caches().forEach(cache -> CacheSettingsCodec.write(out, cache));
        } else {
            throw new IllegalStateException("unknown client reply type: " + reply);
        }
    }

    static ClientRequest readRequest(int type, long id, long epoch, long deadline, WireReader in, HeaderCodec header) {
        return switch (type) {
            case GET ->
                new ClientRequest.Get(
                        id, epoch, deadline, CellCodec.readKey(in), FieldCodec.readLevel(in), in.readBoolean());
            case PUT ->
                new ClientRequest.Put(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        CellCodec.readValue(in),
                        in.readVarint(),
                        FieldCodec.readLevel(in),
                        in.readBoolean(),
                        in.readBoolean(),
                        header.readOrigin(in, null),
                        TagCodec.read(in));
            case DELETE ->
                new ClientRequest.Delete(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        FieldCodec.readLevel(in),
                        in.readBoolean(),
                        in.readBoolean(),
                        header.readOrigin(in, null));
            case GET_ALL -> {
                int count = in.readCount(ClientRequest.MAX_BATCH);
                List<Key> keys = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    keys.add(CellCodec.readKey(in));
                }
                yield new ClientRequest.GetAll(
                        id, epoch, deadline, List.copyOf(keys), FieldCodec.readLevel(in), in.readBoolean());
            }
            case PUT_ALL -> {
                int count = in.readCount(ClientRequest.MAX_BATCH);
                List<ClientRequest.PutEntry> entries = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    entries.add(new ClientRequest.PutEntry(CellCodec.readKey(in), CellCodec.readValue(in)));
                }
                yield new ClientRequest.PutAll(
                        id,
                        epoch,
                        deadline,
                        List.copyOf(entries),
                        in.readVarint(),
                        FieldCodec.readLevel(in),
                        in.readBoolean(),
                        header.readOrigin(in, null),
                        TagCodec.read(in));
            }
            case BULK_PUT ->
                new ClientRequest.BulkPut(
                        id,
                        epoch,
                        deadline,
                        FieldCodec.readList(in, ClientRequest.MAX_BATCH, ClientCodec::readBulkEntry),
                        FieldCodec.readLevel(in),
                        header.readOrigin(in, null));
            case DELETE_ALL ->
                new ClientRequest.DeleteAll(
                        id,
                        epoch,
                        deadline,
                        FieldCodec.readList(in, ClientRequest.MAX_BATCH, CellCodec::readKey),
                        FieldCodec.readLevel(in),
                        in.readBoolean(),
                        header.readOrigin(in, null));
            case GET_RING -> new ClientRequest.GetRing(id, epoch, deadline);
            case ACQUIRE_TAG ->
                new ClientRequest.AcquireTag(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readCache(in),
                        TagCodec.readTag(in),
                        in.readVarint(),
                        FieldCodec.readLevel(in));
            case CLEAR -> {
                String cache = CellCodec.readCache(in);
                IdempotencyKey origin = header.readOrigin(in, null);
                ClientRequest.Clear clear =
                        new ClientRequest.Clear(id, epoch, deadline, cache, origin, FieldCodec.readLevel(in));
                yield origin != null && origin.hasClientId() ? clear.subset(FieldCodec.readPartitions(in)) : clear;
            }
            case MANAGE_CACHE ->
                new ClientRequest.ManageCache(
                        id,
                        epoch,
                        deadline,
                        readAction(in),
                        CellCodec.readCache(in),
                        FieldCodec.readList(
                                in, ClientRequest.MAX_SETTINGS, reader -> reader.readText(FieldCodec.MAX_NAME_BYTES)));
            case GET_KEYS ->
                new ClientRequest.GetKeys(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readCache(in),
                        in.readCount(Slots.COUNT),
                        CellCodec.readOptionalKey(in),
                        in.readCount(ClientRequest.MAX_LISTED_KEYS),
                        FieldCodec.readLevel(in),
                        in.readVarint(),
                        in.readBoolean() ? in.readBytes(Limits.KEY_CEILING_BYTES) : null);
            case GET_INVALIDATIONS ->
                new ClientRequest.GetInvalidations(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readCache(in),
                        in.readLong(),
                        in.readVarint(),
                        in.readCount(ClientRequest.GetInvalidations.MAX_WAIT_MILLIS));
            case GET_CHANGES ->
                new ClientRequest.GetChanges(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readCache(in),
                        in.readLong(),
                        in.readVarint(),
                        in.readCount(ClientRequest.MAX_BATCH),
                        in.readInt(),
                        in.readBoolean());
            case VIEW ->
                new ClientRequest.View(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        ViewCodec.readOperation(in),
                        in.readVarint(),
                        FieldCodec.readLevel(in),
                        header.readOrigin(in, null));
            case COMMIT -> CommitCodec.readCommit(id, epoch, deadline, in, header);
            case PREVIEW -> CommitCodec.readPreview(id, epoch, deadline, in);
            case TRANSFER ->
                new ClientRequest.Transfer(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        STEPS.get(in.readCount(STEPS.size() - 1)),
                        in.readBytes(ClientRequest.Transfer.MAX_BODY_BYTES),
                        in.readBoolean());
            case CHANGE, LOCAL_CHANGE ->
                new ClientRequest.AtomicUpdate(
                        id,
                        epoch,
                        deadline,
                        CellCodec.readKey(in),
                        OperationCodec.read(in),
                        in.readBoolean(),
                        header.readOrigin(in, null),
                        TagCodec.read(in),
                        type == CHANGE ? Consistency.SERIAL : Consistency.LOCAL_SERIAL);
            default -> TopicCodec.readRequest(type, id, epoch, deadline, in);
        };
    }

    private static ClientRequest.BulkEntry readBulkEntry(WireReader in) {
        return new ClientRequest.BulkEntry(CellCodec.readKey(in), CellCodec.readValue(in), in.readLong());
    }

    static ClientReply readReply(int type, long id, long epoch, WireReader in) {
        return switch (type) {
            case ONE -> new ClientReply.One(id, epoch, readResult(in), TraceCodec.read(in));
            case MANY -> {
                int count = in.readCount(ClientRequest.MAX_BATCH);
                List<ClientReply.Result> results = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    results.add(readResult(in));
                }
                yield new ClientReply.Many(id, epoch, List.copyOf(results));
            }
            case RING_REPLY ->
                new ClientReply.RingReply(id, epoch, RingCodec.readRing(in), in.readVarint(), in.readVarint());
            case CACHES ->
                new ClientReply.CachesReply(id, epoch, FieldCodec.readList(in, MAX_LISTED, CacheSettingsCodec::read));
            default -> throw new MalformedException("unknown reply type: " + type);
        };
    }

    private static final int VALUE = 0;
    private static final int WRITTEN = 1;
    private static final int FAILED = 2;
    private static final int CHANGED = 3;
    private static final int KEYS = 4;
    private static final int CHANGED_KEYS = 5;
    private static final int INVALIDATIONS = 8;
    private static final int ELEMENTS = 9;
    private static final int COMMITTED = 10;
    private static final int CONFLICT = 11;

    static void writeResult(WireWriter out, ClientReply.Result result) {
        if (result instanceof ClientReply.Value value) {
            out.writeByte(VALUE);
            writeValue(out, value);
        } else if (result instanceof ClientReply.Written written) {
            out.writeByte(WRITTEN);
            CellCodec.writeVersion(out, written.version());
            out.writeCount(written.acknowledged(), FieldCodec.MAX_OWNERS);
            out.writeCount(written.required(), FieldCodec.MAX_OWNERS);
            out.writeCount(written.hintedAcks(), FieldCodec.MAX_OWNERS);
        } else if (result instanceof ClientReply.Changed changed) {
            out.writeByte(CHANGED);
            OperationCodec.write(out, changed);
        } else if (result instanceof ClientReply.Elements elements) {
            out.writeByte(ELEMENTS);
            ViewCodec.write(out, elements);
        } else if (result instanceof ClientReply.Committed committed) {
            out.writeByte(COMMITTED);
            out.writeCount(committed.effects().size(), ClientRequest.Commit.MAX_STEPS);
            committed.effects().forEach(effect -> ViewCodec.write(out, effect));
        } else if (result instanceof ClientReply.Conflict conflict) {
            out.writeByte(CONFLICT);
            out.writeCount(conflict.step(), ClientRequest.Commit.MAX_STEPS);
        } else if (result instanceof ClientReply.Keys keys) {
            out.writeByte(KEYS);
            out.writeCount(keys.live().size(), ClientRequest.MAX_LISTED_KEYS);
            keys.live().forEach(key -> CellCodec.writeKey(out, key));
            out.writeCount(keys.nextSlot() + 1, Slots.COUNT);
            CellCodec.writeOptionalKey(out, keys.after());
        } else if (result instanceof ClientReply.Invalidations invalidations) {
            out.writeByte(INVALIDATIONS);
            writeInvalidations(out, invalidations);
        } else if (result instanceof ClientReply.PubSubResult pubSub) {
            TopicCodec.write(out, pubSub);
        } else if (result instanceof ClientReply.ChangedKeys changed) {
            out.writeByte(CHANGED_KEYS);
            out.writeLong(changed.journal());
            out.writeVarint(changed.number());
            out.writeVarint(changed.watermarkMillis());
            FieldCodec.writeBoolean(out, changed.isContiguous());
            out.writeCount(changed.keys().size(), ClientRequest.MAX_BATCH);
            changed.keys().forEach(key -> CellCodec.writeKey(out, key));
            for (Optional<ClientReply.Value> value : changed.values()) {
                FieldCodec.writeBoolean(out, value.isPresent());
                value.ifPresent(present -> writeValue(out, present));
            }
        } else if (result instanceof ClientReply.Failed failed) {
            out.writeByte(FAILED);
            FailureCodec.write(out, failed.failure());
        } else {
            throw new IllegalStateException("unknown client result type: " + result);
        }
    }

    private static void writeValue(WireWriter out, ClientReply.Value value) {
        CellCodec.writeCell(out, value.cell());
        if (value.cell() == null) {
            FieldCodec.writeOptionalVersion(out, value.seen());
        }
        out.writeCount(value.responses(), FieldCodec.MAX_OWNERS);
        if (value.cell() != null) {
            TagCodec.write(out, value.tags());
        }
    }

    private static void writeInvalidations(WireWriter out, ClientReply.Invalidations result) {
        out.writeLong(result.log());
        out.writeVarint(result.position());
        FieldCodec.writeBoolean(out, result.isContiguous());
        out.writeVarint(result.nextPoll());
        out.writeVarint(result.confirmedPoll());
        out.writeVarint(result.wallMillis());
        out.writeCount(result.versions().size(), ClientRequest.MAX_BATCH);
        result.versions().forEach((key, version) -> {
            CellCodec.writeKey(out, key);
            CellCodec.writeVersion(out, version);
        });
    }

    private static Map<Key, Version> readVersions(WireReader in) {
        Map<Key, Version> versions = new LinkedHashMap<>();
        for (int left = in.readCount(ClientRequest.MAX_BATCH); left > 0; left--) {
            versions.put(CellCodec.readKey(in), CellCodec.readVersion(in));
        }
        return versions;
    }

    private static ClientReply.ChangedKeys readChangedKeys(WireReader in) {
        long journal = in.readLong();
        long number = in.readVarint();
        long watermarkMillis = in.readVarint();
        boolean isContiguous = in.readBoolean();
        List<Key> keys = FieldCodec.readList(in, ClientRequest.MAX_BATCH, CellCodec::readKey);
        List<Optional<ClientReply.Value>> values = new ArrayList<>(keys.size());
        while (values.size() < keys.size()) {
            values.add(in.readBoolean() ? Optional.of(readValue(in)) : Optional.empty());
        }
        return new ClientReply.ChangedKeys(journal, number, watermarkMillis, isContiguous, keys, values);
    }

    private static ClientReply.Value readValue(WireReader in) {
        Cell cell = CellCodec.readOptionalCell(in);
        if (cell instanceof Cell.Tombstone) {
            throw new MalformedException("read result contains a tombstone instead of a value");
        }
        return cell instanceof Cell.Live live
                ? new ClientReply.Value(live, live.version(), in.readCount(FieldCodec.MAX_OWNERS), TagCodec.read(in))
                : new ClientReply.Value(null, FieldCodec.readOptionalVersion(in), in.readCount(FieldCodec.MAX_OWNERS));
    }

    static ClientReply.Result readResult(WireReader in) {
        int kind = in.readByte();
        return switch (kind) {
            case VALUE -> readValue(in);
            case WRITTEN ->
                new ClientReply.Written(
                        CellCodec.readVersion(in),
                        in.readCount(FieldCodec.MAX_OWNERS),
                        in.readCount(FieldCodec.MAX_OWNERS),
                        in.readCount(FieldCodec.MAX_OWNERS));
            case FAILED -> new ClientReply.Failed(FailureCodec.read(in));
            case CHANGED -> OperationCodec.readChanged(in);
            case ELEMENTS -> ViewCodec.readElements(in);
            case COMMITTED ->
                new ClientReply.Committed(
                        FieldCodec.readList(in, ClientRequest.Commit.MAX_STEPS, ViewCodec::readEffect));
            case CONFLICT -> new ClientReply.Conflict(in.readCount(ClientRequest.Commit.MAX_STEPS));
            case KEYS ->
                new ClientReply.Keys(
                        FieldCodec.readList(in, ClientRequest.MAX_LISTED_KEYS, CellCodec::readKey),
                        in.readCount(Slots.COUNT) - 1,
                        CellCodec.readOptionalKey(in));
            case TopicCodec.PUBLISHED, TopicCodec.DELIVERIES -> TopicCodec.readResult(kind, in);
            case CHANGED_KEYS -> readChangedKeys(in);
            case INVALIDATIONS ->
                new ClientReply.Invalidations(
                        in.readLong(),
                        in.readVarint(),
                        in.readBoolean(),
                        in.readVarint(),
                        in.readVarint(),
                        in.readVarint(),
                        readVersions(in));
            default -> throw new MalformedException("unknown kind of result: " + kind);
        };
    }
}
