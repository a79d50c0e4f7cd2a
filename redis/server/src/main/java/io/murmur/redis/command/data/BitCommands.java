package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.model.Key;
import io.murmur.model.Units;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.data.Bits.Operation;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.pubsub.ReplyWithOptionalEvent;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.Arrays;
import java.util.List;

/** Implements the bitmap commands, such as SETBIT, BITCOUNT and BITFIELD. */
public final class BitCommands implements CommandGroup {

    private static final int MAX_SOURCES = 1024;
    /** Limits BITOP's source count times its longest source, which determines its CPU time. */
    private static final long MAX_BITOP_BYTES = 8L << 30;

    /** The same product, up to which BITOP runs on an event loop. */
    private static final int MAX_FAST_BITOP_BYTES = 1 << 20;

    /** A multiple of the block size of paged strings. */
    private static final int BITOP_PART_BYTES = 64 << 10;

    private final Keyspace keyspace;
    private final CollectionAccessor<StringValue> strings;
    private final int maxLength;

    /**
     * Creates the bitmap commands.
     *
     * @param maxBytes the maximum size of a value, in bytes
     */
    public BitCommands(Keyspace keyspace, int maxBytes) {
        this.keyspace = keyspace;
        this.strings = new CollectionAccessor<>(keyspace, StringKey.DECODER);
        this.maxLength = StringUpdates.maxLength(maxBytes);
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("setbit", this::set);
        handlers.add("getbit", this::get);
        handlers.add("bitcount", this::count);
        handlers.add("bitpos", this::position);
        handlers.add("bitrangeintarray", this::positions);
        handlers.add("bitop", this::bitOp, keyspace::atomically);
        handlers.add("bitfield", this::field);
        handlers.add("bitfield_ro", this::fieldReadOnly);
    }

    private long offset(CommandRequest request) {
        return BitField.offset(request.argument(2), 0, maxLength);
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        long offset = offset(request);
        String error = "ERR bit is not an integer or out of range";
        long bit = CommandRequest.integer(request.argument(3), error);
        check(bit == 0 || bit == 1, error);
        int index = (int) (offset >> 3);
        strings.update(call, string -> {
            StringUpdates.checkLength(string, index, 1, maxLength);
            string.extendTo(index + 1);
            byte[] part = string.read(index, index + 1);
            int previous = Bits.get(part, offset & 7);
            if (previous != bit) {
                Bits.set(part, offset & 7, (int) bit);
                string.write(index, part);
            }
            return Reply.number(previous);
        });
    }

    private void get(CommandCall call) {
        long offset = offset(call.request());
        int index = (int) (offset >> 3);
        strings.read(call, string -> Reply.number(Bits.get(string.read(index, index + 1), offset & 7)));
    }

    private void scan(CommandCall call, BitScan scan, Reply ifAbsent) {
        byte[] key = call.request().argument(1);
        keyspace.read(
                call, key, found -> found == null ? ifAbsent : scan.run(found, keyspace.pages(call, key)), call::reply);
    }

    private void count(CommandCall call) {
        CommandRequest request = call.request();
        checkSyntax(request.size() != 3 && request.size() <= 5);
        Bits.Range part = request.size() == 2
                ? Bits.Range.WHOLE
                : new Bits.Range(request.integer(2), request.integer(3), isInBits(request, 4), true);
        scan(call, new BitScan(part.isReversed() ? Bits.Range.EMPTY : part, false, Bits.Count::new), Reply.ZERO);
    }

    private static boolean isInBits(CommandRequest request, int index) {
        if (index >= request.size() || request.is(index, "BYTE")) {
            return false;
        }
        checkSyntax(request.is(index, "BIT"));
        return true;
    }

    private void position(CommandCall call) {
        CommandRequest request = call.request();
        long bit = request.integer(2);
        check(bit == 0 || bit == 1, "ERR The bit argument must be 1 or 0.");
        checkSyntax(request.size() <= 6);
        boolean hasEnd = request.size() > 4;
        Bits.Range part = new Bits.Range(
                request.size() > 3 ? request.integer(3) : 0,
                hasEnd ? request.integer(4) : -1,
                isInBits(request, 5),
                hasEnd);
        BitScan scan = new BitScan(part, bit == 0, () -> new Bits.Position((int) bit, part));
        scan(call, scan, Reply.number(bit == 1 ? -1 : 0));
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
        Bits.Range range = part.isReversed() ? Bits.Range.EMPTY : part;
        scan(call, new BitScan(range, bit == 0, () -> new Bits.Positions(bit, range, limit)), Reply.EMPTY_ARRAY);
    }

