package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.redis.rdb.RedisValue.Field;
import io.murmur.redis.rdb.RedisValue.Member;
import io.murmur.redis.rdb.RedisValue.ScoredMember;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reader of values of all types and encodings that Redis up to 8 and Valkey up to 9 write, but of streams and of modules. */
final class ValueReader {

    /** A field and its value, or a member and its score. */
    private static final int PAIR = 2;

    /** In the place of a score's length when it is not written as digits. */
    private static final int NOT_A_NUMBER = 253;

    private static final int INFINITY = 254;
    private static final int MINUS_INFINITY = 255;

    /** Kinds of nodes that a list is written in: one element, or a listpack of several. */
    private static final int PLAIN = 1;

    private static final int PACKED = 2;

    private final RdbReader in;

    ValueReader(RdbReader in) {
        this.in = in;
    }

    /** How a packed collection is taken apart. */
    private interface Packing {
        void read(byte[] packed, Parts into) throws DumpException;
    }

    /**
     * Returns the next value.
     *
     * @param type the byte in front of it, or in front of its key
     * @throws DumpException when it is damaged, or of a kind that there is not here
     */
    RedisValue read(int type) throws IOException {
        in.beginValue();
        return switch (type) {
            case RdbType.STRING -> new RedisValue.Text(in.readString());
            case RdbType.LIST -> new RedisValue.Elements(strings(1));
            case RdbType.LIST_IN_ZIPLIST -> new RedisValue.Elements(packed(Ziplist::read));
            case RdbType.LIST_IN_ZIPLISTS -> new RedisValue.Elements(nodes(false));
            case RdbType.LIST_IN_LISTPACKS -> new RedisValue.Elements(nodes(true));
            case RdbType.SET -> members(strings(1));
            case RdbType.SET_IN_INTSET -> members(packed(Intset::read));
            case RdbType.SET_IN_LISTPACK -> members(packed(Listpack::read));
            case RdbType.EXPIRING_SET -> expiringSet();
            case RdbType.EXPIRING_SET_IN_LISTPACK -> expiringSetInListpack();
            case RdbType.SORTED_SET_OF_TEXT -> scored(false);
            case RdbType.SORTED_SET -> scored(true);
            case RdbType.SORTED_SET_IN_ZIPLIST -> scored(packed(Ziplist::read));
            case RdbType.SORTED_SET_IN_LISTPACK -> scored(packed(Listpack::read));
            case RdbType.HASH -> hash(strings(PAIR));
            case RdbType.HASH_IN_ZIPMAP -> hash(packed(Zipmap::read));
            case RdbType.HASH_IN_ZIPLIST -> hash(packed(Ziplist::read));
            case RdbType.HASH_IN_LISTPACK -> hash(packed(Listpack::read));
            case RdbType.EXPIRING_HASH -> expiringHash();
            case RdbType.EXPIRING_HASH_OF_VALKEY -> expiringHashOfValkey();
            case RdbType.EXPIRING_HASH_IN_LISTPACK -> expiringHashInListpack();
            case RdbType.STREAM, RdbType.STREAM_2, RdbType.STREAM_3, RdbType.STREAM_4, RdbType.STREAM_5 ->
                throw new DumpException("a stream, and there are no streams here");
            case RdbType.ARRAY -> throw new DumpException("an array, which Murmur does not support");
            case RdbType.MODULE -> throw new DumpException("a value of a module, and there are no modules here");
            default -> {
                if (type >= RdbType.FIRST_LATER && type <= RdbType.LAST_LATER) {
                    throw new DumpException(
                            "a value of type " + type + ", which is newer than Redis 8.8 and is not supported");
                }
                throw DumpException.damaged();
            }
        };
    }

    /** Returns as many strings as the number in front of them says, or a multiple of it. */
    private List<byte[]> strings(int times) throws IOException {
        return counted(times, in::readString);
    }

    /** How the next element is read. */
    private interface Next<T> {
        T read() throws IOException;
    }

    /** Returns as many elements as the number in front of them says, or a multiple of it. Too many are read to their end, and not kept. */
    private <T> List<T> counted(int times, Next<T> next) throws IOException {
        long count = in.readLength();
        List<T> elements = new ArrayList<>();
        for (long left = count; left > 0; left--) {
            for (int i = 0; i < times; i++) {
                T element = next.read();
                if (count <= Parts.MOST) {
                    elements.add(element);
                }
            }
        }
        if (count > Parts.MOST) {
            throw new DumpException.TooManyElements();
        }
        return elements;
    }

    private List<byte[]> packed(Packing packing) throws IOException {
        Parts parts = new Parts();
        packing.read(in.readString(), parts);
        return parts.all();
    }

    private List<byte[]> nodes(boolean areListpacks) throws IOException {
        List<ListNode> nodes = counted(1, () -> new ListNode(areListpacks ? in.readLength() : PACKED, in.readString()));
        Parts parts = new Parts();
        for (ListNode node : nodes) {
            if (node.container == PLAIN) {
                parts.add(node.bytes);
            } else if (node.container != PACKED) {
                throw DumpException.damaged();
            } else if (areListpacks) {
                Listpack.read(node.bytes, parts);
            } else {
                Ziplist.read(node.bytes, parts);
            }
        }
        return parts.all();
    }

