package io.murmur.cli.backup;

import io.murmur.model.TagGeneration;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.TagCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.quorum.call.TagEnvelope;
import java.util.Arrays;
import java.util.List;

/**
 * Translates the backups and change archives of cluster versions 1 to 3. Their files can be read as they are, but all
 * their values appear to be strings, because a prefix of the bytes marked the other kinds.
 */
final class LegacyFormat {

    /** The last cluster version with this format. */
    static final int LAST_VERSION = 3;

    /** Precedes an index into {@link #KINDS}. */
    private static final byte[] KIND_PREFIX = {(byte) 0xC1, 'm', 'u', 'r', (byte) 0xFE, 0x1D, (byte) 0xA7, 0x5B};

    private static final List<Kind> KINDS = List.of(
            Kind.LOCK,
            Kind.DECISION,
            Kind.HASH,
            Kind.SET,
            Kind.SORTED_SET,
            Kind.LIST,
            Kind.EXPIRING_SET,
            Kind.TAG_ENVELOPE,
            Kind.PAGED_HASH,
            Kind.PAGED_SET,
            Kind.PAGED_SORTED_SET,
            Kind.PAGED_LIST,
            Kind.STREAM);

    /** Precedes an index into {@link #PLACEHOLDERS}, counted from 1. */
    private static final byte[] PLACEHOLDER_PREFIX = {0, 'M', 'u', 'r', 'm', 'u', 'r', 0};

    private static final List<Kind> PLACEHOLDERS = List.of(Kind.CACHED_MISS, Kind.LOAD_LEASE, Kind.PENDING_DELETION);

    private LegacyFormat() {}

    /** Translates a cell. The cells within a lock or a decision need another call, once they are decoded. */
    static Cell cell(Cell cell) {
        return cell instanceof Cell.Live live && live.value().isString() ? live.withValue(value(live.bytes())) : cell;
    }

    static TypedValue value(byte[] stored) {
        TypedValue value = withoutPrefix(stored, KIND_PREFIX, KINDS, 0);
        if (value.kind() != Kind.TAG_ENVELOPE) {
            return value.isString() ? withoutPrefix(stored, PLACEHOLDER_PREFIX, PLACEHOLDERS, 1) : value;
        }
        WireReader in = new WireReader(value.bytes());
        List<TagGeneration> tags = TagCodec.read(in);
        return TagEnvelope.wrap(value(Arrays.copyOfRange(value.bytes(), in.position(), value.length())), tags);
    }

    private static TypedValue withoutPrefix(byte[] stored, byte[] prefix, List<Kind> kinds, int firstCode) {
        int length = prefix.length;
        boolean hasPrefix = stored.length > length && Arrays.equals(stored, 0, length, prefix, 0, length);
        int index = hasPrefix ? stored[length] - firstCode : -1;
        return index >= 0 && index < kinds.size()
                ? new TypedValue(kinds.get(index), Arrays.copyOfRange(stored, length + 1, stored.length))
                : TypedValue.string(stored);
    }
}
