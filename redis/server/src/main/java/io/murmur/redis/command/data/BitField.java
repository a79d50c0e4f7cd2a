package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.collection.StringValue;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An integer field at an arbitrary bit offset in a string. Also parses and evaluates BITFIELD operations, without I/O.
 *
 * @param offset the offset of the field's first bit
 * @param bits the width: 1 to 64 if signed, 1 to 63 if unsigned
 */
record BitField(long offset, int bits, boolean signed) {

    static final String INVALID_TYPE =
            "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
    static final String INVALID_OFFSET = "ERR bit offset is not an integer or out of range";
    static final String INVALID_OVERFLOW = "ERR Invalid OVERFLOW type specified";
    static final String READ_ONLY = "ERR BITFIELD_RO only supports the GET subcommand";

    /** The behaviour when a result does not fit in the field. */
    enum Overflow {
        WRAP,
        SAT,
        FAIL
    }

    /** One GET, SET or INCRBY operation of a BITFIELD command. */
    sealed interface Operation {
        BitField field();

        record Get(BitField field) implements Operation {}

        record Set(BitField field, long value, Overflow overflow) implements Operation {}

        record Increment(BitField field, long delta, Overflow overflow) implements Operation {}
    }

    /**
     * Parses the operations of a BITFIELD command.
     *
     * @param maxBytes the maximum size of a value
     * @throws CommandException if an argument is invalid
     */
    static List<Operation> operations(CommandRequest request, int maxBytes) {
        List<Operation> operations = new ArrayList<>();
        Overflow overflow = Overflow.WRAP;
        int index = 2;
        while (index < request.size()) {
            int remaining = request.size() - index - 1;
            if (request.is(index, "OVERFLOW") && remaining >= 1) {
                overflow = CommandException.require(request.option(index + 1, Overflow.values()), INVALID_OVERFLOW);
                index += 2;
            } else if (request.is(index, "GET") && remaining >= 2) {
                operations.add(new Operation.Get(field(request, index, maxBytes)));
                index += 3;
            } else if (request.is(index, "SET") && remaining >= 3) {
                BitField field = field(request, index, maxBytes);
                operations.add(new Operation.Set(field, request.integer(index + 3), overflow));
                index += 4;
            } else if (request.is(index, "INCRBY") && remaining >= 3) {
                BitField field = field(request, index, maxBytes);
                operations.add(new Operation.Increment(field, request.integer(index + 3), overflow));
                index += 4;
            } else {
                throw CommandException.syntax();
            }
        }
        return operations;
    }

    private static BitField field(CommandRequest request, int index, int maxBytes) {
        byte[] type = request.argument(index + 1);
        boolean signed = type.length > 0 && type[0] == 'i';
        check(signed || (type.length != 0 && type[0] == 'u'), INVALID_TYPE);
        long bits = CommandRequest.integer(Arrays.copyOfRange(type, 1, type.length), INVALID_TYPE);
        check(bits >= 1 && bits <= (signed ? 64 : 63), INVALID_TYPE);
        return new BitField(offset(request.argument(index + 2), (int) bits, maxBytes), (int) bits, signed);
    }

    /**
     * Parses a bit offset.
     *
     * @param width the multiplier for an offset with a {@code #} prefix, or 0 if that prefix is not allowed
     */
    static long offset(byte[] word, int width, int maxBytes) {
        boolean isScaled = width > 0 && word.length > 0 && word[0] == '#';
        long number =
                CommandRequest.integer(isScaled ? Arrays.copyOfRange(word, 1, word.length) : word, INVALID_OFFSET);
        long max = maxBytes * 8L;
        long unit = isScaled ? width : 1;
        check(number >= 0 && number < max && number * unit < max, INVALID_OFFSET);
        return number * unit;
    }

    static boolean isReadOnly(List<Operation> operations) {
        return operations.stream().allMatch(operation -> operation instanceof Operation.Get);
    }

    /** Returns whether a SET or an INCRBY has succeeded. */
    static boolean hasWritten(List<Operation> operations, Reply.Array results) {
        return IntStream.range(0, operations.size())
                .anyMatch(i -> !(operations.get(i) instanceof Operation.Get)
                        && !results.items().get(i).equals(Reply.NIL));
    }

