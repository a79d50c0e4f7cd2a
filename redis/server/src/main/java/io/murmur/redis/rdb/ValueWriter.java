package io.murmur.redis.rdb;

import io.murmur.redis.rdb.RedisValue.Field;
import io.murmur.redis.rdb.RedisValue.Member;
import io.murmur.redis.rdb.RedisValue.ScoredMember;
import java.io.ByteArrayOutputStream;
import java.util.List;

/** Writer of values in the plain encodings: those that Redis has had since 4, and, where fields expire, since 7.4. */
final class ValueWriter {

    private static final int LENGTH_OF_32_BITS = 0x80;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    /** Returns what has been written, and behind it the version of the format and a checksum of all that. */
    byte[] sealed(int version) {
        writeNumber(version, DumpPayload.VERSION_BYTES);
        writeNumber(Crc64.of(out.toByteArray(), out.size()), Long.BYTES);
        return out.toByteArray();
    }

    /** Writes the code of a library of functions behind its type. */
    void writeLibrary(byte[] code) {
        out.write(RdbType.FUNCTIONS);
        writeString(code);
    }

    /** Writes a value behind its type. */
    void write(RedisValue value) {
        switch (value) {
            case RedisValue.Text text -> {
                out.write(RdbType.STRING);
                writeString(text.bytes());
            }
            case RedisValue.Elements list -> writeStrings(RdbType.LIST, list.elements());
            case RedisValue.Members set -> writeSet(set.members());
            case RedisValue.SortedMembers set -> {
                out.write(RdbType.SORTED_SET);
                writeLength(set.members().size());
                for (ScoredMember each : set.members()) {
                    writeString(each.member());
                    writeNumber(Double.doubleToLongBits(each.score()), Long.BYTES);
                }
            }
            case RedisValue.Fields hash -> writeHash(hash.fields());
        }
    }

    private void writeStrings(int type, List<byte[]> strings) {
        out.write(type);
        writeLength(strings.size());
        strings.forEach(this::writeString);
    }

    private void writeSet(List<Member> members) {
        long first = members.stream().mapToLong(Member::expiresAtMillis).min().orElse(Field.NEVER);
        writeTimedType(first, RdbType.SET, RdbType.EXPIRING_SET);
        writeLength(members.size());
        for (Member member : members) {
            writeTime(first, member.expiresAtMillis());
            writeString(member.member());
        }
    }

    private void writeHash(List<Field> fields) {
        long first = fields.stream().mapToLong(Field::expiresAtMillis).min().orElse(Field.NEVER);
        writeTimedType(first, RdbType.HASH, RdbType.EXPIRING_HASH);
        writeLength(fields.size());
        for (Field field : fields) {
            writeTime(first, field.expiresAtMillis());
            writeString(field.name());
            writeString(field.value());
        }
    }

    /** The first time of all parts stands behind the type, if there is any. */
    private void writeTimedType(long first, int plain, int expiring) {
        if (first == Field.NEVER) {
            out.write(plain);
        } else {
            out.write(expiring);
            writeNumber(first, Long.BYTES);
        }
    }

    /** A time is written as the distance from the first one, and 1 more: 0 is none. Where there is no first one nothing is. */
    private void writeTime(long first, long expiresAtMillis) {
        if (first != Field.NEVER) {
            writeLength(expiresAtMillis == Field.NEVER ? 0 : expiresAtMillis - first + 1);
        }
    }

    private void writeString(byte[] bytes) {
        writeLength(bytes.length);
        out.writeBytes(bytes);
    }

    private void writeLength(long length) {
        if (length < 1 << 6) {
            out.write((int) length);
        } else if (length < 1 << 14) {
            out.write((1 << 6) | (int) (length >>> 8));
            out.write((int) length);
        } else {
            boolean isShort = length <= 0xFFFF_FFFFL;
            out.write(isShort ? LENGTH_OF_32_BITS : LENGTH_OF_32_BITS + 1);
            for (int shift = isShort ? 24 : 56; shift >= 0; shift -= Byte.SIZE) {
                out.write((int) (length >>> shift));
            }
        }
    }

    /** Writes the lowest bytes of a number, the lowest first. */
    private void writeNumber(long number, int bytes) {
        for (int i = 0; i < bytes; i++) {
            out.write((int) (number >>> (i * Byte.SIZE)));
        }
    }
}
