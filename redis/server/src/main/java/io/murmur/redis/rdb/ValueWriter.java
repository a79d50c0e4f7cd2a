package io.murmur.redis.rdb;

import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamHistory;
import io.murmur.redis.rdb.RedisValue.Field;
import io.murmur.redis.rdb.RedisValue.Member;
import io.murmur.redis.rdb.RedisValue.ScoredMember;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes one RDB value in the non-compact encodings of Redis 4, or in newer ones for streams and expiring elements. It
 * retains no elements, so a collection may load them on demand, but it may iterate twice. Not thread-safe.
 */
public final class ValueWriter {

    private final RdbWriter out;
    private final RdbDialect dialect;
    private final byte @Nullable [] key;

    public ValueWriter(RdbWriter out, RdbDialect dialect, byte @Nullable [] key) {
        this.out = out;
        this.dialect = dialect;
        this.key = key;
    }

    /**
     * Writes a value that is in memory.
     *
     * @throws DumpException if the dialect cannot represent it
     */
    public void write(RedisValue value) throws IOException {
        switch (value) {
            case RedisValue.Text text -> writeString(text.bytes().length, List.of(text.bytes()));
            case RedisValue.Elements list -> writeList(list.elements());
            case RedisValue.Members set -> writeSet(set.members());
            case RedisValue.SortedMembers set -> writeSortedSet(set.members());
            case RedisValue.Fields hash -> writeHash(hash.fields());
            case RedisValue.Stream stream ->
                writeStream(
                        stream.entries(),
                        stream.history(),
                        stream.groups().stream().map(GroupSource::of).toList());
        }
    }

    /** Writes a string whose chunks have {@code length} bytes in total. */
    public void writeString(int length, Iterable<byte[]> chunks) throws IOException {
        writeType(RdbType.STRING);
        out.writeLength(length);
        for (byte[] chunk : chunks) {
            out.writeRaw(chunk);
        }
    }

    public void writeList(Collection<byte[]> elements) throws IOException {
        writeType(RdbType.LIST);
        out.writeLength(elements.size());
        for (byte[] element : elements) {
            out.writeString(element);
        }
    }

    public void writeSortedSet(Collection<ScoredMember> members) throws IOException {
        writeType(RdbType.SORTED_SET);
        out.writeLength(members.size());
        for (ScoredMember each : members) {
            out.writeString(each.member());
            out.writeNumber(Double.doubleToLongBits(each.score()), Long.BYTES);
        }
    }

    /**
     * Writes a set.
     *
     * @throws DumpException if a member expires, and the dialect cannot represent that
     */
    public void writeSet(Collection<Member> members) throws IOException {
        long earliest = expiryTimes(members, Member::expiresAtMillis).getMin();
        if (earliest == Field.NEVER) {
            writeType(RdbType.SET);
        } else {
            checkSupported(dialect.hasMemberExpiry(), "a set whose members expire");
            out.require(RdbDialect.REDIS_8_12);
            writeType(RdbType.EXPIRING_SET);
            out.writeNumber(earliest, Long.BYTES);
        }
        out.writeLength(members.size());
        for (Member member : members) {
            writeTime(earliest, member.expiresAtMillis());
            out.writeString(member.member());
        }
    }

    /**
     * Writes a hash.
     *
     * @throws DumpException if a field expires, and the dialect cannot represent that
     */
    public void writeHash(Collection<Field> fields) throws IOException {
        LongSummaryStatistics times = expiryTimes(fields, Field::expiresAtMillis);
        long earliest = times.getMin();
        if (earliest == Field.NEVER) {
            writeType(RdbType.HASH);
        } else if (dialect == RdbDialect.VALKEY_9) {
            writeExpiringHashOfValkey(fields);
            return;
        } else {
            checkSupported(dialect.hasFieldExpiry(), "a hash whose fields expire");
            checkSupported(
                    dialect != RdbDialect.REDIS_7_4 || times.getMax() <= Field.MAX_EXPIRY_OF_REDIS,
                    "a hash with a field that expires after the year 10889");
            out.require(RdbDialect.REDIS_7_4);
            writeType(RdbType.EXPIRING_HASH);
            out.writeNumber(earliest, Long.BYTES);
        }
        out.writeLength(fields.size());
        for (Field field : fields) {
            writeTime(earliest, field.expiresAtMillis());
            out.writeString(field.name());
            out.writeString(field.value());
        }
    }

    private void writeExpiringHashOfValkey(Collection<Field> fields) throws IOException {
        out.require(RdbDialect.VALKEY_9);
        writeType(RdbType.EXPIRING_HASH_OF_VALKEY);
        out.writeLength(fields.size());
        for (Field field : fields) {
            out.writeString(field.name());
            out.writeString(field.value());
            out.writeNumber(
                    field.expiresAtMillis() == Field.NEVER ? -1 : Field.unixMillisOf(field.expiresAtMillis()),
                    Long.BYTES);
        }
    }

    /** Writes a stream, whose entries are in the order of their IDs. */
    public void writeStream(Collection<StreamEntry> entries, StreamHistory history, List<GroupSource> groups)
            throws IOException {
        boolean hasActiveTimes = dialect != RdbDialect.REDIS_7_0
                && groups.stream().anyMatch(group -> !group.consumers().isEmpty());
        out.require(hasActiveTimes ? RdbDialect.REDIS_7_2 : RdbDialect.REDIS_7_0);
        writeType(hasActiveTimes ? RdbType.STREAM_3 : RdbType.STREAM_2);
        new StreamWriter(out, hasActiveTimes).write(entries, history, groups);
    }

    private void writeType(int type) throws IOException {
        out.writeByte(type);
        if (key != null) {
            out.writeString(key);
        }
    }

    private void checkSupported(boolean isSupported, String value) throws DumpException {
        if (!isSupported) {
            throw new DumpException(value + ", which " + dialect.servers() + " cannot store");
        }
    }

    /** Summarizes the times of the elements that expire. The minimum is {@link Field#NEVER} if there are none. */
    private static <T> LongSummaryStatistics expiryTimes(Collection<T> elements, ToLongFunction<T> expiresAtMillis) {
        return elements.stream()
                .mapToLong(expiresAtMillis)
                .filter(millis -> millis != Field.NEVER)
                .summaryStatistics();
    }

    /**
     * Writes a time as its offset from the earliest time plus 1, or 0 for no expiry. Writes nothing if no element
     * expires.
     */
    private void writeTime(long earliest, long expiresAtMillis) throws IOException {
        if (earliest != Field.NEVER) {
            out.writeLength(expiresAtMillis == Field.NEVER ? 0 : expiresAtMillis - earliest + 1);
        }
    }
}