    /**
     * Applies the operations in order and returns their results, after extending the string to all written fields.
     *
     * @param maxBytes the maximum length of a string
     */
    static Reply.Array execute(List<Operation> operations, StringValue string, int maxBytes) {
        if (operations.size() > 1) {
            string.prefetch(operations.stream()
                    .mapToInt(each -> each.field().firstByte())
                    .toArray());
        }
        operations.stream()
                .filter(operation -> !(operation instanceof Operation.Get))
                .mapToInt(operation -> operation.field().endByte())
                .max()
                .ifPresent(length -> {
                    StringUpdates.checkLength(string, 0, length, maxBytes);
                    string.extendTo(length);
                });
        return Reply.arrayOf(operations, operation -> execute(operation, string));
    }

    private static Reply execute(Operation operation, StringValue string) {
        BitField field = operation.field();
        byte[] before = string.read(field.firstByte(), field.endByte());
        byte[] after = before.clone();
        Reply reply = execute(operation, after);
        if (!Arrays.equals(before, after)) {
            string.write(field.firstByte(), after);
        }
        return reply;
    }

    private int firstByte() {
        return (int) (offset >> 3);
    }

    private int endByte() {
        return (int) ((offset + bits - 1) >> 3) + 1;
    }

    /** Applies an operation to the bytes that contain its field. */
    private static Reply execute(Operation operation, byte[] string) {
        BitField field = operation.field();
        long previous = field.readFrom(string);
        return switch (operation) {
            case Operation.Get ignored -> Reply.number(previous);
            case Operation.Set set -> {
                // An unsigned field interprets a negative argument as an unsigned 64-bit integer.
                BigInteger given = field.signed ? BigInteger.valueOf(set.value()) : unsigned(set.value());
                yield field.tryWrite(string, given, set.overflow()) ? Reply.number(previous) : Reply.NIL;
            }
            case Operation.Increment increment -> {
                BigInteger sum = BigInteger.valueOf(previous).add(BigInteger.valueOf(increment.delta()));
                yield field.tryWrite(string, sum, increment.overflow())
                        ? Reply.number(field.readFrom(string))
                        : Reply.NIL;
            }
        };
    }

    private static BigInteger unsigned(long value) {
        return value >= 0
                ? BigInteger.valueOf(value)
                : BigInteger.valueOf(value).add(BigInteger.ONE.shiftLeft(64));
    }

    /** Applies the overflow policy. Returns null if the number does not fit and the policy is FAIL. */
    private @Nullable Long applyOverflow(BigInteger number, Overflow overflow) {
        BigInteger max = BigInteger.ONE.shiftLeft(signed ? bits - 1 : bits).subtract(BigInteger.ONE);
        BigInteger min = signed ? max.not() : BigInteger.ZERO;
        if (number.compareTo(min) >= 0 && number.compareTo(max) <= 0) {
            return number.longValue();
        }
        return switch (overflow) {
            case WRAP -> truncate(number.longValue());
            case SAT -> (number.signum() > 0 ? max : min).longValue();
            case FAIL -> null;
        };
    }

    /** Truncates a number to the field's width, and sign-extends it if the field is signed. */
    private long truncate(long number) {
        int above = Long.SIZE - bits;
        return signed ? number << above >> above : number << above >>> above;
    }

    private long readFrom(byte[] string) {
        long number = 0;
        for (int i = 0; i < bits; i++) {
            number = number << 1 | Bits.get(string, (offset & 7) + i);
        }
        return truncate(number);
    }

    /** Writes a number to the field, and returns false instead if it overflows with {@link Overflow#FAIL}. */
    private boolean tryWrite(byte[] string, BigInteger exact, Overflow overflow) {
        Long number = applyOverflow(exact, overflow);
        if (number == null) {
            return false;
        }
        for (int i = 0; i < bits; i++) {
            Bits.set(string, (offset & 7) + i, (int) (number >>> (bits - 1 - i)) & 1);
        }
        return true;
    }
}
