package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.TaggedValue;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandRefusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Converts between stored values and the values of dump files. */
public final class DumpedValue {

    private DumpedValue() {}

    /** @throws CommandRefusal when it is none: without elements, or with one twice */
    public static byte[] fromRedis(RedisValue dumped) {
        return switch (dumped) {
            case RedisValue.Text text -> CommandRefusal.string(text.bytes());
            case RedisValue.Elements elements -> {
                ElementList list = new ElementList();
                elements.elements().forEach(element -> list.push(new Word(element), false));
                yield of(list, elements.elements().size());
            }
            case RedisValue.Members members -> {
                MemberSet set = new MemberSet();
                members.members().forEach(each -> set.addUntil(new Word(each.member()), each.expiresAtMillis()));
                yield of(set, members.members().size());
            }
            case RedisValue.SortedMembers members -> {
                ScoredMembers set = new ScoredMembers();
                members.members().forEach(each -> set.put(new Word(each.member()), each.score()));
                yield of(set, members.members().size());
            }
            case RedisValue.Fields fields -> {
                HashFields hash = new HashFields();
                fields.fields().forEach(each -> hash.put(new Word(each.name()), each.value(), each.expiresAtMillis()));
                yield of(hash, fields.fields().size());
            }
        };
    }

    private static byte[] of(HeldCollection collection, int parts) {
        if (parts == 0 || collection.size() != parts) {
            throw new CommandRefusal("ERR Bad data format");
        }
        return collection.value();
    }

    /** Returns what a key holds, to be written as Redis does. */
    public static RedisValue toRedis(Cell.Live held, long nowMillis) {
        TaggedValue.Kind kind = TaggedValue.kindOf(held.value());
        return switch (kind) {
            case null -> new RedisValue.Text(held.value());
            case LIST ->
                new RedisValue.Elements(bytes(ElementList.of(held, nowMillis).elements()));
            case SET, EXPIRING_SET -> {
                List<RedisValue.Member> members = new ArrayList<>();
                MemberSet.of(held, nowMillis)
                        .each((member, expiresAtMillis) ->
                                members.add(new RedisValue.Member(member.bytes(), expiresAtMillis)));
                yield new RedisValue.Members(members);
            }
            case SORTED_SET ->
                new RedisValue.SortedMembers(ScoredMembers.of(held, nowMillis).sorted().stream()
                        .map(each -> new RedisValue.ScoredMember(each.member().bytes(), each.score()))
                        .toList());
            case HASH -> {
                HashFields hash = HashFields.of(held, nowMillis);
                yield new RedisValue.Fields(hash.names().stream()
                        .map(name -> field(name, Objects.requireNonNull(hash.get(name))))
                        .toList());
            }
            case LOCK, DECISION -> throw new IllegalStateException("no client sees one");
        };
    }

    private static RedisValue.Field field(Word name, HashFields.Field field) {
        return new RedisValue.Field(name.bytes(), field.value(), field.expiresAtMillis());
    }

    private static List<byte[]> bytes(List<Word> words) {
        return words.stream().map(Word::bytes).toList();
    }
}
