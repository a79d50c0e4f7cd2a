package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.StringChanges.bytes;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.protocol.ClientRequest;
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
import io.murmur.security.Right;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * GET, SET, and all that is about a string as a whole, as a number, or by ranges of bytes.
 *
 * <p>What only reads is a read, at the connection's level. SET, SETEX, PSETEX and MSET are writes, at the connection's level, unless they
 * look before they write (NX, XX, GET, KEEPTTL) or say to the millisecond when to expire (EXAT, PXAT). All others are atomic.
 */
public final class StringCommands implements CommandGroup {

    /** What a write may say that is not atomic: {@link ClientRequest.Put}. 100 years. */
    private static final long MAX_MILLIS_TO_LIVE = 36_500L * 24 * 60 * 60 * 1000;

    private final Keyspace keyspace;
    private final int mostBytes;

    /**
     * @param mostBytes of a value
     */
    public StringCommands(Keyspace keyspace, int mostBytes) {
        this.keyspace = keyspace;
        this.mostBytes = mostBytes;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.STRING;
    }

    @Override
    public List<Command> commands() {
        KeyPlaces one = KeyPlaces.ONE;
        return List.of(
                Command.reading("get", 2, one, "1.0.0", "Returns the string value of a key.", this::get)
                        .with(Flag.FAST),
                Command.writing("set", -3, one, "1.0.0", "Sets the string value of a key.", this::set)
                        .with(Flag.DENYOOM),
                Command.writing("setnx", 3, one, "1.0.0", "Sets a key that does not exist.", this::setIfAbsent)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.writing("setex", 4, one, "2.0.0", "Sets a key, to expire in seconds.", setFor(Expiry.EX))
                        .with(Flag.DENYOOM),
                Command.writing("psetex", 4, one, "2.6.0", "Sets a key, to expire in milliseconds.", setFor(Expiry.PX))
                        .with(Flag.DENYOOM),
                Command.changing("getset", 3, one, "1.0.0", "Sets a key and returns what it held.", this::getAndSet)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.changing(
                                "getdel",
                                2,
                                one,
                                "6.2.0",
                                "Deletes a key and returns what it held.",
                                call -> change(call, StringChanges.getAndDelete()))
                        .with(Flag.FAST),
                Command.changing(
                                "getex",
                                -2,
                                one,
                                "6.2.0",
                                "Returns a key's value, and sets its expiry.",
                                this::getAndExpire)
                        .with(Flag.FAST),
                Command.reading("mget", -2, KeyPlaces.ALL, "1.0.0", "Returns the values of keys.", this::getAll)
                        .with(Flag.FAST),
                Command.writing("mset", -3, KeyPlaces.PAIRS, "1.0.1", "Sets keys, each on its own.", this::setAll)
                        .with(Flag.DENYOOM),
                Command.writing(
                                "msetnx",
                                -3,
                                KeyPlaces.PAIRS,
                                "1.0.1",
                                "Sets keys unless one of them exists.",
                                this::setAllIfAbsent)
                        .with(Flag.DENYOOM)
                        .wrappedBy(keyspace::atomically),
                Command.writing("append", 3, one, "2.0.0", "Appends to a key's value.", this::append)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.reading(
                                "strlen",
                                2,
                                one,
                                "2.2.0",
                                "Returns the length of a key's value.",
                                reading(found -> Reply.number(bytes(found).length)))
                        .with(Flag.FAST),
                Command.reading("getrange", 4, one, "2.4.0", "Returns a part of a key's value.", this::range),
                Command.reading("substr", 4, one, "1.0.0", "Returns a part of a key's value.", this::range),
                Command.writing("setrange", 4, one, "2.2.0", "Overwrites a part of a key's value.", this::setRange)
                        .with(Flag.DENYOOM),
                Command.changing("incr", 2, one, "1.0.0", "Adds one to a key's number.", by(request -> 1))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.changing("decr", 2, one, "1.0.0", "Takes one from a key's number.", by(request -> -1))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.changing("incrby", 3, one, "1.0.0", "Adds to a key's number.", by(StringCommands::added))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.changing("decrby", 3, one, "1.0.0", "Takes from a key's number.", by(StringCommands::taken))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.changing(
                                "incrbyfloat",
                                3,
                                one,
                                "2.6.0",
                                "Adds to a key's floating-point number.",
                                this::incrementByFloat)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.reading(
                        "lcs",
                        -3,
                        KeyPlaces.TWO,
                        "7.0.0",
                        "Returns the longest common subsequence of two keys' values.",
                        this::commonSubsequence),
                Command.reading("digest", 2, one, "8.4.0", "Returns the XXH3 digest of a string.", this::digest)
                        .with(Flag.FAST),
                Command.changing(
                                "delex",
                                -2,
                                one,
                                "8.4.0",
                                "Deletes a key if it holds a value, or does not.",
                                this::deleteIf)
                        .with(Flag.FAST),
                Command.changing(
                                "delifeq",
                                3,
                                one,
                                "9.0.0",
                                "Deletes a key if it holds a value.",
                                call -> delete(
                                        call, Condition.equal(call.request().word(2))))
                        .with(Flag.FAST),
                Command.writing(
                                "msetex",
                                -4,
                                new KeyPlaces(0, 0, 2, 1),
                                "8.4.0",
                                "Sets keys together, with one expiry.",
                                this::setAllWithOptions)
                        .with(Flag.DENYOOM, Flag.MOVABLEKEYS),
                Command.changing(
                                "increx",
                                -2,
                                one,
                                "8.8.0",
                                "Adds to a key's number within bounds, and sets when it expires.",
                                this::incrementWithinBounds)
                        .with(Flag.DENYOOM, Flag.FAST));
    }

