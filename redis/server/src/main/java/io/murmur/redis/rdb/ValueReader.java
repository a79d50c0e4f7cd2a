package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Lists;
import io.murmur.redis.rdb.RedisValue.Field;
import io.murmur.redis.rdb.RedisValue.Member;
import io.murmur.redis.rdb.RedisValue.ScoredMember;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Decodes RDB values in all encodings up to Redis 8 and Valkey 9, except arrays and module values. */
final class ValueReader {

    /** The number of elements in a field-value or member-score pair. */
    private static final int PAIR = 2;

    /** This and the next two length bytes encode scores that are not finite. */
    private static final int NOT_A_NUMBER = 253;

    private static final int INFINITY = 254;
    private static final int MINUS_INFINITY = 255;

    /** Quicklist node types: a plain node has one element, and a packed node has a listpack. */
    private static final int PLAIN = 1;

    private static final int PACKED = 2;

    private final RdbReader in;
    private final ValueSplitter splitter;
    private final int maxElements;

    /** Creates a reader that keeps each value whole. */
    ValueReader(RdbReader in, int maxElements) {
        this(in, ValueSplitter.none(in), maxElements);
    }

    ValueReader(RdbReader in, ValueSplitter splitter) {
        this(in, splitter, ElementCollector.MAX_ELEMENTS);
    }

    private ValueReader(RdbReader in, ValueSplitter splitter, int maxElements) {
        this.maxElements = maxElements;
        this.splitter = splitter;
        this.in = in;
    }

    /** Decodes a compact encoding into its elements. */
    private interface PackedDecoder {
        void read(byte[] packed, ElementCollector into) throws DumpException;
    }

    /**
     * Reads the next value, and returns its last or only part.
     *
     * @param type the value's RDB type byte
     * @throws DumpException if the value is corrupt or its type is unsupported
     */
    RedisValue read(int type) throws IOException {
        in.startValue();
        return switch (type) {
            case RdbType.STRING -> new RedisValue.Text(in.readString());
            case RdbType.LIST -> counted(RedisValue.Elements::new, in::readString);
            case RdbType.LIST_IN_ZIPLIST -> new RedisValue.Elements(packed(Ziplist::read));
            case RdbType.LIST_IN_ZIPLISTS -> inGroups(RedisValue.Elements::new, () -> packed(Ziplist::read));
            case RdbType.LIST_IN_LISTPACKS -> inGroups(RedisValue.Elements::new, this::listNode);
            case RdbType.SET -> counted(ValueReader::members, in::readString);
            case RdbType.SET_IN_INTSET -> members(packed(Intset::read));
            case RdbType.SET_IN_LISTPACK -> members(packed(Listpack::read));
            case RdbType.EXPIRING_SET -> expiringSet();
            case RdbType.EXPIRING_SET_IN_LISTPACK -> expiringSetInListpack();
            case RdbType.SORTED_SET_OF_TEXT -> scored(false);
            case RdbType.SORTED_SET -> scored(true);
            case RdbType.SORTED_SET_IN_ZIPLIST -> scored(packed(Ziplist::read));
            case RdbType.SORTED_SET_IN_LISTPACK -> scored(packed(Listpack::read));
            case RdbType.HASH -> fields(() -> new Field(in.readString(), in.readString(), Field.NEVER));
            case RdbType.HASH_IN_ZIPMAP -> hash(packed(Zipmap::read));
            case RdbType.HASH_IN_ZIPLIST -> hash(packed(Ziplist::read));
            case RdbType.HASH_IN_LISTPACK -> hash(packed(Listpack::read));
            case RdbType.EXPIRING_HASH -> expiringHash();
            case RdbType.EXPIRING_HASH_OF_VALKEY -> expiringHashOfValkey();
            case RdbType.EXPIRING_HASH_IN_LISTPACK -> expiringHashInListpack();
            case RdbType.STREAM, RdbType.STREAM_2, RdbType.STREAM_3, RdbType.STREAM_4, RdbType.STREAM_5 ->
                new StreamReader(in, type).read(splitter);
            case RdbType.ARRAY -> throw new DumpException.Unsupported("an array, which Murmur does not support");
            case RdbType.MODULE -> throw new DumpException.Unsupported("a module value, which Murmur does not support");
            default -> {
                if (type >= RdbType.FIRST_AFTER_8_8 && type <= RdbType.LAST_AFTER_8_8) {
                    throw new DumpException(
                            "a value of type " + type + ", which is newer than Redis 8.8 and is not supported");
                }
                throw DumpException.corrupt();
            }
        };
    }

    /** Reads one element from the input. */
    private interface ElementReader<T> {
        T read() throws IOException;
    }

    /** Reads a count, followed by that many elements. */
    private <T> RedisValue counted(Function<List<T>, RedisValue> toValue, ElementReader<T> next) throws IOException {
        return inGroups(toValue, () -> List.of(next.read()));
    }

    /** Reads a count, followed by that many groups of elements. Consumes an oversized part before rejecting it. */
    private <T> RedisValue inGroups(Function<List<T>, RedisValue> toValue, ElementReader<List<T>> next)
            throws IOException {
        List<T> elements = new ArrayList<>();
        for (long left = in.readLength(); left > 0; left--) {
            splitter.splitIfFull(elements, toValue);
            List<T> group = next.read();
            if (elements.size() <= maxElements) {
                elements.addAll(group);
            }
        }
        if (elements.size() > maxElements) {
            throw DumpException.tooManyElements();
        }
        return toValue.apply(elements);
    }

