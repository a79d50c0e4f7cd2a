package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.StringChanges.bytes;

import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.data.Bits.Operation;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** SETBIT, BITCOUNT, BITFIELD and the like: strings as bits. */
public final class BitCommands implements CommandGroup {

    private static final KeyPlaces BEHIND_OPERATION = new KeyPlaces(2, -1, 1);

    private static final int MAX_SOURCES = 1024;
    /** Sources times the bytes of the longest: what is held, and what it takes to put them together in one turn of the loop. */
    private static final long MAX_STEPS = 64 << 20;

    private final Keyspace keyspace;
    private final int mostBytes;

    /**
     * @param mostBytes of a value
     */
    public BitCommands(Keyspace keyspace, int mostBytes) {
        this.keyspace = keyspace;
        this.mostBytes = mostBytes;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.BITMAP;
    }

    @Override
    public List<Command> commands() {
        KeyPlaces one = KeyPlaces.ONE;
        return List.of(
                Command.changing("setbit", 4, one, "2.2.0", "Sets a bit and returns what it was.", this::set)
                        .with(Flag.DENYOOM),
                Command.reading("getbit", 3, one, "2.2.0", "Returns a bit.", this::get)
                        .with(Flag.FAST),
                Command.reading("bitcount", -2, one, "2.6.0", "Counts the bits that are set.", this::count),
                Command.reading("bitpos", -3, one, "2.8.7", "Finds the first bit set or clear.", this::position),
                Command.reading(
                        "bitrangeintarray", -4, one, "8.12.0", "Returns where bits are set or clear.", this::positions),
                Command.changing(
                                "bitop",
                                -4,
                                BEHIND_OPERATION,
                                "2.6.0",
                                "Puts strings together bit by bit, and stores the result.",
                                this::operate)
                        .with(Flag.DENYOOM)
                        .wrappedBy(keyspace::atomically),
                Command.changing(
                                "bitfield",
                                -2,
                                one,
                                "3.2.0",
                                "Reads and writes whole numbers of any width at any bit.",
                                this::field)
                        .with(Flag.DENYOOM),
                Command.reading(
                                "bitfield_ro",
                                -2,
                                one,
                                "6.0.0",
                                "Reads whole numbers of any width at any bit.",
                                this::fieldReadOnly)
                        .with(Flag.FAST));
    }

    private long offset(CommandRequest request) {
        return BitField.offset(request.word(2), 0, mostBytes);
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        long offset = offset(request);
        String error = "ERR bit is not an integer or out of range";
        long bit = CommandRequest.integer(request.word(3), error);
        if (bit != 0 && bit != 1) {
            throw new CommandRefusal(error);
        }
        Lifetime fresh = Lifetime.of(call.cache());
        keyspace.change(call, request.word(1), Bits.set(offset, (int) bit, fresh), call::answer);
    }

    private void get(CommandCall call) {
        long offset = offset(call.request());
        keyspace.get(call, call.request().word(1), found -> call.answer(Reply.number(Bits.get(bytes(found), offset))));
    }

