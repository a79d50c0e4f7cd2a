package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.StringUpdates.bytes;
import static io.murmur.redis.resp.CommandException.check;

import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.data.Bits.Operation;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements the bitmap commands, such as SETBIT, BITCOUNT and BITFIELD. */
public final class BitCommands implements CommandGroup {

    private static final KeyPositions BITOP_KEYS = new KeyPositions(2, -1, 1);

    private static final int MAX_SOURCES = 1024;
    /** Limit on BITOP's source count times its largest source, in bytes. Bounds both memory use and event-loop time. */
    private static final long MAX_BITOP_BYTES = 64 << 20;

    private final Keyspace keyspace;
    private final int maxBytes;

    /**
     * Creates the bitmap commands.
     *
     * @param maxBytes the maximum size of a value, in bytes
     */
    public BitCommands(Keyspace keyspace, int maxBytes) {
        this.keyspace = keyspace;
        this.maxBytes = maxBytes;
    }

    @Override
    public List<Command> commands() {
        KeyPositions one = KeyPositions.ONE;
        return List.of(
                Command.readWrite("setbit", 4, one, "2.2.0", "Sets a bit and returns its previous value.", this::set)
                        .with(Flag.DENYOOM),
                Command.reading("getbit", 3, one, "2.2.0", "Returns a bit.", this::get)
                        .with(Flag.FAST),
                Command.reading("bitcount", -2, one, "2.6.0", "Counts the bits that are set.", this::count),
                Command.reading("bitpos", -3, one, "2.8.7", "Finds the first bit set or clear.", this::position),
                Command.reading(
                        "bitrangeintarray",
                        -4,
                        one,
                        "8.12.0",
                        "Returns the offsets of set or clear bits.",
                        this::positions),
                Command.readWrite(
                                "bitop",
                                -4,
                                BITOP_KEYS,
                                "2.6.0",
                                "Stores the result of a bitwise operation on strings.",
                                this::bitOp)
                        .with(Flag.DENYOOM)
                        .wrappedBy(keyspace::atomically),
                Command.readWrite("bitfield", -2, one, "3.2.0", "Reads and writes integer bit fields.", this::field)
                        .with(Flag.DENYOOM),
                Command.reading("bitfield_ro", -2, one, "6.0.0", "Reads integer bit fields.", this::fieldReadOnly)
                        .with(Flag.FAST));
    }

    private long offset(CommandRequest request) {
        return BitField.offset(request.argument(2), 0, maxBytes);
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        long offset = offset(request);
        String error = "ERR bit is not an integer or out of range";
        long bit = CommandRequest.integer(request.argument(3), error);
        if (bit != 0 && bit != 1) {
            throw new CommandException(error);
        }
        Expiry defaultExpiry = Expiry.of(call.cache());
        keyspace.update(call, request.argument(1), Bits.set(offset, (int) bit, defaultExpiry), call::reply);
    }

    private void get(CommandCall call) {
        long offset = offset(call.request());
        keyspace.get(
                call, call.request().argument(1), found -> call.reply(Reply.number(Bits.get(bytes(found), offset))));
    }

