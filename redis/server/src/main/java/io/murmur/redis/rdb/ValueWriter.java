package io.murmur.redis.rdb;

import io.murmur.redis.rdb.RedisValue.Field;
import io.murmur.redis.rdb.RedisValue.Member;
import io.murmur.redis.rdb.RedisValue.ScoredMember;
import java.io.ByteArrayOutputStream;
import java.util.List;

/** Writes RDB values in the non-compact encodings of Redis 4, or in newer ones for streams and expiring elements. */
final class ValueWriter {

    private static final int LENGTH_OF_32_BITS = 0x80;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final RdbDialect dialect;

    ValueWriter(RdbDialect dialect) {
        this.dialect = dialect;
    }

    /** Appends the RDB version and checksum, and returns the complete payload. */
    byte[] finish(int version) {
        writeNumber(version, DumpPayload.VERSION_BYTES);
        writeNumber(Crc64.of(out.toByteArray(), out.size()), Long.BYTES);
        return out.toByteArray();
    }

    /** Writes the function opcode and a library's source code. */
    void writeLibrary(byte[] code) {
        out.write(RdbType.FUNCTIONS);
        writeString(code);
    }

    /** Writes a type byte and the value. */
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
            case RedisValue.Stream stream -> new StreamWriter(this, dialect != RdbDialect.REDIS_7_0).write(stream);
            case RedisValue.Fields hash -> writeHash(hash.fields());
        }
    }

    private void writeStrings(int type, List<byte[]> strings) {
        out.write(type);
        writeLength(strings.size());
        strings.forEach(this::writeString);
    }

    private void writeSet(List<Member> members) {
        long earliest =
                members.stream().mapToLong(Member::expiresAtMillis).min().orElse(Field.NEVER);
        writeTimedType(earliest, RdbType.SET, RdbType.EXPIRING_SET);
        writeLength(members.size());
        for (Member member : members) {
            writeTime(earliest, member.expiresAtMillis());
            writeString(member.member());
        }
    }

    private void writeHash(List<Field> fields) {
        long earliest = fields.stream().mapToLong(Field::expiresAtMillis).min().orElse(Field.NEVER);
        if (earliest != Field.NEVER && dialect == RdbDialect.VALKEY_9) {
            out.write(RdbType.EXPIRING_HASH_OF_VALKEY);
            writeLength(fields.size());
            for (Field field : fields) {
                writeString(field.name());
                writeString(field.value());
                writeNumber(field.expiresAtMillis() == Field.NEVER ? -1 : field.expiresAtMillis(), Long.BYTES);
            }
            return;
        }
        writeTimedType(earliest, RdbType.HASH, RdbType.EXPIRING_HASH);
        writeLength(fields.size());
        for (Field field : fields) {
            writeTime(earliest, field.expiresAtMillis());
            writeString(field.name());
            writeString(field.value());
        }
    }

    /** Writes the type byte, followed by the earliest expiry time if any element expires. */
    private void writeTimedType(long earliest, int plain, int expiring) {
        if (earliest == Field.NEVER) {
            out.write(plain);
        } else {
            out.write(expiring);
            writeNumber(earliest, Long.BYTES);
        }
    }

    /**
     * Writes a time as its offset from the earliest time plus 1, or 0 for no expiry. Writes nothing if no element
     * expires.
     */
    private void writeTime(long earliest, long expiresAtMillis) {
        if (earliest != Field.NEVER) {
            writeLength(expiresAtMillis == Field.NEVER ? 0 : expiresAtMillis - earliest + 1);
        }
    }

    void writeRaw(byte[] bytes) {
        out.writeBytes(bytes);
    }

    void writeString(byte[] bytes) {
        writeLength(bytes.length);
        out.writeBytes(bytes);
    }

    /** Writes an unsigned number in the length encoding. */
    void writeLength(long length) {
        if (length >>> 6 == 0) {
            out.write((int) length);
        } else if (length >>> 14 == 0) {
            out.write((1 << 6) | (int) (length >>> 8));
            out.write((int) length);
        } else {
            boolean isShort = length >>> 32 == 0;
            out.write(isShort ? LENGTH_OF_32_BITS : LENGTH_OF_32_BITS + 1);
            for (int shift = isShort ? 24 : 56; shift >= 0; shift -= Byte.SIZE) {
                out.write((int) (length >>> shift));
            }
        }
    }

    /** Writes a little-endian integer of the given size. */
    void writeNumber(long number, int bytes) {
        for (int i = 0; i < bytes; i++) {
            out.write((int) (number >>> (i * Byte.SIZE)));
        }
    }
}
