package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.model.Cell;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.value.HashFields;
import io.murmur.redis.value.HashFields.Field;
import io.murmur.redis.value.Word;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** HSET, HGETALL, HINCRBY and the like: the fields of hashes. What is about their expiry is in {@link FieldExpiryCommands}. */
public final class HashCommands implements CommandGroup {

    private final CollectionKeys<HashFields> hashes;
    private final RandomGenerator random;

    /** @param random for any thread */
    public HashCommands(Keyspace keyspace, RandomGenerator random) {
        this.hashes = new CollectionKeys<>(keyspace, HashFields::of);
        this.random = random;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.HASH;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                writing("hset", -4, "2.0.0", "Sets fields of a hash.", call -> set(call, true))
                        .with(Flag.DENYOOM, Flag.FAST),
                writing("hmset", -4, "2.0.0", "Sets fields of a hash.", call -> set(call, false))
                        .with(Flag.DENYOOM, Flag.FAST),
                writing("hsetnx", 4, "2.0.0", "Sets a field that does not exist.", this::setIfAbsent)
                        .with(Flag.DENYOOM, Flag.FAST),
                writing("hdel", -3, "2.0.0", "Deletes fields of a hash.", this::delete)
                        .with(Flag.FAST),
                changing("hincrby", 4, "2.0.0", "Adds to a field's number.", this::increment)
                        .with(Flag.DENYOOM, Flag.FAST),
                changing("hincrbyfloat", 4, "2.6.0", "Adds to a field's floating-point number.", this::incrementByFloat)
                        .with(Flag.DENYOOM, Flag.FAST),
                reading("hget", 3, "2.0.0", "Returns the value of a field.", this::get)
                        .with(Flag.FAST),
                reading("hmget", -3, "2.0.0", "Returns the values of fields.", this::getAll)
                        .with(Flag.FAST),
                reading(
                        "hgetall",
                        2,
                        "2.0.0",
                        "Returns all fields and their values.",
                        call -> hashes.read(call, HashCommands::all)),
                reading(
                        "hkeys",
                        2,
                        "2.0.0",
                        "Returns the names of all fields.",
                        call -> hashes.read(
                                call,
                                hash -> new Reply.Items(hash.names().stream()
                                        .map(HashCommands::bulk)
                                        .toList()))),
                reading(
                        "hvals",
                        2,
                        "2.0.0",
                        "Returns the values of all fields.",
                        call -> hashes.read(
                                call,
                                hash -> new Reply.Items(hash.names().stream()
                                        .map(name -> value(hash, name))
                                        .toList()))),
                reading(
                                "hlen",
                                2,
                                "2.0.0",
                                "Counts the fields.",
                                call -> hashes.read(call, hash -> Reply.number(hash.size())))
                        .with(Flag.FAST),
                reading("hstrlen", 3, "3.2.0", "Returns the length of a field's value.", this::length)
                        .with(Flag.FAST),
                reading("hexists", 3, "2.0.0", "Returns whether a field exists.", this::exists)
                        .with(Flag.FAST),
                reading("hrandfield", -2, "6.2.0", "Returns some fields.", this::some),
                reading("hscan", -3, "2.8.0", "Goes through the fields.", this::scan));
    }

    static Command reading(String name, int arity, String since, String summary, Command.Handler handler) {
        return Command.reading(name, arity, KeyPlaces.ONE, since, summary, handler);
    }

    static Command writing(String name, int arity, String since, String summary, Command.Handler handler) {
        return Command.writing(name, arity, KeyPlaces.ONE, since, summary, handler);
    }

    static Command changing(String name, int arity, String since, String summary, Command.Handler handler) {
        return Command.changing(name, arity, KeyPlaces.ONE, since, summary, handler);
    }

    private static Reply bulk(Word word) {
        return new Reply.Bulk(word.bytes());
    }

    static Reply value(HashFields hash, Word name) {
        byte[] value = hash.value(name);
        return value == null ? Reply.NIL : new Reply.Bulk(value);
    }

    static Word word(CommandCall call, int place) {
        return new Word(call.request().word(place));
    }

    // ---- changes

    private void set(CommandCall call, boolean tellsNumber) {
        CommandRequest request = call.request();
        if (request.size() % 2 != 0) {
            throw new CommandRefusal("ERR wrong number of arguments for '" + request.name() + "' command");
        }
        hashes.change(call, hash -> {
            int created = 0;
            for (int place = 2; place < request.size(); place += 2) {
                created += hash.put(new Word(request.word(place)), request.word(place + 1), Cell.NEVER) ? 1 : 0;
            }
            return tellsNumber ? Reply.number(created) : Reply.OK;
        });
    }

    private void setIfAbsent(CommandCall call) {
        Word name = word(call, 2);
        hashes.change(call, hash -> {
            if (hash.get(name) != null) {
                return Reply.ZERO;
            }
            hash.put(name, call.request().word(3), Cell.NEVER);
            return Reply.ONE;
        });
    }

    private void delete(CommandCall call) {
        List<byte[]> names = call.request().words(2);
        hashes.change(
                call,
                hash -> Reply.number(names.stream()
                        .filter(name -> hash.remove(new Word(name)))
                        .count()));
    }

    private void increment(CommandCall call) {
        Word name = word(call, 2);
        long by = call.request().integer(3);
        hashes.change(call, hash -> {
            Field field = hash.get(name);
            long former = field == null ? 0 : CommandRequest.integer(field.value(), "ERR hash value is not an integer");
            if (by > 0 ? former > Long.MAX_VALUE - by : former < Long.MIN_VALUE - by) {
                throw new CommandRefusal(StringChanges.WOULD_OVERFLOW);
            }
            hash.put(name, Long.toString(former + by).getBytes(US_ASCII), expiry(field));
            return Reply.number(former + by);
        });
    }

    private void incrementByFloat(CommandCall call) {
        Word name = word(call, 2);
        LongDouble by = LongDouble.parse(call.request().word(3));
        if (by == null) {
            throw new CommandRefusal(CommandRefusal.NO_FLOAT);
        }
        if (!by.isFinite()) {
            throw new CommandRefusal("ERR value is NaN or Infinity");
        }
        hashes.change(call, hash -> {
            Field field = hash.get(name);
            LongDouble former = field == null ? LongDouble.ZERO : LongDouble.parse(field.value());
            if (former == null) {
                throw new CommandRefusal("ERR hash value is not a float");
            }
            LongDouble sum = former.plus(by);
            if (sum == null) {
                throw new CommandRefusal(StringChanges.NO_NUMBER);
            }
            hash.put(name, sum.decimals(), expiry(field));
            return new Reply.Bulk(sum.decimals());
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
        List<byte[]> names = call.request().words(2);
        hashes.read(
                call,
                hash -> new Reply.Items(
                        names.stream().map(name -> value(hash, new Word(name))).toList()));
    }

    private static Reply all(HashFields hash) {
        List<Map.Entry<Reply, Reply>> pairs = new ArrayList<>();
        hash.names().forEach(name -> pairs.add(new SimpleImmutableEntry<>(bulk(name), value(hash, name))));
        return new Reply.Pairs(pairs);
    }

    private void length(CommandCall call) {
        hashes.read(call, hash -> {
            byte[] value = hash.value(word(call, 2));
            return Reply.number(value == null ? 0 : value.length);
        });
    }

    private void exists(CommandCall call) {
        hashes.read(call, hash -> hash.get(word(call, 2)) == null ? Reply.ZERO : Reply.ONE);
    }

    private void some(CommandCall call) {
        CommandRequest request = call.request();
        boolean withValues = request.size() == 4 && request.is(3, "WITHVALUES");
        if (request.size() > 4 || (request.size() == 4 && !withValues)) {
            throw CommandRefusal.syntax();
        }
        if (request.size() == 2) {
            hashes.read(call, hash -> {
                List<Word> one = RandomChoice.of(hash.names(), 1, random);
                return one.isEmpty() ? Reply.NIL : bulk(one.get(0));
            });
            return;
        }
        long count = RandomChoice.count(request, 2, withValues);
        hashes.read(call, hash -> {
            List<Word> chosen = RandomChoice.of(hash.names(), count, random);
            return withValues
                    ? new Reply.Rows(chosen.stream()
                            .map(name -> List.of(bulk(name), value(hash, name)))
                            .toList())
                    : new Reply.Items(chosen.stream().map(HashCommands::bulk).toList());
        });
    }

    private void scan(CommandCall call) {
        CollectionScan scan = new CollectionScan(call.request());
        hashes.read(
                call,
                hash -> scan.of(
                        hash.names(),
                        name -> scan.hasNoValues() ? List.of(bulk(name)) : List.of(bulk(name), value(hash, name))));
    }
}
