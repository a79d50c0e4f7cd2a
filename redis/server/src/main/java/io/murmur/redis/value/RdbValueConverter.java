package io.murmur.redis.value;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ElementList;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.collection.ScoredMembers;
import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandException;
import java.util.ArrayList;
import java.util.List;

/** Converts between stored values and the values of dump files. */
public final class RdbValueConverter {

    private RdbValueConverter() {}

    /**
     * Converts an RDB value to Murmur's storage encoding.
     *
     * @throws CommandException if a collection is empty or has duplicate fields or members
     */
    public static TypedValue fromRedis(RedisValue dumped, PageContext pages) {
        return switch (dumped) {
            case RedisValue.Text text -> StringValue.encode(text.bytes(), pages);
            case RedisValue.Elements elements -> {
                ElementList list = ElementList.empty(pages);
                elements.elements().forEach(element -> list.push(new BinaryString(element), false));
                yield of(list, elements.elements().size());
            }
            case RedisValue.Members members -> {
                MemberSet set = MemberSet.empty(pages);
                members.members()
                        .forEach(each -> set.addUntil(new BinaryString(each.member()), each.expiresAtMillis()));
                yield of(set, members.members().size());
            }
            case RedisValue.SortedMembers members -> {
                ScoredMembers set = ScoredMembers.empty(pages);
                members.members().forEach(each -> set.put(new BinaryString(each.member()), each.score()));
                yield of(set, members.members().size());
            }
            case RedisValue.Stream source -> {
                EntryStream stream = EntryStream.empty(pages);
                RdbStreamConverter.restore(source, stream);
                yield stream.encode();
            }
            case RedisValue.Fields fields -> {
                HashFields hash = HashFields.empty(pages);
                fields.fields()
                        .forEach(each -> hash.put(new BinaryString(each.name()), each.value(), each.expiresAtMillis()));
                yield of(hash, fields.fields().size());
            }
        };
    }

    private static TypedValue of(StoredCollection collection, int expectedSize) {
        check(expectedSize != 0 && collection.size() == expectedSize, "ERR Bad data format");
        return collection.encode();
    }

    /** Converts a stored value to an RDB value, omitting expired fields and members. */
    public static RedisValue toRedis(Cell.Live cell, long nowMillis, PageContext pages) {
        return switch (cell.kind()) {
            case STRING -> new RedisValue.Text(cell.bytes());
            case PAGED_STRING -> {
                StringValue string = StringValue.of(cell, pages);
                yield new RedisValue.Text(string.read(0, string.size()));
            }
            case LIST, PAGED_LIST ->
                new RedisValue.Elements(
                        bytes(ElementList.of(cell, nowMillis, pages).elements()));
            case SET, PAGED_SET, EXPIRING_SET -> {
                List<RedisValue.Member> members = new ArrayList<>();
                MemberSet.of(cell, nowMillis, pages)
                        .forEach((name, expiresAtMillis) -> members.add(member(name, expiresAtMillis)));
                yield new RedisValue.Members(members);
            }
            case SORTED_SET, PAGED_SORTED_SET ->
                new RedisValue.SortedMembers(ScoredMembers.of(cell, nowMillis, pages).sorted().stream()
                        .map(RdbValueConverter::scoredMember)
                        .toList());
            case HASH, PAGED_HASH -> {
                List<RedisValue.Field> fields = new ArrayList<>();
                HashFields.of(cell, nowMillis, pages).forEach((name, field) -> fields.add(field(name, field)));
                yield new RedisValue.Fields(fields);
            }
            case STREAM -> RdbStreamConverter.toRedis(EntryStream.of(cell, nowMillis, pages));
            default -> throw new IllegalStateException("cannot dump a value of kind " + cell.kind());
        };
    }

    static RedisValue.Member member(BinaryString name, long expiresAtMillis) {
        return new RedisValue.Member(name.bytes(), expiresAtMillis);
    }

    static RedisValue.ScoredMember scoredMember(ScoredMembers.Scored scored) {
        return new RedisValue.ScoredMember(scored.member().bytes(), scored.score());
    }

    static RedisValue.Field field(BinaryString name, HashFields.Field field) {
        return new RedisValue.Field(name.bytes(), field.value(), field.expiresAtMillis());
    }

    private static List<byte[]> bytes(List<BinaryString> words) {
        return words.stream().map(BinaryString::bytes).toList();
    }
}