    private void count(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() == 3 || request.size() > 5) {
            throw CommandRefusal.syntax();
        }
        Bits.Part part = request.size() == 2
                ? Bits.Part.WHOLE
                : new Bits.Part(request.integer(2), request.integer(3), isInBits(request, 4), true);
        keyspace.get(call, request.word(1), found -> call.answer(Reply.number(Bits.count(bytes(found), part))));
    }

    private static boolean isInBits(CommandRequest request, int place) {
        if (place >= request.size() || request.is(place, "BYTE")) {
            return false;
        }
        if (!request.is(place, "BIT")) {
            throw CommandRefusal.syntax();
        }
        return true;
    }

    private void position(CommandCall call) {
        CommandRequest request = call.request();
        long bit = request.integer(2);
        if (bit != 0 && bit != 1) {
            throw new CommandRefusal("ERR The bit argument must be 1 or 0.");
        }
        if (request.size() > 6) {
            throw CommandRefusal.syntax();
        }
        boolean hasEnd = request.size() > 4;
        Bits.Part part = new Bits.Part(
                request.size() > 3 ? request.integer(3) : 0,
                hasEnd ? request.integer(4) : -1,
                isInBits(request, 5),
                hasEnd);
        keyspace.get(call, request.word(1), found -> {
            long none = bit == 1 ? -1 : 0;
            call.answer(Reply.number(found == null ? none : Bits.position(bytes(found), (int) bit, part)));
        });
    }

    private void positions(CommandCall call) {
        CommandRequest request = call.request();
        boolean inBits = false;
        long most = Long.MAX_VALUE;
        int wanted = 1;
        for (int at = 4; at < request.size(); at++) {
            if (request.is(at, "ZEROS")) {
                wanted = 0;
            } else if (request.is(at, "LIMIT") && at + 1 < request.size()) {
                most = SetCommands.positive(request, ++at);
            } else {
                inBits = isInBits(request, at);
            }
        }
        Bits.Part part = new Bits.Part(request.integer(2), request.integer(3), inBits, true);
        int bit = wanted;
        long limit = most;
        keyspace.get(
                call,
                request.word(1),
                found -> call.answer(new Reply.Items(Bits.positions(bytes(found), bit, part, limit))));
    }

    private static Operation operation(CommandRequest request) {
        for (Operation one : Operation.values()) {
            if (request.is(1, one.name())) {
                return one;
            }
        }
        throw CommandRefusal.syntax();
    }

    /** Reads the sources atomically, each on its own, and then writes the destination, whatever has become of the sources meanwhile. */
    private void operate(CommandCall call) {
        CommandRequest request = call.request();
        Operation operation = operation(request);
        if (operation == Operation.NOT && request.size() != 4) {
            throw new CommandRefusal("ERR BITOP NOT must be called with a single source key.");
        }
        if (operation.needsOthers() && request.size() < 5) {
            throw new CommandRefusal("ERR BITOP " + operation + " must be called with at least two source keys.");
        }
        Lifetime fresh = Lifetime.of(call.cache());
        if (request.size() - 3 > MAX_SOURCES) {
            throw new CommandRefusal("ERR BITOP takes at most " + MAX_SOURCES + " source keys");
        }
        sources(call, request.words(3), new ArrayList<>(), strings -> {
            byte[] result = CommandRefusal.string(operation.of(strings));
            Reply length = Reply.number(result.length);
            keyspace.change(
                    call,
                    request.word(2),
                    (current, now) -> result.length > 0
                            ? new Step.Put<>(result, fresh.expiresAtMillis(null, now), length)
                            : current == null ? new Step.Keep<>(length) : new Step.Remove<>(length),
                    call::answer);
        });
    }

    /** A few at a time, as many as may be held whatever their size. */
    private void sources(CommandCall call, List<byte[]> keys, List<byte[]> found, Consumer<List<byte[]>> then) {
        if (found.size() == keys.size()) {
            then.accept(found);
            return;
        }
        int atOnce = Math.toIntExact(Math.max(1, MAX_STEPS / mostBytes));
        List<byte[]> part = keys.subList(found.size(), Math.min(keys.size(), found.size() + atOnce));
        keyspace.changeAll(call, part, StringChanges.reading(StringChanges::bytes), strings -> {
            found.addAll(strings);
            long longest = found.stream().mapToInt(one -> one.length).max().orElse(0);
            if (keys.size() * longest > MAX_STEPS) {
                throw new CommandRefusal("ERR BITOP of " + keys.size() + " strings of up to " + longest
                        + " bytes: more than " + MAX_STEPS + " bytes together");
            }
            sources(call, keys, found, then);
        });
    }

    private void field(CommandCall call) {
        List<BitField.Operation> operations = BitField.operations(call.request(), mostBytes);
        if (BitField.isReadOnly(operations)) {
            read(call, operations);
        } else {
            Lifetime fresh = Lifetime.of(call.cache());
            keyspace.change(call, call.request().word(1), BitField.change(operations, fresh, mostBytes), call::answer);
        }
    }

    private void fieldReadOnly(CommandCall call) {
        List<BitField.Operation> operations = BitField.operations(call.request(), mostBytes);
        if (!BitField.isReadOnly(operations)) {
            throw new CommandRefusal(BitField.READ_ONLY);
        }
        read(call, operations);
    }

    private void read(CommandCall call, List<BitField.Operation> operations) {
        keyspace.get(call, call.request().word(1), found -> call.answer(BitField.read(found, operations)));
    }
}
