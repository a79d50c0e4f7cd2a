package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.value.RdbValueConverter;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.Optional;

/** Implements DUMP and RESTORE, which transfer values between servers in Redis' serialization format. */
public final class DumpCommands implements CommandGroup {

    /**
     * The maximum size of a decoded collection: twice the value limit, because some encodings double the size of
     * small elements.
     */
    private static final int MAX_DECODED_BYTES = 2 * Limits.VALUE_CEILING_BYTES;

    /** The first byte of the payload of a string. */
    private static final byte STRING_TYPE = 0;

    /** The assumed compression ratio, used to estimate the cost of decoding a payload. */
    private static final int COMPRESSION_RATIO = 16;

    private static final Reply BUSY_KEY = Reply.error("BUSYKEY Target key name already exists.");

    private final Keyspace keyspace;

    public DumpCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("dump", this::dump);
        handlers.add("restore", this::restore, keyspace::atomically);
        handlers.add("restore-asking", this::restore, keyspace::atomically);
    }

    private void dump(CommandCall call) {
        keyspace.read(
                call,
                call.request().argument(1),
                found -> Optional.ofNullable(found).map(cell -> load(call, cell)),
                loaded -> loaded.ifPresentOrElse(
                        dump -> call.compute(
                                dump.bytes, () -> new Reply.Bulk(DumpPayload.write(dump.value)), call::reply),
                        () -> call.reply(Reply.NIL)));
    }

    /** A value to serialize, and its stored size. */
    private record Loaded(RedisValue value, long bytes) {}

    private Loaded load(CommandCall call, Cell.Live cell) {
        TypedValue value = cell.value();
        long bytes = value.isPagedString() ? StringValue.lengthOf(value) : value.totalBytes();
        check(
                bytes <= Keyspace.MAX_VALUE_BYTES,
                "ERR DUMP is limited to values of " + Units.bytes(Keyspace.MAX_VALUE_BYTES)
                        + "; read the elements in ranges, or use 'murmur export'");
        // Use a time at which the cell was live, so that at least one field has not expired.
        long now = Math.min(keyspace.wallMillis(call), cell.expiresAtMillis() - 1);
        PageContext pages = keyspace.pages(call, call.request().argument(1));
        return new Loaded(RdbValueConverter.toRedis(cell, now, pages), bytes);
    }

    private void restore(CommandCall call) {
        CommandRequest request = call.request();
        Options options = Options.of(request);
        call.compute(
                (long) request.argument(3).length * COMPRESSION_RATIO,
                () -> replacement(call, options),
                replacement -> keyspace.update(
                        call,
                        request.argument(1),
                        (current, now) -> current != null && !options.replaces
                                ? new Update.Keep<>(BUSY_KEY)
                                : replacement.apply(current, now),
                        call::reply));
    }

    /** The options of RESTORE. */
    private record Options(boolean replaces, boolean isAbsolute) {

        /** Parses the options. IDLETIME and FREQ are validated and then ignored. */
        static Options of(CommandRequest request) {
            boolean replaces = false;
            boolean isAbsolute = false;
            String accessOption = "";
            for (int index = 4; index < request.size(); index++) {
                boolean hasNext = index + 1 < request.size();
                if (request.is(index, "REPLACE")) {
                    replaces = true;
                } else if (request.is(index, "ABSTTL")) {
                    isAbsolute = true;
                } else if (request.is(index, "IDLETIME") && hasNext && !accessOption.equals("FREQ")) {
                    accessOption = "IDLETIME";
                    check(request.integer(++index) >= 0, "ERR Invalid IDLETIME value, must be >= 0");
                } else if (request.is(index, "FREQ") && hasNext && !accessOption.equals("IDLETIME")) {
                    accessOption = "FREQ";
                    long frequency = request.integer(++index);
                    check(frequency >= 0 && frequency <= 255, "ERR Invalid FREQ value, must be >= 0 and <= 255");
                } else {
                    throw CommandException.syntax();
                }
            }
            return new Options(replaces, isAbsolute);
        }
    }

    /**
     * Returns the function that stores the payload. Errors are deferred so that BUSYKEY takes precedence, as in Redis.
     */
    private UpdateFunction<Reply> replacement(CommandCall call, Options options) {
        try {
            CommandRequest request = call.request();
            long millis = request.integer(2);
            check(millis >= 0, "ERR Invalid TTL value, must be >= 0");
            byte[] payload = request.argument(3);
            boolean isString = payload.length > 0 && payload[0] == STRING_TYPE;
            TypedValue value = RdbValueConverter.fromRedis(
                    DumpPayload.read(payload, isString ? (int) Keyspace.MAX_VALUE_BYTES : MAX_DECODED_BYTES),
                    keyspace.pages(call, request.argument(1)));
            Expiry expiry = millis == 0
                    ? Expiry.of(call.cache(), value.kind())
                    : options.isAbsolute ? Expiry.atUnixTime(millis, keyspace.leadMillis()) : new Expiry.In(millis);
            return (current, now) -> ExpiryUpdates.put(value, expiry.expiresAtMillis(null, now), now, Reply.OK);
        } catch (DumpException e) {
            return (current, now) -> new Update.Keep<>(Reply.error("ERR " + e.getMessage()));
        } catch (CommandException e) {
            return (current, now) -> new Update.Keep<>(e.reply());
        }
    }
}
