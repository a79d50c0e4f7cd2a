package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.require;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageName;
import io.murmur.model.Cell;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandTable;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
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
    public void register(CommandHandlers handlers) {
        handlers.add("get", this::get);
        handlers.add("set", this::set);
        handlers.add("setnx", this::setIfAbsent);
        handlers.add("setex", setWithExpiry(ExpiryOption.EX));
        handlers.add("psetex", setWithExpiry(ExpiryOption.PX));
        handlers.add("getset", this::getAndSet);
        handlers.add("getdel", call -> update(call, StringUpdates.getAndDelete(key(call))));
        handlers.add("getex", this::getAndExpire);
        handlers.add("mget", this::getAll);
        handlers.add("mset", call -> setAll(call, pairs(call.request()), Reply.OK));
        handlers.add("msetnx", this::setAllIfAbsent, keyspace::atomically);
        handlers.add("append", this::append);
        handlers.add("strlen", call -> strings.read(call, string -> Reply.number(string.size())));
        handlers.add("getrange", this::range);
        handlers.add("substr", this::range);
        handlers.add("setrange", this::setRange);
        handlers.add("incr", by(request -> 1));
        handlers.add("decr", by(request -> -1));
        handlers.add("incrby", by(request -> request.integer(2)));
        handlers.add("decrby", by(StringCommands::parseDecrement));
        handlers.add("incrbyfloat", this::incrementByFloat);
        handlers.add("lcs", this::commonSubsequence);
        handlers.add("digest", this::digest);
        handlers.add("delex", this::deleteIf);
        handlers.add(
                "delifeq", call -> delete(call, Condition.equal(call.request().argument(2))));
        handlers.add("msetex", this::setAllWithOptions);
        handlers.add("increx", this::incrementWithinBounds);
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

        Expiry requested = options.lifetime(call, keyspace);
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
            Expiry lifetime = expiry.parseForWrite(call, 2, keyspace);
            write(call, value(call.request().argument(3)), lifetime);
        };
    }

    private void getAndSet(CommandCall call) {
        byte[] value = value(call.request().argument(2));
        update(call, StringUpdates.getAndSet(key(call), value, defaultExpiry(call), Condition.ALWAYS));
    }

    private void getAndExpire(CommandCall call) {
        SetOptions options = SetOptions.parseGetex(call.request());
        Expiry requested = options.persists() ? Expiry.NEVER : options.lifetime(call, keyspace);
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

    /** Returns the alternating keys and values of a request. */
    private List<byte[]> pairs(CommandRequest request) {
        if (request.size() % 2 == 0) {
            throw CommandException.arity(request.name());
        }
        for (int index = 2; index < request.size(); index += 2) {
            check(request.argument(index).length <= maxBytes, StringUpdates.TOO_LONG);
        }
        return request.arguments(1);
    }

    private void setAll(CommandCall call, List<byte[]> pairs, Reply reply) {
        keyspace.putAll(call, pairs, ClientRequest.TTL_CACHE_DEFAULT, () -> call.reply(reply));
    }

    private void setAllIfAbsent(CommandCall call) {
        List<byte[]> pairs = pairs(call.request());
        keyspace.count(call, CommandTable.get("msetnx").keys().of(call.request()), existing -> {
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

    private Command.Handler by(ToLongFunction<CommandRequest> delta) {
        return call -> update(call, StringUpdates.increment(delta.applyAsLong(call.request()), defaultExpiry(call)));
    }

    private static long parseDecrement(CommandRequest request) {
        long by = request.integer(2);
        check(by != Long.MIN_VALUE, "ERR decrement would overflow");
        return -by;
    }

    private void incrementByFloat(CommandCall call) {
        LongDouble by = require(LongDouble.parse(call.request().argument(2)), CommandException.NOT_A_FLOAT);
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
        check(!(wantsLength && wantsMatches), "ERR If you want both the length and indexes, please just use IDX.");
        boolean lengthOnly = wantsLength;
        LcsMatchesReply matches = wantsMatches ? new LcsMatchesReply(minLength, withLengths) : null;
        Function<List<Cell.@Nullable Live>, Reply> toReply = found -> {
            check(
                    found.stream().allMatch(StringUpdates::isStringOrAbsent),
                    "ERR The specified keys must contain string values");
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
            check(
                    StringUpdates.isStringOrAbsent(current),
                    "ERR Key should be of string type if conditions are specified");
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
        update(call, BoundedIncrement.of(call, keyspace).updateFunction(defaultExpiry(call)));
    }

    private void setAllWithOptions(CommandCall call) {
        CommandRequest request = call.request();
        String invalid = "ERR invalid numkeys value";
        long count = CommandRequest.integer(request.argument(1), invalid);
        check(count >= 1 && count <= Integer.MAX_VALUE, invalid);
        check(count * 2 + 2 <= request.size(), "ERR wrong number of key-value pairs");
        int end = (int) count * 2 + 2;
        SetOptions options = SetOptions.parseMsetex(request, end, request.size());
        Expiry requested = options.lifetime(call, keyspace);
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
                        call, keys.get(i), StringUpdates.setThenExpire(targets.get(i), value, lifetime), done -> {});
            }
            return Reply.ONE;
        });
    }
}
