package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.ListCommands.bulk;
import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;
import static io.murmur.redis.resp.CommandException.require;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Lists;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.HashFields.Field;
import io.murmur.model.Cell;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Implements the hash commands, such as HSET and HGETALL. See {@link FieldExpiryCommands} for field expiry. */
public final class HashCommands implements CommandGroup {

    private final CollectionAccessor<HashFields> hashes;
    private final RandomGenerator random;

    /**
     * Creates the hash commands.
     *
     * @param random must be thread-safe
     */
    public HashCommands(Keyspace keyspace, RandomGenerator random) {
        this.hashes = new CollectionAccessor<>(keyspace, HashFields::of);
        this.random = random;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("hset", call -> set(call, true));
        handlers.add("hmset", call -> set(call, false));
        handlers.add("hsetnx", this::setIfAbsent);
        handlers.add("hdel", this::delete);
        handlers.add("hincrby", this::increment);
        handlers.add("hincrbyfloat", this::incrementByFloat);
        handlers.add("hget", this::get);
        handlers.add("hmget", this::getAll);
        handlers.add("hgetall", call -> selectAll(call, HashCommands::pairs));
        handlers.add("hkeys", call -> selectAll(call, HashCommands::names));
        handlers.add("hvals", call -> selectAll(call, HashCommands::values));
        handlers.add("hlen", call -> hashes.read(call, hash -> Reply.number(hash.size())));
        handlers.add("hstrlen", this::length);
        handlers.add("hexists", this::exists);
        handlers.add("hrandfield", this::randomFields);
        handlers.add("hscan", this::scan);
    }

    static Reply value(HashFields hash, BinaryString name) {
        byte[] value = hash.value(name);
        return value == null ? Reply.NIL : new Reply.Bulk(value);
    }

    static BinaryString word(CommandCall call, int index) {
        return new BinaryString(call.request().argument(index));
    }

    /** Returns a view of arguments as binary strings. */
    static List<BinaryString> words(List<byte[]> arguments) {
        return Lists.transform(arguments, BinaryString::new);
    }

    /** Returns the names in a list of alternating names and values. */
    static List<BinaryString> namesOfPairs(List<byte[]> pairs) {
        List<BinaryString> names = new ArrayList<>(pairs.size() / 2);
        for (int i = 0; i < pairs.size(); i += 2) {
            names.add(new BinaryString(pairs.get(i)));
        }
        return names;
    }

    // ---- writes

    private void set(CommandCall call, boolean returnsCount) {
        CommandRequest request = call.request();
        if (request.size() % 2 != 0) {
            throw CommandException.arity(request.name());
        }
        List<BinaryString> names = namesOfPairs(request.arguments(2));
        hashes.update(call, hash -> {
            hash.prefetchForChange(names);
            int created = 0;
            for (int i = 0; i < names.size(); i++) {
                created += hash.put(names.get(i), request.argument(3 + 2 * i), Cell.NEVER) ? 1 : 0;
            }
            return returnsCount ? Reply.number(created) : Reply.OK;
        });
    }

    private void setIfAbsent(CommandCall call) {
        BinaryString name = word(call, 2);
        hashes.update(call, hash -> {
            if (hash.contains(name)) {
                return Reply.ZERO;
            }
            hash.put(name, call.request().argument(3), Cell.NEVER);
            return Reply.ONE;
        });
    }

    private void delete(CommandCall call) {
        List<BinaryString> names = words(call.request().arguments(2));
        hashes.update(call, hash -> Reply.number(hash.removeAll(names)));
    }

    private void increment(CommandCall call) {
        BinaryString name = word(call, 2);
        long delta = call.request().integer(3);
        hashes.update(call, hash -> {
            Field field = hash.get(name);
            long previous =
                    field == null ? 0 : CommandRequest.integer(field.value(), "ERR hash value is not an integer");
            if (delta > 0 ? previous > Long.MAX_VALUE - delta : previous < Long.MIN_VALUE - delta) {
                throw new CommandException(StringUpdates.WOULD_OVERFLOW);
            }
            hash.put(name, Long.toString(previous + delta).getBytes(US_ASCII), expiry(field));
            return Reply.number(previous + delta);
        });
    }