    private void change(CommandCall call, ChangeFunction<Reply> change) {
        keyspace.change(call, call.request().word(1), change, call::answer);
    }

    private Command.Handler reading(Function<Cell.@Nullable Live, Reply> answer) {
        return call -> read(call, answer);
    }

    private void read(CommandCall call, Function<Cell.@Nullable Live, Reply> answer) {
        keyspace.get(call, call.request().word(1), found -> call.answer(answer.apply(found)));
    }

    private static Lifetime fresh(CommandCall call) {
        return Lifetime.of(call.cache());
    }

    private byte[] value(byte[] word) {
        if (word.length > mostBytes) {
            throw new CommandRefusal(StringChanges.TOO_LONG);
        }
        return word;
    }

    // ---- as a whole

    private void get(CommandCall call) {
        read(call, StringChanges::bulk);
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        SetOptions options = SetOptions.ofOne(request, 3);
        byte[] value = value(request.word(2));
        if (options.tellsFormer()) {
            requireRead(call);
        }
        Lifetime said = options.lifetime(request, keyspace);
        Lifetime lifetime = said == null ? fresh(call) : said;
        if (options.keepsExpiry()) {
            change(call, set(value, new Lifetime.Kept(lifetime), options));
        } else if (!options.condition().equals(Condition.ALWAYS) || options.tellsFormer()) {
            change(call, set(value, lifetime, options));
        } else {
            write(call, value, said);
        }
    }

    private static ChangeFunction<Reply> set(byte[] value, Lifetime lifetime, SetOptions options) {
        return options.tellsFormer()
                ? StringChanges.getAndSet(value, lifetime, options.condition())
                : StringChanges.set(value, lifetime, options.condition(), Reply.OK, Reply.NIL);
    }

    private static void requireRead(CommandCall call) {
        User user = call.session().user();
        if (user != null && !user.may(Right.READ, call.cache().name())) {
            throw new CommandRefusal("NOPERM this user has no permissions to access one of the keys used as arguments");
        }
    }

    /** A plain write, if it can say what is asked of it. */
    private void write(CommandCall call, byte[] value, @Nullable Lifetime lifetime) {
        long timeToLive = lifetime == null
                ? ClientRequest.TTL_OF_CACHE
                : lifetime instanceof Lifetime.In in && in.millis() <= MAX_MILLIS_TO_LIVE
                        ? in.millis()
                        : ClientRequest.TTL_NONE;
        if (lifetime != null && timeToLive == ClientRequest.TTL_NONE) {
            change(call, StringChanges.set(value, lifetime, Condition.ALWAYS, Reply.OK, Reply.NIL));
        } else {
            keyspace.put(call, call.request().word(1), value, timeToLive, () -> call.answer(Reply.OK));
        }
    }

    private void setIfAbsent(CommandCall call) {
        byte[] value = value(call.request().word(2));
        change(call, StringChanges.set(value, fresh(call), Condition.IF_ABSENT, Reply.ONE, Reply.ZERO));
    }

    private Command.Handler setFor(Expiry expiry) {
        return call -> {
            Lifetime lifetime = expiry.toWrite(call.request(), 2, keyspace);
            write(call, value(call.request().word(3)), lifetime);
        };
    }

    private void getAndSet(CommandCall call) {
        change(call, StringChanges.getAndSet(value(call.request().word(2)), fresh(call), Condition.ALWAYS));
    }

    private void getAndExpire(CommandCall call) {
        SetOptions options = SetOptions.ofReading(call.request());
        Lifetime said = options.persists() ? new Lifetime.At(Cell.NEVER) : options.lifetime(call.request(), keyspace);
        if (said != null) {
            change(call, StringChanges.getAndExpire(said));
        } else {
            get(call);
        }
    }

