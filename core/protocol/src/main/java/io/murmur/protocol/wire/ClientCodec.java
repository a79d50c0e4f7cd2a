package io.murmur.protocol.wire;

import static io.murmur.protocol.schema.WireLimits.MAX_MEMBERS;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.schema.Wire;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Encodes and decodes the parts of client messages that do not follow the rules of {@link Wire}. */
final class ClientCodec {
    private static final List<ChannelFilter.Kind> KINDS = List.of(ChannelFilter.Kind.values());

    private ClientCodec() {}

    static void writeValue(WireWriter out, ClientReply.Value value) {
        Cell.Live cell = value.cell();
        CellCodec.writeCell(
                out,
                cell != null && cell.value().isCompressed()
                        ? cell.withValue(cell.value().withBytes(cell.bytes()))
                        : cell);
        if (cell == null) {
            FieldCodec.writeOptionalVersion(out, value.seen());
        }
        out.writeCount(value.responses(), MAX_MEMBERS);
        if (cell != null) {
            TagCodec.write(out, value.tags());
        }
    }

    @Wire.Reader
    static ClientReply.Value readValue(WireReader in) {
        Cell cell = CellCodec.readOptionalCell(in);
        MalformedException.check(
                !(cell instanceof Cell.Tombstone), "read result contains a tombstone instead of a value");
        return cell instanceof Cell.Live live
                ? new ClientReply.Value(live, live.version(), in.readCount(MAX_MEMBERS), TagCodec.read(in))
                : new ClientReply.Value(null, FieldCodec.readOptionalVersion(in), in.readCount(MAX_MEMBERS));
    }

    static void writeValues(WireWriter out, List<Optional<ClientReply.Value>> values) {
        for (Optional<ClientReply.Value> value : values) {
            FieldCodec.writeBoolean(out, value.isPresent());
            value.ifPresent(present -> writeValue(out, present));
        }
    }

    @Wire.Reader("value of each key")
    static List<Optional<ClientReply.Value>> readValues(WireReader in, List<Key> keys) {
        List<Optional<ClientReply.Value>> values = new ArrayList<>(keys.size());
        while (values.size() < keys.size()) {
            values.add(in.readBoolean() ? Optional.of(readValue(in)) : Optional.empty());
        }
        return values;
    }

    static void writeVersions(WireWriter out, Map<Key, Version> versions) {
        out.writeCount(versions.size(), ClientRequest.MAX_BATCH);
        versions.forEach((key, version) -> {
            CellCodec.writeKey(out, key);
            CellCodec.writeVersion(out, version);
        });
    }

    @Wire.Reader
    static Map<Key, Version> readVersions(WireReader in) {
        Map<Key, Version> versions = new LinkedHashMap<>();
        for (int left = in.readCount(ClientRequest.MAX_BATCH); left > 0; left--) {
            versions.put(CellCodec.readKey(in), CellCodec.readVersion(in));
        }
        return versions;
    }

    static void writeNextSlot(WireWriter out, int slot) {
        out.writeCount(slot + 1, Slots.COUNT);
    }

    @Wire.Reader("next slot")
    static int readNextSlot(WireReader in) {
        return in.readCount(Slots.COUNT) - 1;
    }

    /** Infers the cause, which is not sent. */
    @Wire.Reader
    static Failure.Timeout readTimeout(int acknowledged, int required, Failure.Effect effect) {
        return new Failure.Timeout(acknowledged, required, effect);
    }

    static void writeParameters(WireWriter out, List<Long> parameters) {
        parameters.forEach(out::writeVarint);
    }

    @Wire.Reader("parameters")
    static List<Long> readParameters(WireReader in, ViewOperation.Opcode type) {
        Long[] parameters = new Long[type.parameterCount()];
        Arrays.setAll(parameters, ignored -> in.readVarint());
        return List.of(parameters);
    }

    static void writeFilter(WireWriter out, ChannelFilter filter) {
        out.writeVarint(KINDS.indexOf(filter.kind()));
        out.writeVarint(filter.id());
        out.writeBytes(filter.name(), filter.kind().maxNameBytes());
        out.writeText(filter.cache(), CacheSettings.MAX_NAME_LENGTH);
        FieldCodec.writeBoolean(out, filter.isResumed());
    }

    @Wire.Reader
    static ChannelFilter readFilter(WireReader in) {
        ChannelFilter.Kind kind = KINDS.get(in.readCount(KINDS.size() - 1));
        return new ChannelFilter(
                in.readVarint(),
                kind,
                in.readBytes(kind.maxNameBytes()),
                in.readText(CacheSettings.MAX_NAME_LENGTH),
                in.readBoolean());
    }
}
