package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.require;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.hyperloglog.CorruptRegistersException;
import io.murmur.datatypes.hyperloglog.HyperLogLog;
import io.murmur.model.Cell;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Implements PFADD, PFCOUNT, PFMERGE and PFDEBUG, which operate on strings. */
final class HyperLogLogCommands implements CommandGroup {
    /** Bounds the event-loop time of a union, which visits 16,384 registers for each key. */
    private static final int MAX_KEYS = 10_000;

    /** Exceeds the length of any intact HyperLogLog. */
    private static final int MAX_BYTES = 64 << 10;

    private static final String CORRUPT = "INVALIDOBJ Corrupted HLL object detected";

    private final Keyspace keyspace;

    HyperLogLogCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    private record Decoded(Cell.@Nullable Live cell, HyperLogLog sketch) {}

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("pfadd", this::add);
        handlers.add("pfcount", this::count);
        handlers.add("pfmerge", this::merge, keyspace::atomically);
        handlers.add("pfdebug", this::debug);
    }

    private void add(CommandCall call) {
        List<byte[]> elements = call.request().arguments(2);
        update(call, 1, (current, now) -> {
            HyperLogLog sketch = decode(call, call.request().argument(1), current);
            boolean isChanged = current == null;
            for (byte[] element : elements) {
                isChanged |= sketch.add(element);
            }
            return isChanged ? put(call, current, now, sketch, Reply.ONE) : new Update.Keep<>(Reply.ZERO);
        });
    }

    private void count(CommandCall call) {
        if (call.request().size() > 2) {
            List<byte[]> keys = sourceKeys(call, 1);
            keyspace.readAll(
                    call,
                    keys,
                    (List<Cell.@Nullable Live> found) ->
                            Reply.number(checked(() -> HyperLogLog.countUnion(decodeAll(call, keys, found)))),
                    call::reply);
            return;
        }
        byte[] key = call.request().argument(1);
        keyspace.read(call, key, found -> new Decoded(found, decode(call, key, found)), decoded -> {
            Cell.Live found = decoded.cell();
            HyperLogLog sketch = decoded.sketch();
            boolean isStale = found != null && !sketch.hasCachedCount();
            Reply count = Reply.number(checked(sketch::count));
            if (!isStale) {
                call.reply(count);
                return;
            }
            // The count is correct even if caching it fails, for example because the cache is full.
            update(
                    call.child(ignored -> call.reply(count)),
                    1,
                    (current, now) ->
                            found != null && current != null && current.value().equals(found.value())
                                    ? put(call, current, now, sketch, count)
                                    : new Update.Keep<>(count));
        });
    }

    private void merge(CommandCall call) {
        List<byte[]> keys = sourceKeys(call, 2);
        keyspace.getAll(
                call,
                keys,
                (List<Cell.@Nullable Live> sources) -> update(call, 1, (current, now) -> {
                    HyperLogLog sketch = decode(call, call.request().argument(1), current);
                    sketch.merge(decodeAll(call, keys, sources));
                    return put(call, current, now, sketch, Reply.OK);
                }));
    }

    private void debug(CommandCall call) {
        CommandRequest request = call.request();
        update(call, 2, (current, now) -> {
            check(current != null, "ERR The specified key does not exist");
            HyperLogLog sketch = decode(call, request.argument(2), current);
            if (request.is(1, "ENCODING")) {
                return new Update.Keep<>(new Reply.Simple(sketch.isDense() ? "dense" : "sparse"));
            }
            if (!request.is(1, "TODENSE") && !request.is(1, "GETREG")) {
                throw new CommandException("ERR Unknown PFDEBUG subcommand '" + request.truncated(1) + "'");
            }
            boolean isConverted = sketch.convertToDense();
            Reply reply = request.is(1, "GETREG") ? numbers(sketch.registers()) : Reply.number(isConverted ? 1 : 0);
            return isConverted ? put(call, current, now, sketch, reply) : new Update.Keep<>(reply);
        });
    }

    private static Reply numbers(byte[] values) {
        return new Reply.Array(IntStream.range(0, values.length)
                .mapToObj(i -> Reply.number(values[i]))
                .toList());
    }

    private static List<byte[]> sourceKeys(CommandCall call, int firstIndex) {
        check(
                call.request().size() - firstIndex <= MAX_KEYS,
                "ERR more than " + MAX_KEYS + " source keys; use PFMERGE in several steps");
        return call.request().arguments(firstIndex);
    }

    private void update(CommandCall call, int keyIndex, UpdateFunction<Reply> change) {
        keyspace.<Reply>update(
                call,
                call.request().argument(keyIndex),
                (current, now) -> checked(() -> change.apply(current, now)),
                call::reply);
    }

    private static Update<Reply> put(
            CommandCall call, Cell.@Nullable Live current, long nowMillis, HyperLogLog sketch, Reply reply) {
        return StringUpdates.putKeepingTtl(current, nowMillis, Expiry.of(call.cache()), sketch.encode(), reply);
    }

    private HyperLogLog decode(CommandCall call, byte[] key, Cell.@Nullable Live cell) {
        if (cell == null) {
            return HyperLogLog.empty();
        }
        if (!StringUpdates.isPaged(cell)) {
            return decode(StringUpdates.flatBytes(cell));
        }
        StringValue string = StringValue.of(cell, keyspace.pages(call, key));
        HyperLogLog sketch = decode(string.read(0, Math.min(string.size(), MAX_BYTES)));
        check(string.size() <= MAX_BYTES, CORRUPT);
        return sketch;
    }

    private static HyperLogLog decode(byte[] string) {
        return require(HyperLogLog.decode(string), "WRONGTYPE Key is not a valid HyperLogLog string value.");
    }

    private List<HyperLogLog> decodeAll(CommandCall call, List<byte[]> keys, List<Cell.@Nullable Live> cells) {
        return IntStream.range(0, keys.size())
                .mapToObj(i -> decode(call, keys.get(i), cells.get(i)))
                .toList();
    }

    /** Runs an operation, and converts corrupt registers to Redis' error. */
    private static <R> R checked(Supplier<R> operation) {
        try {
            return operation.get();
        } catch (CorruptRegistersException e) {
            throw new CommandException(CORRUPT);
        }
    }
}