    private record ListNode(long container, byte[] bytes) {}

    // ---- sets

    private static RedisValue members(List<byte[]> members) {
        return new RedisValue.Members(
                members.stream().map(member -> new Member(member, Field.NEVER)).toList());
    }

    /** Times are written as those of a hash. */
    private RedisValue expiringSet() throws IOException {
        long first = in.readNumber(Long.BYTES);
        return new RedisValue.Members(counted(1, () -> {
            long expiresAtMillis = timeBehind(first);
            return new Member(in.readString(), expiresAtMillis);
        }));
    }

    /** A member and a time in turn; 0 is none. */
    private RedisValue expiringSetInListpack() throws IOException {
        in.readNumber(Long.BYTES);
        List<byte[]> inTurn = packed(Listpack::read);
        checkMultiple(inTurn, PAIR);
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < inTurn.size(); i += PAIR) {
            members.add(new Member(inTurn.get(i), timeOrNone(inTurn.get(i + 1))));
        }
        return new RedisValue.Members(members);
    }

    // ---- sorted sets

    private RedisValue scored(boolean areBinary) throws IOException {
        return new RedisValue.SortedMembers(counted(1, () -> {
            byte[] member = in.readString();
            return member(member, areBinary ? Double.longBitsToDouble(in.readNumber(Long.BYTES)) : scoreBehindLength());
        }));
    }

    private double scoreBehindLength() throws IOException {
        int length = in.readByte();
        return switch (length) {
            case NOT_A_NUMBER -> Double.NaN;
            case INFINITY -> Double.POSITIVE_INFINITY;
            case MINUS_INFINITY -> Double.NEGATIVE_INFINITY;
            default -> score(in.readBytes(length));
        };
    }

    private static RedisValue scored(List<byte[]> inTurn) throws DumpException {
        checkMultiple(inTurn, PAIR);
        List<ScoredMember> scored = new ArrayList<>();
        for (int i = 0; i < inTurn.size(); i += PAIR) {
            scored.add(member(inTurn.get(i), score(inTurn.get(i + 1))));
        }
        return new RedisValue.SortedMembers(scored);
    }

    private static ScoredMember member(byte[] member, double score) throws DumpException {
        if (Double.isNaN(score)) {
            throw DumpException.damaged();
        }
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
            throw DumpException.damaged();
        }
    }

    // ---- hashes

    private static void checkMultiple(List<byte[]> inTurn, int of) throws DumpException {
        if (inTurn.size() % of != 0) {
            throw DumpException.damaged();
        }
    }

    private static RedisValue hash(List<byte[]> inTurn) throws DumpException {
        checkMultiple(inTurn, PAIR);
        List<Field> fields = new ArrayList<>();
        for (int i = 0; i < inTurn.size(); i += PAIR) {
            fields.add(new Field(inTurn.get(i), inTurn.get(i + 1), Field.NEVER));
        }
        return new RedisValue.Fields(fields);
    }

    /** Times are written as the distance from the first one, and 1 more: 0 is none. */
    private RedisValue expiringHash() throws IOException {
        long first = in.readNumber(Long.BYTES);
        return fields(() -> {
            long expiresAtMillis = timeBehind(first);
            byte[] name = in.readString();
            return new Field(name, in.readString(), expiresAtMillis);
        });
    }

    private long timeBehind(long first) throws IOException {
        long behind = in.readLength();
        return behind == 0 ? Field.NEVER : time(first + behind - 1);
    }

    private RedisValue expiringHashOfValkey() throws IOException {
        return fields(() -> {
            byte[] name = in.readString();
            byte[] value = in.readString();
            long time = in.readNumber(Long.BYTES);
            return new Field(name, value, time == -1 ? Field.NEVER : time(time));
        });
    }

    private RedisValue fields(Next<Field> next) throws IOException {
        return new RedisValue.Fields(counted(1, next));
    }

    /** A field, a value and a time in turn; 0 is none. */
    private RedisValue expiringHashInListpack() throws IOException {
        in.readNumber(Long.BYTES);
        List<byte[]> inTurn = packed(Listpack::read);
        checkMultiple(inTurn, 3);
        List<Field> fields = new ArrayList<>();
        for (int i = 0; i < inTurn.size(); i += 3) {
            fields.add(new Field(inTurn.get(i), inTurn.get(i + 1), timeOrNone(inTurn.get(i + 2))));
        }
        return new RedisValue.Fields(fields);
    }

    private static long timeOrNone(byte[] text) throws DumpException {
        long time = number(text);
        return time == 0 ? Field.NEVER : time(time);
    }

    private static long number(byte[] text) throws DumpException {
        try {
            return Long.parseLong(new String(text, US_ASCII));
        } catch (NumberFormatException e) {
            throw DumpException.damaged();
        }
    }

    private static long time(long millis) throws DumpException {
        if (millis < 0) {
            throw DumpException.damaged();
        }
        return millis;
    }
}
