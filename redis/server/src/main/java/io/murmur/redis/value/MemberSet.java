package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/** A decoded Redis set. Each member has an optional expiry time. */
public final class MemberSet extends ExpiringElements<Long> {

    /** A boxed expiry time shared by all members that never expire, to save memory. */
    private static final Long NEVER = Cell.NEVER;

    /** Decodes a cell, omitting expired members. Returns an empty set if the cell is null. */
    public static MemberSet of(Cell.@Nullable Live cell, long nowMillis) {
        MemberSet set = new MemberSet();
        boolean expires = cell != null && TypedValue.kindOf(cell.value()) == Kind.EXPIRING_SET;
        WireReader in = content(cell, expires ? Kind.EXPIRING_SET : Kind.SET);
        if (in != null && expires) {
            ExpiringValue.skipHeader(in);
        }
        while (in != null && in.remaining() > 0) {
            BinaryString member = new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES));
            set.addDecoded(member, expires ? shared(in.readLong()) : NEVER, nowMillis);
        }
        return set;
    }

    private static Long shared(long millis) {
        return millis == Cell.NEVER ? NEVER : (Long) millis;
    }

    @Override
    Kind kind() {
        return mayElementsExpire() ? Kind.EXPIRING_SET : Kind.SET;
    }

    /** Encodes the members. If any member expires, each member is followed by its expiry time. */
    @Override
    void write(WireWriter out) {
        boolean expires = mayElementsExpire();
        if (expires) {
            ExpiringValue.writeHeader(out, lastExpiresAtMillis());
        }
        forEach((member, expiresAtMillis) -> {
            out.writeBytes(member.bytes(), Limits.VALUE_CEILING_BYTES);
            if (expires) {
                out.writeLong(expiresAtMillis);
            }
        });
    }

    @Override
    long expiry(Long expiresAtMillis) {
        return expiresAtMillis;
    }

    @Override
    Long expiringAt(Long previous, long millis) {
        return shared(millis);
    }

    public boolean contains(BinaryString member) {
        return get(member) != null;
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
