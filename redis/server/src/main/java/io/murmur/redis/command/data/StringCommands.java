package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Cell;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements the string commands, such as GET, SET, INCR and GETRANGE.
 *
 * <p>Read-only commands use the connection's read level. SET, SETEX and PSETEX are plain writes at the
 * connection's write level, unless they depend on the current value (NX, XX, GET, KEEPTTL) or set an absolute expiry
 * time (EXAT, PXAT). For MSET, see {@link Keyspace#putAll}. All other writes are atomic operations.
 */
public final class StringCommands implements CommandGroup {

    /** The longest TTL that a plain write ({@link ClientRequest.Put}) supports: 100 years. */
    private static final long MAX_MILLIS_TO_LIVE = 36_500L * 24 * 60 * 60 * 1000;

    private final Keyspace keyspace;
    private final CollectionAccessor<StringValue> strings;
    private final int maxBytes;
    private final int maxLength;

    /**
     * Creates the string commands.
     *
     * @param maxBytes the maximum size of a value, in bytes
     */
    public StringCommands(Keyspace keyspace, int maxBytes) {
        this.keyspace = keyspace;
        this.strings = new CollectionAccessor<>(keyspace, StringKey.DECODER);
        this.maxBytes = maxBytes;
        this.maxLength = StringUpdates.maxLength(maxBytes);
    }

    @Override
    public List<Command> commands() {
        KeyPositions one = KeyPositions.ONE;
        return List.of(
                Command.reading("get", 2, one, "1.0.0", "Returns the string value of a key.", this::get)
                        .with(Flag.FAST),
                Command.writing("set", -3, one, "1.0.0", "Sets the string value of a key.", this::set)
                        .with(Flag.DENYOOM),
                Command.writing("setnx", 3, one, "1.0.0", "Sets a key that does not exist.", this::setIfAbsent)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.writing(
                                "setex",
                                4,
                                one,
                                "2.0.0",
                                "Sets a key with a TTL in seconds.",
                                setWithExpiry(ExpiryOption.EX))
                        .with(Flag.DENYOOM),
                Command.writing(
                                "psetex",
                                4,
                                one,
                                "2.6.0",
                                "Sets a key with a TTL in milliseconds.",
                                setWithExpiry(ExpiryOption.PX))
                        .with(Flag.DENYOOM),
                Command.readWrite(
                                "getset",
                                3,
                                one,
                                "1.0.0",
                                "Sets a key and returns its previous value.",
                                this::getAndSet)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.readWrite(
                                "getdel",
                                2,
                                one,
                                "6.2.0",
                                "Deletes a key and returns its value.",
                                call -> update(call, StringUpdates.getAndDelete(key(call))))
                        .with(Flag.FAST),
                Command.readWrite(
                                "getex",
                                -2,
                                one,
                                "6.2.0",
                                "Returns a key's value, and sets its expiry.",
                                this::getAndExpire)
                        .with(Flag.FAST),
                Command.reading("mget", -2, KeyPositions.ALL, "1.0.0", "Returns the values of keys.", this::getAll)
                        .with(Flag.FAST),
                Command.writing(
                                "mset",
                                -3,
                                KeyPositions.PAIRS,
                                "1.0.1",
                                "Sets multiple keys.",
                                call -> setAll(call, pairs(call.request()), Reply.OK))
                        .with(Flag.DENYOOM),
                Command.writing(
                                "msetnx",
                                -3,
                                KeyPositions.PAIRS,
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
                                call -> strings.read(call, string -> Reply.number(string.size())))
                        .with(Flag.FAST),
                Command.reading("getrange", 4, one, "2.4.0", "Returns a substring of a key's value.", this::range),
                Command.reading("substr", 4, one, "1.0.0", "Returns a substring of a key's value.", this::range),
                Command.writing("setrange", 4, one, "2.2.0", "Overwrites a part of a key's value.", this::setRange)
                        .with(Flag.DENYOOM),
                Command.readWrite("incr", 2, one, "1.0.0", "Increments a key's value by one.", by(request -> 1))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.readWrite("decr", 2, one, "1.0.0", "Decrements a key's value by one.", by(request -> -1))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.readWrite(
                                "incrby",
                                3,
                                one,
                                "1.0.0",
                                "Increments a value by an integer.",
                                by(StringCommands::parseIncrement))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.readWrite(
                                "decrby",
                                3,
                                one,
                                "1.0.0",
                                "Decrements a value by an integer.",
                                by(StringCommands::parseDecrement))
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.readWrite(
                                "incrbyfloat",
                                3,
                                one,
                                "2.6.0",
                                "Increments a value by a floating-point number.",
                                this::incrementByFloat)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.reading(
                        "lcs",
                        -3,
                        KeyPositions.TWO,
                        "7.0.0",
                        "Returns the longest common subsequence of two keys' values.",
                        this::commonSubsequence),
                Command.reading("digest", 2, one, "8.4.0", "Returns the XXH3 digest of a string.", this::digest)
                        .with(Flag.FAST),
                Command.readWrite(
                                "delex",
                                -2,
                                one,
                                "8.4.0",
                                "Deletes a key if its value meets a condition.",
                                this::deleteIf)
                        .with(Flag.FAST),
                Command.readWrite(
                                "delifeq",
                                3,
                                one,
                                "9.0.0",
                                "Deletes a key if it has the given value.",
                                call -> delete(
                                        call, Condition.equal(call.request().argument(2))))
                        .with(Flag.FAST),
                Command.writing(
                                "msetex",
                                -4,
                                new KeyPositions(0, 0, 2, 1),
                                "8.4.0",
                                "Atomically sets multiple keys with one expiry.",
                                this::setAllWithOptions)
                        .with(Flag.DENYOOM, Flag.MOVABLEKEYS),
                Command.readWrite(
                                "increx",
                                -2,
                                one,
                                "8.8.0",
                                "Increments a value within bounds and sets its expiry.",
                                this::incrementWithinBounds)
                        .with(Flag.DENYOOM, Flag.FAST));
    }

    private void update(CommandCall call, UpdateFunction<Reply> change) {
        keyspace.update(call, call.request().argument(1), change, call::reply);
    }

    private StringKey key(CommandCall call) {
        return new StringKey(keyspace, call, call.request().argument(1));
    }

    private void read(CommandCall call, Function<Cell.@Nullable Live, Reply> toReply) {
        keyspace.read(call, call.request().argument(1), toReply, call::reply);
    }

    private static Expiry defaultExpiry(CommandCall call) {
        return Expiry.of(call.cache());
    }

    private byte[] value(byte[] argument) {
        check(argument.length <= maxBytes, StringUpdates.TOO_LONG);
        return argument;
    }

    // ---- GET and SET

    private void get(CommandCall call) {
        keyspace.get(call, call.request().argument(1), found -> {
            if (StringUpdates.isPaged(found)) {
                read(call, key(call)::bulk);
            } else {
                call.reply(StringUpdates.flatBulk(found));
            }
        });
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        SetOptions options = SetOptions.parseSet(request, 3);
        byte[] value = value(request.argument(2));

        Expiry requested = options.lifetime(request, keyspace);
        Expiry lifetime = requested == null ? defaultExpiry(call) : requested;
        if (options.keepsExpiry()) {
            update(call, set(key(call), value, new Expiry.KeepTtl(lifetime), options));
        } else if (!options.condition().equals(Condition.ALWAYS) || options.returnsPrevious()) {
            update(call, set(key(call), value, lifetime, options));
        } else {
            write(call, value, requested);
        }
    }

    private static UpdateFunction<Reply> set(StringKey key, byte[] value, Expiry lifetime, SetOptions options) {
        return options.returnsPrevious()
                ? StringUpdates.getAndSet(key, value, lifetime, options.condition())
                : StringUpdates.set(key, value, lifetime, options.condition(), Reply.OK, Reply.NIL);
    }

    /**
     * Sets the command's key unconditionally. Uses a plain write, or an atomic operation if the expiry is an absolute
     * time or a TTL of more than 100 years.
     */
    private void write(CommandCall call, byte[] value, @Nullable Expiry lifetime) {
        long timeToLive = lifetime == null
                ? ClientRequest.TTL_CACHE_DEFAULT
                : lifetime instanceof Expiry.In in && in.millis() <= MAX_MILLIS_TO_LIVE
                        ? in.millis()
                        : ClientRequest.TTL_NONE;
        if (lifetime != null && timeToLive == ClientRequest.TTL_NONE) {
            UpdateFunction<Reply> set =
                    StringUpdates.set(key(call), value, lifetime, Condition.ALWAYS, Reply.OK, Reply.NIL);
            update(call, (current, now) -> withoutTags(set.apply(current, now)));
        } else {
            keyspace.put(call, call.request().argument(1), value, timeToLive, () -> call.reply(Reply.OK));
        }
    }

    private static Update<Reply> withoutTags(Update<Reply> update) {
        return update instanceof Update.Put<Reply> put
                ? new Update.Put<>(put.value(), put.expiresAtMillis(), put.result(), false)
                : update;
    }

    private void setIfAbsent(CommandCall call) {
        byte[] value = value(call.request().argument(2));
        update(
                call,
                StringUpdates.set(key(call), value, defaultExpiry(call), Condition.IF_ABSENT, Reply.ONE, Reply.ZERO));
    }

    private Command.Handler setWithExpiry(ExpiryOption expiry) {
        return call -> {
            Expiry lifetime = expiry.parseForWrite(call.request(), 2, keyspace);
            write(call, value(call.request().argument(3)), lifetime);
        };
    }

    private void getAndSet(CommandCall call) {
        byte[] value = value(call.request().argument(2));
        update(call, StringUpdates.getAndSet(key(call), value, defaultExpiry(call), Condition.ALWAYS));
    }

    private void getAndExpire(CommandCall call) {
        SetOptions options = SetOptions.parseGetex(call.request());
        Expiry requested = options.persists() ? new Expiry.At(Cell.NEVER) : options.lifetime(call.request(), keyspace);
        if (requested != null) {
            update(call, StringUpdates.getAndExpire(key(call), requested));
        } else {
            get(call);
        }
    }

    // ---- multiple keys

    private void getAll(CommandCall call) {
        List<byte[]> keys = call.request().arguments(1);
        keyspace.getAll(call, keys, (List<Cell.@Nullable Live> found) -> {
            if (found.stream().anyMatch(StringUpdates::isPaged)) {
                keyspace.readAll(call, keys, cells -> bulks(call, keys, cells), call::reply);
            } else {
                call.reply(bulks(call, keys, found));
            }
        });
    }

    /** Returns the reply to MGET, which has nil for a value that is not a string. */
    private Reply bulks(CommandCall call, List<byte[]> keys, List<Cell.@Nullable Live> cells) {
        List<Reply> replies = new ArrayList<>(keys.size());
        Set<PageName> missing = new LinkedHashSet<>();
        long pagedBytes = 0;
        for (int i = 0; i < keys.size(); i++) {
            Cell.Live cell = cells.get(i);
            if (StringUpdates.isPaged(cell)) {
                try {
                    replies.add(new StringKey(keyspace, call, keys.get(i)).bulk(cell));
                } catch (MissingPages e) {
                    // One fetch serves all keys.
                    missing.addAll(e.names());
                    continue;
                }
                pagedBytes += ReplyWriter.bytesOf(replies.getLast());
                check(pagedBytes <= Keyspace.MAX_VALUE_BYTES, "ERR too many large strings; request fewer keys");
            } else {
                replies.add(StringUpdates.isStringOrAbsent(cell) ? StringUpdates.flatBulk(cell) : Reply.NIL);
            }
        }
        if (!missing.isEmpty()) {
            throw new MissingPages(missing);
        }
        return new Reply.Array(replies);
    }

    /** Parses key-value pairs and sorts them by key. For a duplicate key, the last value wins. */
    private Map<byte[], byte[]> pairs(CommandRequest request) {
        if (request.size() % 2 == 0) {
            throw CommandException.arity(request.name());
        }
        Map<byte[], byte[]> pairs = new TreeMap<>(Arrays::compareUnsigned);
        for (int index = 1; index < request.size(); index += 2) {
            pairs.put(request.argument(index), value(request.argument(index + 1)));
        }
        return pairs;
    }

    private void setAll(CommandCall call, Map<byte[], byte[]> pairs, Reply reply) {
        List<byte[]> keysAndValues = new ArrayList<>();
        pairs.forEach((key, value) -> Collections.addAll(keysAndValues, key, value));
        keyspace.putAll(call, keysAndValues, ClientRequest.TTL_CACHE_DEFAULT, () -> call.reply(reply));
    }

    private void setAllIfAbsent(CommandCall call) {
        Map<byte[], byte[]> pairs = pairs(call.request());
        keyspace.count(call, List.copyOf(pairs.keySet()), existing -> {
            if (existing > 0) {
                call.reply(Reply.ZERO);
            } else {
                setAll(call, pairs, Reply.ONE);
            }
        });
    }

    // ---- ranges

    private void append(CommandCall call) {
        byte[] tail = call.request().argument(2);
        strings.update(call, string -> StringUpdates.write(string, string.size(), tail, maxLength));
    }

    private void range(CommandCall call) {
        long start = call.request().integer(2);
        long end = call.request().integer(3);
        strings.read(call, string -> {
            int length = string.size();
            long first = Math.max(0, start < 0 ? start + length : start);
            long last = Math.min(length - 1L, Math.max(0, end < 0 ? end + length : end));
            boolean isEmpty = first > last || (start < 0 && end < 0 && start > end);
            return isEmpty ? Reply.bulk("") : key(call).bulk(string, (int) first, (int) last + 1);
        });
    }

    private void setRange(CommandCall call) {
        long offset = call.request().integer(2);
        check(offset >= 0, "ERR offset is out of range");
        byte[] part = call.request().argument(3);
        strings.update(
                call,
                string -> part.length == 0
                        ? Reply.number(string.size())
                        : StringUpdates.write(string, offset, part, maxLength));
    }

    // ---- numbers

    private interface DeltaParser {
        long of(CommandRequest request);
    }

    private Command.Handler by(DeltaParser by) {
        return call -> update(call, StringUpdates.increment(by.of(call.request()), defaultExpiry(call)));
    }

    private static long parseIncrement(CommandRequest request) {
        return request.integer(2);
    }

    private static long parseDecrement(CommandRequest request) {
        long by = request.integer(2);
        check(by != Long.MIN_VALUE, "ERR decrement would overflow");
        return -by;
    }

    private void incrementByFloat(CommandCall call) {
        LongDouble by = LongDouble.parse(call.request().argument(2));
        if (by == null) {
            throw new CommandException(CommandException.NOT_A_FLOAT);
        }
        update(call, StringUpdates.increment(by, defaultExpiry(call)));
    }

    // ---- LCS

    private void commonSubsequence(CommandCall call) {
        CommandRequest request = call.request();
        boolean wantsLength = false;
        boolean wantsMatches = false;
        boolean withLengths = false;
        long minLength = 0;
        for (int index = 3; index < request.size(); index++) {
            if (request.is(index, "LEN")) {
                wantsLength = true;
            } else if (request.is(index, "IDX")) {
                wantsMatches = true;
            } else if (request.is(index, "WITHMATCHLEN")) {
                withLengths = true;
            } else if (request.is(index, "MINMATCHLEN") && index + 1 < request.size()) {
                minLength = request.integer(++index);
            } else {
                throw CommandException.syntax();
            }
        }
        if (wantsLength && wantsMatches) {
            throw new CommandException("ERR If you want both the length and indexes, please just use IDX.");
        }
        boolean lengthOnly = wantsLength;
        LcsMatchesReply matches = wantsMatches ? new LcsMatchesReply(minLength, withLengths) : null;
        Function<List<Cell.@Nullable Live>, Reply> toReply = found -> {
            if (!found.stream().allMatch(StringUpdates::isStringOrAbsent)) {
                throw new CommandException("ERR The specified keys must contain string values");
            }
            check(
                    !CommonSubsequence.isTooLarge(length(found.get(0)), length(found.get(1))),
                    CommonSubsequence.TOO_LONG);
            byte[] first = key(call).bytes(found.get(0));
            byte[] second = new StringKey(keyspace, call, request.argument(2)).bytes(found.get(1));
            CommonSubsequence common = CommonSubsequence.of(first, second);
            return matches != null
                    ? matches.of(common)
                    : lengthOnly ? Reply.number(common.length()) : new Reply.Bulk(common.bytes());
        };
        keyspace.readAll(call, request.arguments(1).subList(0, 2), toReply, call::reply);
    }

    private static int length(Cell.@Nullable Live string) {
        return string == null ? 0 : StringValue.lengthOf(string.value());
    }

    // ---- digests, conditional deletes, MSETEX and INCREX

    private void digest(CommandCall call) {
        read(
                call,
                found -> found == null
                        ? Reply.NIL
                        : new Reply.Bulk(StringDigests.of(key(call).bytes(found))));
    }

    private void deleteIf(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 2) {
            delete(call, Condition.ALWAYS);
            return;
        }
        Condition condition = request.size() == 4 ? SetOptions.comparison(request, 2) : null;
        if (condition == null) {
            throw CommandException.arity("delex");
        }
        delete(call, (current, key) -> {
            if (!StringUpdates.isStringOrAbsent(current)) {
                throw new CommandException("ERR Key should be of string type if conditions are specified");
            }
            return condition.isMetBy(current, key);
        });
    }

    private void delete(CommandCall call, Condition condition) {
        UpdateFunction<Reply> change = (current, now) -> current != null && condition.isMetBy(current, key(call))
                ? new Update.Remove<>(Reply.ONE)
                : new Update.Keep<>(Reply.ZERO);
        keyspace.update(call, call.request().argument(1), change, call::reply);
    }

    private void incrementWithinBounds(CommandCall call) {
        BoundedIncrement increment = BoundedIncrement.of(call.request(), keyspace);
        keyspace.update(
                call, call.request().argument(1), increment.updateFunction(Expiry.of(call.cache())), call::reply);
    }

    private void setAllWithOptions(CommandCall call) {
        CommandRequest request = call.request();
        String invalid = "ERR invalid numkeys value";
        long count = CommandRequest.integer(request.argument(1), invalid);
        if (count < 1 || count > Integer.MAX_VALUE) {
            throw new CommandException(invalid);
        }
        check(count * 2 + 2 <= request.size(), "ERR wrong number of key-value pairs");
        int end = (int) count * 2 + 2;
        SetOptions options = SetOptions.parseMsetex(request, end, request.size());
        Expiry requested = options.lifetime(request, keyspace);
        Expiry defaultExpiry = requested == null ? Expiry.of(call.cache()) : requested;
        Expiry lifetime = options.keepsExpiry() ? new Expiry.KeepTtl(defaultExpiry) : defaultExpiry;
        List<byte[]> keys = new ArrayList<>();
        for (int index = 2; index < end; index += 2) {
            keys.add(request.argument(index));
            check(request.argument(index + 1).length <= maxBytes, StringUpdates.TOO_LONG);
        }
        keyspace.transact(call, keys, staged -> {
            List<Cell.Live> found = new ArrayList<>();
            staged.getAll(call, keys, found::addAll);
            List<StringKey> targets =
                    keys.stream().map(key -> new StringKey(staged, call, key)).toList();
            for (int i = 0; i < keys.size(); i++) {
                if (!options.condition().isMetBy(found.get(i), targets.get(i))) {
                    return Reply.ZERO;
                }
            }
            for (int i = 0; i < keys.size(); i++) {
                byte[] value = request.argument(2 * i + 3);
                staged.update(
                        call,
                        keys.get(i),
                        StringUpdates.set(targets.get(i), value, lifetime, Condition.ALWAYS, Reply.OK, Reply.OK),
                        done -> {});
            }
            return Reply.ONE;
        });
    }
}
