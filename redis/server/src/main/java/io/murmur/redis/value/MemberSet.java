package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TaggedValue;
import io.murmur.model.TaggedValue.Kind;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/** Set that a key holds: members, each of which may expire. Besides its name only that time is held of one. */
public final class MemberSet extends TimedParts<Long> {

    /** One object for all members that never expire. */
    private static final Long NEVER = Cell.NEVER;

    /** Decodes a cell, or returns an empty collection if the cell is null; members that have expired are not there. */
    public static MemberSet of(Cell.@Nullable Live cell, long nowMillis) {
        MemberSet set = new MemberSet();
        boolean expires = cell != null && TaggedValue.kindOf(cell.value()) == Kind.EXPIRING_SET;
        WireReader in = content(cell, expires ? Kind.EXPIRING_SET : Kind.SET);
        if (in != null && expires) {
            ExpiringValue.skipHeader(in);
        }
        while (in != null && in.remaining() > 0) {
            Word member = new Word(in.readBytes(Limits.VALUE_CEILING_BYTES));
            set.read(member, expires ? shared(in.readLong()) : NEVER, nowMillis);
        }
        return set;
    }

    private static Long shared(long millis) {
        return millis == Cell.NEVER ? NEVER : (Long) millis;
    }

    @Override
    Kind kind() {
        return mayPartsExpire() ? Kind.EXPIRING_SET : Kind.SET;
    }

    /** The time stands behind each member of a set of which any expires. */
    @Override
    void write(WireWriter out) {
        boolean expires = mayPartsExpire();
        if (expires) {
            ExpiringValue.writeHeader(out, lastExpiresAtMillis());
        }
        each((member, expiresAtMillis) -> {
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
    Long expiringAt(Long former, long millis) {
        return shared(millis);
    }

    public boolean contains(Word member) {
        return get(member) != null;
    }

    /** Adds a member, and returns whether it is new; one that is there stays as it is. */
    public boolean add(Word member) {
        return !contains(member) && put(member, NEVER);
    }

    /** Adds a member that expires at this time, whatever was said of it before. */
    public void addUntil(Word member, long expiresAtMillis) {
        put(member, shared(expiresAtMillis));
    }
}