    private void bitOp(CommandCall call) {
        CommandRequest request = call.request();
        Operation operation = CommandException.require(request.option(1, Operation.values()), CommandException.SYNTAX);
        if (operation == Operation.NOT && request.size() != 4) {
            throw new CommandException("ERR BITOP NOT must be called with a single source key.");
        }
        if (operation.needsTwoSources() && request.size() < 5) {
            throw new CommandException("ERR BITOP " + operation + " must be called with at least two source keys.");
        }
        check(request.size() - 3 <= MAX_SOURCES, "ERR BITOP takes at most " + MAX_SOURCES + " source keys");
        byte[] target = request.argument(2);
        List<byte[]> keys = request.arguments(3);
        strings.replace(call, target, keys, staged -> {
            List<StringValue> sources = strings.readAllStaged(staged, call, keys);
            int longest = sources.stream().mapToInt(StringValue::size).max().orElse(0);
            long bytes = (long) sources.size() * longest;
            if (bytes > MAX_BITOP_BYTES) {
                throw new CommandException("ERR BITOP of " + sources.size() + " strings of up to "
                        + Units.bytes(longest) + " exceeds the limit of " + Units.bytes(MAX_BITOP_BYTES) + " in total");
            }
            if (bytes > MAX_FAST_BITOP_BYTES) {
                staged.requireWorkerThread();
            }
            sources.forEach(StringValue::prefetch);
            // Reading the target shows whether it has tags, in which case the result stays flat.
            staged.currentCell(new Key(call.cache().name(), target));
            StringValue result = StringValue.of(null, staged.pages(call, target));
            if (longest > 0) {
                StringUpdates.checkLength(result, 0, longest, maxLength);
                result.extendTo(longest);
                combine(operation, sources, result);
            }
            return result;
        });
    }

    /** Writes the result of BITOP in parts into a string of zeros, and skips the parts that no source stores. */
    private static void combine(Operation operation, List<StringValue> sources, StringValue result) {
        for (int offset = 0; offset < result.size(); offset += BITOP_PART_BYTES) {
            int from = offset;
            int length = Math.min(BITOP_PART_BYTES, result.size() - from);
            if (operation != Operation.NOT && sources.stream().allMatch(each -> isBlank(each, from, length))) {
                continue;
            }
            int to = from + Math.ceilDiv(length, Long.BYTES) * Long.BYTES;
            byte[] part = operation.apply(
                    sources.stream().map(each -> each.read(from, to)).toList());
            result.write(from, part.length == length ? part : Arrays.copyOf(part, length));
            if (result.addedBytes() > Keyspace.MAX_VALUE_BYTES) {
                throw new CommandException("ERR the result of BITOP needs more than "
                        + Units.bytes(Keyspace.MAX_VALUE_BYTES) + " of storage; split the bitmaps into several keys");
            }
        }
    }

    private static boolean isBlank(StringValue string, int from, int length) {
        return string.skipZeros(from) >= Math.min(string.size(), from + length);
    }

    private void field(CommandCall call) {
        List<BitField.Operation> operations = BitField.operations(call.request(), maxLength);
        if (BitField.isReadOnly(operations)) {
            strings.read(call, string -> BitField.execute(operations, string, maxLength));
        } else {
            strings.update(
                    call,
                    call.request().argument(1),
                    string -> {
                        Reply.Array results = BitField.execute(operations, string, maxLength);
                        // If all writes overflow, Redis extends the string without an event.
                        return new ReplyWithOptionalEvent(results, BitField.hasWritten(operations, results));
                    },
                    done -> call.reply(done.reply()));
        }
    }

    private void fieldReadOnly(CommandCall call) {
        List<BitField.Operation> operations = BitField.operations(call.request(), maxLength);
        check(BitField.isReadOnly(operations), BitField.READ_ONLY);
        strings.read(call, string -> BitField.execute(operations, string, maxLength));
    }
}