    // ---- many

    private void getAll(CommandCall call) {
        keyspace.getAll(
                call,
                call.request().words(1),
                found -> call.answer(new Reply.Items(
                        found.stream().map(StringChanges::bulkOrNil).toList())));
    }

    /** A key and the value it is to hold. */
    private record Pair(byte[] key, byte[] value) {}

    /** In the order of keys; of a key that is there twice with the last value. */
    private List<Pair> pairs(CommandRequest request) {
        if (request.size() % 2 == 0) {
            throw new CommandRefusal("ERR wrong number of arguments for '" + request.name() + "' command");
        }
        Map<byte[], Pair> pairs = new TreeMap<>(Arrays::compareUnsigned);
        for (int place = 1; place < request.size(); place += 2) {
            byte[] key = request.word(place);
            pairs.put(key, new Pair(key, value(request.word(place + 1))));
        }
        return List.copyOf(pairs.values());
    }

    private void setAll(CommandCall call) {
        List<byte[]> words = new ArrayList<>();
        for (Pair pair : pairs(call.request())) {
            words.add(pair.key());
            words.add(pair.value());
        }
        keyspace.putAll(call, words, ClientRequest.TTL_OF_CACHE, () -> call.answer(Reply.OK));
    }

    /**
     * Looks that none of the keys is there, then sets one after another where there is nothing still, and takes back what it has set when
     * there was something after all. In the order of keys: of two that want the same keys, one finds out with the first.
     */
    private void setAllIfAbsent(CommandCall call) {
        List<Pair> pairs = pairs(call.request());
        List<byte[]> keys = pairs.stream().map(Pair::key).toList();
        keyspace.changeAll(call, keys, StringChanges.reading(found -> found != null), found -> {
            if (found.contains(true)) {
                call.answer(Reply.ZERO);
            } else {
                setIfAbsent(call, pairs, 0);
            }
        });
    }

    private void setIfAbsent(CommandCall call, List<Pair> pairs, int next) {
        if (next == pairs.size()) {
            call.answer(Reply.ONE);
            return;
        }
        Pair pair = pairs.get(next);
        ChangeFunction<Reply> change =
                StringChanges.set(pair.value(), fresh(call), Condition.IF_ABSENT, Reply.ONE, Reply.ZERO);
        keyspace.change(call, pair.key(), change, done -> {
            if (done.equals(Reply.ONE)) {
                setIfAbsent(call, pairs, next + 1);
            } else {
                takeBack(call, pairs, next - 1);
            }
        });
    }

    private void takeBack(CommandCall call, List<Pair> pairs, int last) {
        if (last < 0) {
            call.answer(Reply.ZERO);
            return;
        }
        Pair pair = pairs.get(last);
        keyspace.change(call, pair.key(), removeIfStill(pair.value()), done -> takeBack(call, pairs, last - 1));
    }

    private static ChangeFunction<Boolean> removeIfStill(byte[] value) {
        return (current, now) -> current != null && Arrays.equals(current.value(), value)
                ? new Step.Remove<>(true)
                : new Step.Keep<>(false);
    }

    // ---- ranges

    private void append(CommandCall call) {
        change(call, StringChanges.append(call.request().word(2), fresh(call), mostBytes));
    }

    private void range(CommandCall call) {
        long start = call.request().integer(2);
        long end = call.request().integer(3);
        read(call, found -> new Reply.Bulk(StringChanges.range(bytes(found), start, end)));
    }

    private void setRange(CommandCall call) {
        long offset = call.request().integer(2);
        if (offset < 0) {
            throw new CommandRefusal("ERR offset is out of range");
        }
        change(call, StringChanges.setRange(offset, call.request().word(3), fresh(call), mostBytes));
    }

    // ---- numbers

    private interface By {
        long of(CommandRequest request);
    }

    private Command.Handler by(By by) {
        return call -> change(call, StringChanges.increment(by.of(call.request()), fresh(call)));
    }

    private static long added(CommandRequest request) {
        return request.integer(2);
    }

    private static long taken(CommandRequest request) {
        long by = request.integer(2);
        if (by == Long.MIN_VALUE) {
            throw new CommandRefusal("ERR decrement would overflow");
        }
        return -by;
    }

    private void incrementByFloat(CommandCall call) {
        LongDouble by = LongDouble.parse(call.request().word(2));
        if (by == null) {
            throw new CommandRefusal(CommandRefusal.NO_FLOAT);
        }
        change(call, StringChanges.increment(by, fresh(call)));
    }

    // ---- two

