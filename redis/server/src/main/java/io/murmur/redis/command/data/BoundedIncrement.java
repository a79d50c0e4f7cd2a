package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.math.BigDecimal;
import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/** Implements INCREX, which increments a number within bounds, optionally saturating, and sets the key's expiry. */
final class BoundedIncrement {

    private static final BigDecimal MIN_LONG = BigDecimal.valueOf(Long.MIN_VALUE);
    private static final BigDecimal MAX_LONG = BigDecimal.valueOf(Long.MAX_VALUE);

    /** Represents an infinite bound. */
    private static final BigDecimal INFINITY = LongDouble.MAX_VALUE.add(BigDecimal.ONE);

    private boolean isFloat;
    private boolean saturates;
    private boolean persists;
    private boolean onlyWithoutExpiry;
    private BigDecimal delta = BigDecimal.ONE;
    private BigDecimal lowerBound = MIN_LONG;
    private BigDecimal upperBound = MAX_LONG;
    private @Nullable Expiry lifetime;

    private BoundedIncrement() {}

    /**
     * Parses the options of INCREX.
     *
     * @throws CommandException if options are invalid or conflict
     */
    static BoundedIncrement of(CommandCall call, Keyspace keyspace) {
        CommandRequest request = call.request();
        BoundedIncrement parsed = new BoundedIncrement();
        int deltaIndex = 0;
        int lowerIndex = 0;
        int upperIndex = 0;
        for (int index = 2; index < request.size(); index++) {
            boolean hasNext = index + 1 < request.size();
            ExpiryOption expiry = ExpiryOption.at(request, index);
            if (hasNext && (request.is(index, "BYINT") || request.is(index, "BYFLOAT"))) {
                checkSyntax(deltaIndex == 0 || parsed.isFloat == request.is(index, "BYFLOAT"));
                parsed.isFloat = request.is(index, "BYFLOAT");
                deltaIndex = ++index;
            } else if (hasNext && request.is(index, "LBOUND")) {
                lowerIndex = ++index;
            } else if (hasNext && request.is(index, "UBOUND")) {
                upperIndex = ++index;
            } else if (request.is(index, "SATURATE")) {
                parsed.saturates = true;
            } else if (request.is(index, "ENX") && !parsed.persists) {
                parsed.onlyWithoutExpiry = true;
            } else if (request.is(index, "PERSIST") && !parsed.onlyWithoutExpiry && parsed.lifetime == null) {
                parsed.persists = true;
            } else if (expiry != null && hasNext && !parsed.persists && parsed.lifetime == null) {
                parsed.lifetime = expiry.parseForWrite(call, ++index, keyspace);
            } else {
                throw CommandException.syntax();
            }
        }
        check(!parsed.onlyWithoutExpiry || parsed.lifetime != null, "ERR ENX flag requires an expiration");
        if (parsed.isFloat) {
            parsed.lowerBound = LongDouble.MAX_VALUE.negate();
            parsed.upperBound = LongDouble.MAX_VALUE;
        }
        parsed.delta = deltaIndex == 0
                ? parsed.delta
                : finite(parsed.number(request.argument(deltaIndex), "Increment"), "BYFLOAT increment");
        parsed.lowerBound = lowerIndex == 0 ? parsed.lowerBound : parsed.number(request.argument(lowerIndex), "LBOUND");
        parsed.upperBound = upperIndex == 0 ? parsed.upperBound : parsed.number(request.argument(upperIndex), "UBOUND");
        check(parsed.lowerBound.compareTo(parsed.upperBound) <= 0, "ERR LBOUND can't be greater than UBOUND");
        return parsed;
    }

    private BigDecimal number(byte[] word, String name) {
        if (!isFloat) {
            return BigDecimal.valueOf(
                    CommandRequest.integer(word, "ERR " + name + " is not an integer or out of range"));
        }
        LongDouble number = LongDouble.parse(word);
        if (number == null) {
            throw new CommandException("ERR " + name + " is not a valid float");
        }
        return number.isFinite() ? number.exact() : number.negative() ? INFINITY.negate() : INFINITY;
    }

    private static BigDecimal finite(BigDecimal number, String name) {
        if (number.abs().compareTo(INFINITY) >= 0) {
            throw new CommandException("ERR " + name + " cannot be Infinity");
        }
        return number;
    }

    /**
     * Returns the function that applies the increment.
     *
     * @param defaultExpiry the lifetime of a newly created key if the request specifies none
     */
    UpdateFunction<Reply> updateFunction(Expiry defaultExpiry) {
        return (current, now) -> {
            BigDecimal previous = current == null
                    ? BigDecimal.ZERO
                    : finite(number(StringUpdates.flatBytes(current), "value"), "value");
            BigDecimal sum = LongDouble.rounded(previous.add(delta));
            BigDecimal next = sum.max(lowerBound).min(upperBound);
            if (next.compareTo(sum) != 0 && !saturates) {
                return new Update.Keep<>(resultReply(previous, BigDecimal.ZERO));
            }
            BigDecimal applied = LongDouble.rounded(finite(next, "value").subtract(previous));
            check(isFloat || toInteger(applied).bitLength() < Long.SIZE, "ERR applied increment would overflow");
            return StringUpdates.put(
                    TypedValue.string(text(next)),
                    expiresAt(current, defaultExpiry, now),
                    now,
                    resultReply(next, applied));
        };
    }

    private long expiresAt(Cell.@Nullable Live current, Expiry defaultExpiry, long now) {
        if (persists) {
            return Cell.NEVER;
        }
        if (current != null && (lifetime == null || (onlyWithoutExpiry && current.expiresAtMillis() != Cell.NEVER))) {
            return current.expiresAtMillis();
        }
        return (lifetime == null ? defaultExpiry : lifetime).expiresAtMillis(current, now);
    }

    private byte[] text(BigDecimal number) {
        return isFloat
                ? LongDouble.format(number)
                : toInteger(number).toString().getBytes(US_ASCII);
    }

    private static BigInteger toInteger(BigDecimal number) {
        return number.toBigIntegerExact();
    }

    private Reply resultReply(BigDecimal number, BigDecimal applied) {
        return Reply.array(reply(number), reply(applied));
    }

    private Reply reply(BigDecimal number) {
        return isFloat ? new Reply.Decimal(new String(text(number), US_ASCII)) : Reply.number(number.longValueExact());
    }
}
