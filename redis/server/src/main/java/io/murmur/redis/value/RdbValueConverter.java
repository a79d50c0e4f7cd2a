package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Converts between stored values and the values of dump files. */
public final class RdbValueConverter {

    private RdbValueConverter() {}

    /**
     * Converts an RDB value to Murmur's storage encoding.
     *
     * @throws CommandException if a collection is empty or has duplicate fields or members
     */
    public static byte[] fromRedis(RedisValue dumped) {
        return switch (dumped) {
            case RedisValue.Text text -> CommandException.checkStringValue(text.bytes());
            case RedisValue.Elements elements -> {
                ElementList list = new ElementList();
                elements.elements().forEach(element -> list.push(new BinaryString(element), false));
                yield of(list, elements.elements().size());
            }
            case RedisValue.Members members -> {
                MemberSet set = new MemberSet();
                members.members()
                        .forEach(each -> set.addUntil(new BinaryString(each.member()), each.expiresAtMillis()));
                yield of(set, members.members().size());
            }
            case RedisValue.SortedMembers members -> {
                ScoredMembers set = new ScoredMembers();
                members.members().forEach(each -> set.put(new BinaryString(each.member()), each.score()));
                yield of(set, members.members().size());
            }
            case RedisValue.Fields fields -> {
                HashFields hash = new HashFields();
                fields.fields()
                        .forEach(each -> hash.put(new BinaryString(each.name()), each.value(), each.expiresAtMillis()));
                yield of(hash, fields.fields().size());
            }
        };
    }

    private static byte[] of(RedisCollection collection, int expectedSize) {
        if (expectedSize == 0 || collection.size() != expectedSize) {
            throw new CommandException("ERR Bad data format");
        }
        return collection.encode();
    }

    /** Converts a stored value to an RDB value, omitting expired fields and members. */
    public static RedisValue toRedis(Cell.Live cell, long nowMillis) {
        TypedValue.Kind kind = TypedValue.kindOf(cell.value());
        return switch (kind) {
            case null -> new RedisValue.Text(cell.value());
            case LIST ->
                new RedisValue.Elements(bytes(ElementList.of(cell, nowMillis).elements()));
            case SET, EXPIRING_SET -> {
                List<RedisValue.Member> members = new ArrayList<>();
                MemberSet.of(cell, nowMillis)
                        .forEach((member, expiresAtMillis) ->
                                members.add(new RedisValue.Member(member.bytes(), expiresAtMillis)));
                yield new RedisValue.Members(members);
            }
            case SORTED_SET ->
                new RedisValue.SortedMembers(ScoredMembers.of(cell, nowMillis).sorted().stream()
                        .map(each -> new RedisValue.ScoredMember(each.member().bytes(), each.score()))
                        .toList());
            case HASH -> {
                HashFields hash = HashFields.of(cell, nowMillis);
                yield new RedisValue.Fields(hash.names().stream()
                        .map(name -> field(name, Objects.requireNonNull(hash.get(name))))
                        .toList());
            }
            case LOCK, DECISION, TAG_ENVELOPE, PAGED_HASH, PAGED_SET, PAGED_SORTED_SET, PAGED_LIST, STREAM ->
                throw new IllegalStateException("cannot dump an internal value");
        };
    }

    private static RedisValue.Field field(BinaryString name, HashFields.Field field) {
        return new RedisValue.Field(name.bytes(), field.value(), field.expiresAtMillis());
    }

    private static List<byte[]> bytes(List<BinaryString> words) {
        return words.stream().map(BinaryString::bytes).toList();
    }
}
