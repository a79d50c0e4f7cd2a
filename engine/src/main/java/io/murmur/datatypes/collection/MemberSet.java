package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/** A decoded set. Each member has an optional expiry time. Not thread-safe. */
public final class MemberSet extends ExpiringElements<Long> {

    /** A boxed expiry time shared by all members that never expire, to save memory. */
    private static final Long NEVER = Cell.NEVER;

    private static final ElementCodec<Long> CODEC = new ElementCodec<>() {
        @Override
        public byte[] value(Long expiresAtMillis) {
            return Trees.NO_VALUE;
        }

        @Override
        public long expiry(Long expiresAtMillis) {
            return expiresAtMillis;
        }

        @Override
        public Long element(byte[] value, long expiresAtMillis) {
            return shared(expiresAtMillis);
        }
    };

    private MemberSet(TableLayout<Long> layout, @Nullable Root root, PageContext pages) {
        super(CODEC, Kind.PAGED_SET, layout, root, pages);
    }

    /** Creates an empty set. */
    public static MemberSet empty(PageContext pages) {
        return new MemberSet(new FlatTable<>(CODEC), null, pages);
    }

    /** Decodes a cell, as specified by {@link StoredCollection.Decoder#of}. */
    public static MemberSet of(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (cell == null) {
            return empty(pages);
        }
        long timeMillis = ExpiringValue.elementTime(cell, nowMillis);
        if (hasKind(cell, Kind.PAGED_SET)) {
            Root root = Root.decode(cell.value(), pages);
            return new MemberSet(new PagedTable<>(root, CODEC, timeMillis), root, pages);
        }
        FlatTable<Long> table = new FlatTable<>(CODEC);
        boolean expires = hasKind(cell, Kind.EXPIRING_SET);
        WireReader in = flatContent(cell, expires ? Kind.EXPIRING_SET : Kind.SET);
        if (expires) {
            ExpiringValue.skipHeader(in);
        }
        while (in.remaining() > 0) {
            BinaryString member = new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES));
            table.addDecoded(member, expires ? shared(in.readLong()) : NEVER, timeMillis);
        }
        return new MemberSet(table, null, pages);
    }

    /** Returns whether the cell stores a set, in either layout. */
    public static boolean isSet(Cell.@Nullable Live cell) {
        return hasKind(cell, Kind.SET) || hasKind(cell, Kind.EXPIRING_SET) || hasKind(cell, Kind.PAGED_SET);
    }

    private static Long shared(long millis) {
        return millis == Cell.NEVER ? NEVER : (Long) millis;
    }

    @Override
    Kind flatKind() {
        return layout().hasExpiringElements() ? Kind.EXPIRING_SET : Kind.SET;
    }

    /** Encodes the members. If any member expires, each member is followed by its expiry time. */
    @Override
    void writeFlat(WireWriter out) {
        boolean expires = layout().hasExpiringElements();
        if (expires) {
            ExpiringValue.writeHeader(out, layout().header());
        }
        forEach((member, expiresAtMillis) -> {
            out.writeBytes(member.bytes(), Limits.VALUE_CEILING_BYTES);
            if (expires) {
                out.writeLong(expiresAtMillis);
            }
        });
    }

    /** Adds a member and returns whether it is new. An existing member keeps its expiry time. */
    public boolean add(BinaryString member) {
        return !contains(member) && put(member, NEVER);
    }

    /** Adds a member with the given expiry time, replacing any previous expiry time. */
    public void addUntil(BinaryString member, long expiresAtMillis) {
        put(member, shared(expiresAtMillis));
    }
}