    private List<byte[]> packed(PackedDecoder decoder) throws IOException {
        ElementCollector parts = new ElementCollector();
        decoder.read(in.readString(), parts);
        return parts.elements();
    }

    private List<byte[]> listNode() throws IOException {
        long container = in.readLength();
        check(container == PLAIN || container == PACKED);
        return container == PLAIN ? List.of(in.readString()) : packed(Listpack::read);
    }

    // ---- sets

    private static RedisValue members(List<byte[]> members) {
        return new RedisValue.Members(
                members.stream().map(member -> new Member(member, Field.NEVER)).toList());
    }

    /** Reads a set with member expiry. Times are encoded as for a hash with field expiry. */
    private RedisValue expiringSet() throws IOException {
        long earliest = in.readNumber(Long.BYTES);
        return counted(RedisValue.Members::new, () -> {
            long expiresAtMillis = readRelativeTime(earliest);
            return new Member(in.readString(), expiresAtMillis);
        });
    }

    /** Reads a listpack of (member, expiry time) pairs. A time of 0 means no expiry. */
    private RedisValue expiringSetInListpack() throws IOException {
        in.readNumber(Long.BYTES);
        return new RedisValue.Members(
                tuples(packed(Listpack::read), PAIR, pair -> new Member(pair.get(0), timeOrNone(pair.get(1)))));
    }

    // ---- sorted sets

    private RedisValue scored(boolean areBinary) throws IOException {
        return counted(RedisValue.SortedMembers::new, () -> {
            byte[] member = in.readString();
            return member(member, areBinary ? Double.longBitsToDouble(in.readNumber(Long.BYTES)) : readTextScore());
        });
    }

    private double readTextScore() throws IOException {
        int length = in.readByte();
        return switch (length) {
            case NOT_A_NUMBER -> Double.NaN;
            case INFINITY -> Double.POSITIVE_INFINITY;
            case MINUS_INFINITY -> Double.NEGATIVE_INFINITY;
            default -> score(in.readBytes(length));
        };
    }

    private static RedisValue scored(List<byte[]> flattened) throws DumpException {
        return new RedisValue.SortedMembers(tuples(flattened, PAIR, pair -> member(pair.get(0), score(pair.get(1)))));
    }

    private static ScoredMember member(byte[] member, double score) throws DumpException {
        DumpException.check(!Double.isNaN(score));
        return new ScoredMember(member, score);
    }

    private static double score(byte[] text) throws DumpException {
        String score = new String(text, US_ASCII);
        try {
            return switch (score) {
                case "inf" -> Double.POSITIVE_INFINITY;
                case "-inf" -> Double.NEGATIVE_INFINITY;
                default -> Double.parseDouble(score);
            };
        } catch (NumberFormatException e) {
            throw DumpException.corrupt();
        }
    }

    // ---- hashes

    /** Decodes one element of a collection from the consecutive strings that represent it. */
    private interface TupleDecoder<T> {
        T decode(List<byte[]> tuple) throws DumpException;
    }

    private static <T> List<T> tuples(List<byte[]> flattened, int tupleSize, TupleDecoder<T> decoder)
            throws DumpException {
        check(flattened.size() % tupleSize == 0);
        List<T> elements = new ArrayList<>();
        for (List<byte[]> tuple : Lists.partition(flattened, tupleSize)) {
            elements.add(decoder.decode(tuple));
        }
        return elements;
    }

    private static RedisValue hash(List<byte[]> flattened) throws DumpException {
        return new RedisValue.Fields(tuples(flattened, PAIR, pair -> new Field(pair.get(0), pair.get(1), Field.NEVER)));
    }

    /**
     * Reads a hash with field expiry. Each time is stored as its offset from the earliest time plus 1; 0 means no
     * expiry.
     */
    private RedisValue expiringHash() throws IOException {
        long earliest = in.readNumber(Long.BYTES);
        return fields(() -> {
            long expiresAtMillis = readRelativeTime(earliest);
            byte[] name = in.readString();
            return new Field(name, in.readString(), expiresAtMillis);
        });
    }

    private long readRelativeTime(long earliest) throws IOException {
        long offset = in.readLength();
        return offset == 0 ? Field.NEVER : time(earliest + offset - 1);
    }

    private RedisValue expiringHashOfValkey() throws IOException {
        return fields(() -> {
            byte[] name = in.readString();
            byte[] value = in.readString();
            long time = in.readNumber(Long.BYTES);
            return new Field(name, value, time == -1 ? Field.NEVER : time(time));
        });
    }

    private RedisValue fields(ElementReader<Field> next) throws IOException {
        return counted(RedisValue.Fields::new, next);
    }

    /** Reads a listpack of (field, value, expiry time) triples. A time of 0 means no expiry. */
    private RedisValue expiringHashInListpack() throws IOException {
        in.readNumber(Long.BYTES);
        return new RedisValue.Fields(tuples(
                packed(Listpack::read), 3, field -> new Field(field.get(0), field.get(1), timeOrNone(field.get(2)))));
    }

    private static long timeOrNone(byte[] text) throws DumpException {
        long time = number(text);
        return time == 0 ? Field.NEVER : time(time);
    }

    static long number(byte[] text) throws DumpException {
        try {
            return Long.parseLong(new String(text, US_ASCII));
        } catch (NumberFormatException e) {
            throw DumpException.corrupt();
        }
    }

    private static long time(long millis) throws DumpException {
        check(millis >= 0);
        return Field.expiryAt(millis);
    }
}