    private void incrementByFloat(CommandCall call) {
        BinaryString name = word(call, 2);
        LongDouble delta = require(LongDouble.parse(call.request().argument(3)), CommandException.NOT_A_FLOAT);
        check(delta.isFinite(), "ERR value is NaN or Infinity");
        hashes.update(call, hash -> {
            Field field = hash.get(name);
            LongDouble previous = require(
                    field == null ? LongDouble.ZERO : LongDouble.parse(field.value()), "ERR hash value is not a float");
            LongDouble sum = require(previous.plus(delta), StringUpdates.NAN_OR_INFINITY);
            hash.put(name, sum.format(), expiry(field));
            return new Reply.Bulk(sum.format());
        });
    }

    static long expiry(@Nullable Field field) {
        return field == null ? Cell.NEVER : field.expiresAtMillis();
    }

    // ---- reads

    private void get(CommandCall call) {
        hashes.read(call, hash -> value(hash, word(call, 2)));
    }

    private void getAll(CommandCall call) {
        List<BinaryString> names = words(call.request().arguments(2));
        hashes.read(call, hash -> {
            hash.prefetch(names);
            return Reply.arrayOf(names, name -> value(hash, name));
        });
    }

    private void selectAll(CommandCall call, Selection.Reader<HashFields> reader) {
        hashes.select(call, hash -> new Selection<>(hash.size(), hash.positions(), reader));
    }

    private static Reply pairs(HashFields hash, int from, int to) {
        List<Map.Entry<Reply, Reply>> pairs = new ArrayList<>();
        hash.forEach(from, to, true, (name, field) -> pairs.add(Map.entry(bulk(name), new Reply.Bulk(field.value()))));
        return new Reply.Pairs(pairs);
    }

    private static Reply names(HashFields hash, int from, int to) {
        List<Reply> names = new ArrayList<>();
        hash.forEach(from, to, false, (name, field) -> names.add(bulk(name)));
        return new Reply.Array(names);
    }

    private static Reply values(HashFields hash, int from, int to) {
        List<Reply> values = new ArrayList<>();
        hash.forEach(from, to, true, (name, field) -> values.add(new Reply.Bulk(field.value())));
        return new Reply.Array(values);
    }

    private void length(CommandCall call) {
        hashes.read(call, hash -> {
            byte[] value = hash.value(word(call, 2));
            return Reply.number(value == null ? 0 : value.length);
        });
    }

    private void exists(CommandCall call) {
        hashes.read(call, hash -> hash.contains(word(call, 2)) ? Reply.ONE : Reply.ZERO);
    }

    private void randomFields(CommandCall call) {
        CommandRequest request = call.request();
        boolean withValues = request.size() == 4 && request.is(3, "WITHVALUES");
        checkSyntax(request.size() < 4 || withValues);
        RandomChoice choice = new RandomChoice(call, random);
        if (request.size() == 2) {
            hashes.read(call, choice::one);
            return;
        }
        long count = RandomChoice.count(request, 2, withValues);
        hashes.read(call, hash -> {
            List<BinaryString> chosen = choice.of(hash, count);
            return withValues
                    ? RandomChoice.rows(hash, chosen, name -> value(hash, name))
                    : ListCommands.arrayReply(chosen);
        });
    }

    private void scan(CommandCall call) {
        CollectionScan scan = new CollectionScan(call.request());
        hashes.read(
                call,
                hash -> scan.nextPage(
                        hash,
                        name -> scan.hasNoValues() ? List.of(bulk(name)) : List.of(bulk(name), value(hash, name))));
    }
}