    private void commonSubsequence(CommandCall call) {
        CommandRequest request = call.request();
        boolean wantsLength = false;
        boolean wantsMatches = false;
        boolean withLengths = false;
        long leastLength = 0;
        for (int place = 3; place < request.size(); place++) {
            if (request.is(place, "LEN")) {
                wantsLength = true;
            } else if (request.is(place, "IDX")) {
                wantsMatches = true;
            } else if (request.is(place, "WITHMATCHLEN")) {
                withLengths = true;
            } else if (request.is(place, "MINMATCHLEN") && place + 1 < request.size()) {
                leastLength = request.integer(++place);
            } else {
                throw CommandRefusal.syntax();
            }
        }
        if (wantsLength && wantsMatches) {
            throw new CommandRefusal("ERR If you want both the length and indexes, please just use IDX.");
        }
        boolean lengthOnly = wantsLength;
        CommonMatches matches = wantsMatches ? new CommonMatches(leastLength, withLengths) : null;
        keyspace.getAll(call, request.words(1).subList(0, 2), found -> {
            if (!found.stream().allMatch(StringChanges::isStringOrAbsent)) {
                throw new CommandRefusal("ERR The specified keys must contain string values");
            }
            byte[] first = bytes(found.get(0));
            byte[] second = bytes(found.get(1));
            if (CommonSubsequence.isTooMuch(first, second)) {
                call.refuse(CommonSubsequence.TOO_LONG);
                return;
            }
            CommonSubsequence common = CommonSubsequence.of(first, second);
            call.answer(
                    matches != null
                            ? matches.of(common)
                            : lengthOnly ? Reply.number(common.length()) : new Reply.Bulk(common.bytes()));
        });
    }

    // ---- digests, conditional deletes, MSETEX and INCREX

    private void digest(CommandCall call) {
        keyspace.get(
                call,
                call.request().word(1),
                found -> call.answer(
                        found == null ? Reply.NIL : new Reply.Bulk(StringDigests.of(StringChanges.bytes(found)))));
    }

    private void deleteIf(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 2) {
            delete(call, Condition.ALWAYS);
            return;
        }
        Condition condition = request.size() == 4 ? SetOptions.comparison(request, 2) : null;
        if (condition == null) {
            throw new CommandRefusal("ERR wrong number of arguments for 'delex' command");
        }
        delete(call, current -> {
            if (!StringChanges.isStringOrAbsent(current)) {
                throw new CommandRefusal("ERR Key should be of string type if conditions are specified");
            }
            return condition.isMetBy(current);
        });
    }

    private void delete(CommandCall call, Condition condition) {
        ChangeFunction<Reply> change = (current, now) -> current != null && condition.isMetBy(current)
                ? new Step.Remove<>(Reply.ONE)
                : new Step.Keep<>(Reply.ZERO);
        keyspace.change(call, call.request().word(1), change, call::answer);
    }

    private void incrementWithinBounds(CommandCall call) {
        BoundedIncrement increment = BoundedIncrement.of(call.request(), keyspace);
        keyspace.change(call, call.request().word(1), increment.change(Lifetime.of(call.cache())), call::answer);
    }

    private void setAllWithOptions(CommandCall call) {
        CommandRequest request = call.request();
        String invalid = "ERR invalid numkeys value";
        long count = CommandRequest.integer(request.word(1), invalid);
        if (count < 1 || count > Integer.MAX_VALUE) {
            throw new CommandRefusal(invalid);
        }
        if (count * 2 + 2 > request.size()) {
            throw new CommandRefusal("ERR wrong number of key-value pairs");
        }
        int end = (int) count * 2 + 2;
        SetOptions options = SetOptions.ofMany(request, end, request.size());
        Lifetime said = options.lifetime(request, keyspace);
        Lifetime fresh = said == null ? Lifetime.of(call.cache()) : said;
        Lifetime lifetime = options.keepsExpiry() ? new Lifetime.Kept(fresh) : fresh;
        List<byte[]> keys = new ArrayList<>();
        for (int place = 2; place < end; place += 2) {
            keys.add(request.word(place));
            if (request.word(place + 1).length > mostBytes) {
                throw new CommandRefusal(StringChanges.TOO_LONG);
            }
        }
        keyspace.together(
                call,
                keys,
                staged -> {
                    List<Cell.Live> found = new ArrayList<>();
                    staged.getAll(call, keys, found::addAll);
                    if (!found.stream().allMatch(options.condition()::isMetBy)) {
                        return Reply.ZERO;
                    }
                    for (int i = 0; i < keys.size(); i++) {
                        byte[] value = request.word(2 * i + 3);
                        staged.change(
                                call,
                                keys.get(i),
                                StringChanges.set(value, lifetime, Condition.ALWAYS, Reply.OK, Reply.OK),
                                done -> {});
                    }
                    return Reply.ONE;
                },
                call::answer);
    }
}