    private void count(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 3 || request.size() > 5) {
            throw CommandException.syntax();
        }
        Bits.Range part = request.size() == 2
                ? Bits.Range.WHOLE
                : new Bits.Range(request.integer(2), request.integer(3), isInBits(request, 4), true);
        keyspace.get(call, request.argument(1), found -> call.reply(Reply.number(Bits.count(bytes(found), part))));
    }

    private static boolean isInBits(CommandRequest request, int index) {
        if (index >= request.size() || request.is(index, "BYTE")) {
            return false;
        }
        if (!request.is(index, "BIT")) {
            throw CommandException.syntax();
        }
        return true;
    }

    private void position(CommandCall call) {
        CommandRequest request = call.request();
        long bit = request.integer(2);
        if (bit != 0 && bit != 1) {
            throw new CommandException("ERR The bit argument must be 1 or 0.");
        }
        if (request.size() > 6) {
            throw CommandException.syntax();
        }
        boolean hasEnd = request.size() > 4;
        Bits.Range part = new Bits.Range(
                request.size() > 3 ? request.integer(3) : 0,
                hasEnd ? request.integer(4) : -1,
                isInBits(request, 5),
                hasEnd);
        keyspace.get(call, request.argument(1), found -> {
            long none = bit == 1 ? -1 : 0;
            call.reply(Reply.number(found == null ? none : Bits.position(bytes(found), (int) bit, part)));
        });
    }

    private void positions(CommandCall call) {
        CommandRequest request = call.request();
        boolean inBits = false;
        long max = Long.MAX_VALUE;
        int wanted = 1;
        for (int at = 4; at < request.size(); at++) {
            if (request.is(at, "ZEROS")) {
                wanted = 0;
            } else if (request.is(at, "LIMIT") && at + 1 < request.size()) {
                max = SetCommands.nonNegative(request, ++at);
            } else {
                inBits = isInBits(request, at);
            }
        }
        Bits.Range part = new Bits.Range(request.integer(2), request.integer(3), inBits, true);
        int bit = wanted;
        long limit = max;
        keyspace.get(
                call,
                request.argument(1),
                found -> call.reply(new Reply.Array(Bits.positions(bytes(found), bit, part, limit))));
    }

    private static Operation operation(CommandRequest request) {
        for (Operation candidate : Operation.values()) {
            if (request.is(1, candidate.name())) {
                return candidate;
            }
        }
        throw CommandException.syntax();
    }

    private void bitOp(CommandCall call) {
        CommandRequest request = call.request();
        Operation operation = operation(request);
        if (operation == Operation.NOT && request.size() != 4) {
            throw new CommandException("ERR BITOP NOT must be called with a single source key.");
        }
        if (operation.needsTwoSources() && request.size() < 5) {
            throw new CommandException("ERR BITOP " + operation + " must be called with at least two source keys.");
        }
        Expiry defaultExpiry = Expiry.of(call.cache());
        if (request.size() - 3 > MAX_SOURCES) {
            throw new CommandException("ERR BITOP takes at most " + MAX_SOURCES + " source keys");
        }
        keyspace.getAll(call, request.arguments(3), (List<Cell.@Nullable Live> found) -> {
            List<byte[]> strings = found.stream().map(StringUpdates::bytes).toList();
            long longest =
                    strings.stream().mapToInt(source -> source.length).max().orElse(0);
            if (strings.size() * longest > MAX_BITOP_BYTES) {
                throw new CommandException("ERR BITOP of " + strings.size() + " strings of up to " + longest
                        + " bytes exceeds the limit of " + MAX_BITOP_BYTES + " bytes in total");
            }
            TypedValue result = TypedValue.string(operation.apply(strings));
            Reply length = Reply.number(result.length());
            keyspace.update(
                    call,
                    request.argument(2),
                    (current, now) -> result.length() > 0
                            ? new Update.Put<>(result, defaultExpiry.expiresAtMillis(null, now), length)
                            : current == null ? new Update.Keep<>(length) : new Update.Remove<>(length),
                    call::reply);
        });
    }

    private void field(CommandCall call) {
        List<BitField.Operation> operations = BitField.operations(call.request(), maxBytes);
        if (BitField.isReadOnly(operations)) {
            read(call, operations);
        } else {
            Expiry defaultExpiry = Expiry.of(call.cache());
            keyspace.update(
                    call,
                    call.request().argument(1),
                    BitField.updateFunction(operations, defaultExpiry, maxBytes),
                    call::reply);
        }
    }

    private void fieldReadOnly(CommandCall call) {
        List<BitField.Operation> operations = BitField.operations(call.request(), maxBytes);
        check(BitField.isReadOnly(operations), BitField.READ_ONLY);
        read(call, operations);
    }

    private void read(CommandCall call, List<BitField.Operation> operations) {
        keyspace.get(call, call.request().argument(1), found -> call.reply(BitField.read(found, operations)));
    }
}
