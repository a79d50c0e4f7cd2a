package io.murmur.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.TagCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.quorum.call.TagEnvelope;
import io.murmur.quorum.transaction.BackupValueResolver;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Translates the backups and change archives of cluster versions 1 to 3. Their files can be read as they are, but all
 * their keys appear to be entries and all their values strings, because a prefix of the bytes marked the other kinds.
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

    /** The offset of the name in the key of an internal record, after a hash tag of four bytes and a zero byte. */
    private static final int NAME_AT = 5;

    private static final String SCRIPT = "script ";
    private static final String TAG = "tag ";

    private LegacyFormat() {}

    /** Returns the current form of a key that is stored in a legacy backup. */
    static Key key(Key stored) {
        byte[] bytes = stored.bytes();
        if (bytes.length <= NAME_AT || bytes[0] != '{' || bytes[3] != '}' || bytes[4] != 0) {
            return stored;
        }
        String cache = stored.cache();
        String name = new String(bytes, NAME_AT, bytes.length - NAME_AT, UTF_8);
        if (cache.equals(Caches.FUNCTIONS)) {
            return Key.of(cache, KeyKind.SCRIPT, name);
        } else if (name.startsWith(SCRIPT)) {
            return Key.of(cache, KeyKind.SCRIPT, name.substring(SCRIPT.length()));
        } else if (name.startsWith(TAG)) {
            return Key.of(cache, KeyKind.TAG, name.substring(TAG.length()));
        } else if (name.startsWith("follower group") || name.equals("set aside")) {
            return Key.of(cache, KeyKind.CONSUMER_STATE, name);
        } else if (name.startsWith("group of ") || name.startsWith("local group of ")) {
            return Key.inSlot(cache, KeyKind.DECISION, stored.slot(), name);
        }
        return stored;
    }

    /** Returns the key under which a legacy backup stores a tag record or a decision. Returns other keys unchanged. */
    static Key storedKey(Key key) {
        byte[] bytes = key.bytes();
        String name = switch (key.kind()) {
            case TAG -> TAG + new String(bytes, UTF_8);
            case DECISION -> new String(bytes, NAME_AT - 1, bytes.length - NAME_AT + 1, UTF_8);
            default -> null;
        };
        return name == null ? key : Key.inSlot(key.cache(), KeyKind.ENTRY, key.slot(), "\0" + name);
    }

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

    /**
     * Returns the value that a transaction left in a locked key, or null if the key is absent. A lock held only the
     * previous value, and a commit decision the new values of all keys.
     */
    static Cell.@Nullable Live resolveLock(Key key, Cell.Live lock, BackupValueResolver.Cells others)
            throws IOException {
        WireReader in = new WireReader(lock.bytes());
        Version transactionId = CellCodec.readVersion(in);
        Cell.Live previous = (Cell.Live) CellCodec.readOptionalCell(in);
        // A zero byte precedes the decision key of a lock across slots. Any other rest is the name of a region.
        String name = (in.remaining() > 0 ? "local group of " : "group of ") + transactionId.node();
        Key decisionKey = in.remaining() > 1 && in.readByte() == 0
                ? CellCodec.readKey(in)
                : Key.inSlot(key.cache(), KeyKind.DECISION, key.slot(), name);
        if (!(others.get(decisionKey) instanceof Cell.Live decision) || decision.kind() != Kind.DECISION) {
            return previous;
        }
        WireReader values = new WireReader(decision.bytes());
        boolean isOwnDecision = CellCodec.readVersion(values).equals(transactionId);
        // A zero byte ends the values.
        while (isOwnDecision && values.remaining() > 0 && decision.bytes()[values.position()] != 0) {
            Key changed = CellCodec.readKey(values);
            Cell.Live next = (Cell.Live) CellCodec.readOptionalCell(values);
            if (changed.equals(key)) {
                return next;
            }
        }
        return previous;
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
