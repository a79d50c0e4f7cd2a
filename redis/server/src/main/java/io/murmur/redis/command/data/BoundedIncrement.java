package io.murmur.redis.command.data;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.ChangeFunction.Step;
import io.murmur.model.Cell;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** INCREX: adds to a number if the sum is within bounds, or up to them, and sets when the key expires. */
final class BoundedIncrement {

    private static final List<Expiry> EXPIRIES = List.of(Expiry.EX, Expiry.PX, Expiry.EXAT, Expiry.PXAT);
    private static final BigDecimal LEAST_LONG = BigDecimal.valueOf(Long.MIN_VALUE);
    private static final BigDecimal GREATEST_LONG = BigDecimal.valueOf(Long.MAX_VALUE);

    /** Stands for an infinite bound. */
    private static final BigDecimal INFINITY = LongDouble.GREATEST.add(BigDecimal.ONE);

    private boolean isFraction;
    private boolean saturates;
    private boolean persists;
    private boolean onlyWithoutExpiry;
    private BigDecimal by = BigDecimal.ONE;
    private BigDecimal least = LEAST_LONG;
    private BigDecimal greatest = GREATEST_LONG;
    private @Nullable Lifetime lifetime;

    private BoundedIncrement() {}

    /** @throws CommandRefusal when the options behind the key are none, or exclude one another */
    static BoundedIncrement of(CommandRequest request, Keyspace keyspace) {
        BoundedIncrement it = new BoundedIncrement();
        int amount = 0;
        int lowest = 0;
        int highest = 0;
        for (int at = 2; at < request.size(); at++) {
            boolean hasNext = at + 1 < request.size();
            Expiry expiry = expiry(request, at);
            if (hasNext && (request.is(at, "BYINT") || request.is(at, "BYFLOAT"))) {
                if (amount != 0 && it.isFraction != request.is(at, "BYFLOAT")) {
                    throw CommandRefusal.syntax();
                }
                it.isFraction = request.is(at, "BYFLOAT");
                amount = ++at;
            } else if (hasNext && request.is(at, "LBOUND")) {
                lowest = ++at;
            } else if (hasNext && request.is(at, "UBOUND")) {
                highest = ++at;
            } else if (request.is(at, "SATURATE")) {
                it.saturates = true;
            } else if (request.is(at, "ENX") && !it.persists) {
                it.onlyWithoutExpiry = true;
            } else if (request.is(at, "PERSIST") && !it.onlyWithoutExpiry && it.lifetime == null) {
                it.persists = true;
            } else if (expiry != null && hasNext && !it.persists && it.lifetime == null) {
                it.lifetime = expiry.toWrite(request, ++at, keyspace);
            } else {
                throw CommandRefusal.syntax();
            }
        }
        if (it.onlyWithoutExpiry && it.lifetime == null) {
            throw new CommandRefusal("ERR ENX flag requires an expiration");
        }
        if (it.isFraction) {
            it.least = LongDouble.GREATEST.negate();
            it.greatest = LongDouble.GREATEST;
        }
        it.by = amount == 0 ? it.by : finite(it.number(request.word(amount), "Increment"), "BYFLOAT increment");
        it.least = lowest == 0 ? it.least : it.number(request.word(lowest), "LBOUND");
        it.greatest = highest == 0 ? it.greatest : it.number(request.word(highest), "UBOUND");
        if (it.least.compareTo(it.greatest) > 0) {
            throw new CommandRefusal("ERR LBOUND can't be greater than UBOUND");
        }
        return it;
    }

    private static @Nullable Expiry expiry(CommandRequest request, int at) {
        return EXPIRIES.stream()
                .filter(one -> request.is(at, one.name()))
                .findFirst()
                .orElse(null);
    }

    private BigDecimal number(byte[] word, String name) {
        if (!isFraction) {
            return BigDecimal.valueOf(
                    CommandRequest.integer(word, "ERR " + name + " is not an integer or out of range"));
        }
        LongDouble number = LongDouble.parse(word);
        if (number == null) {
            throw new CommandRefusal("ERR " + name + " is not a valid float");
        }
        return number.isFinite() ? number.exact() : number.negative() ? INFINITY.negate() : INFINITY;
    }

    private static BigDecimal finite(BigDecimal number, String name) {
        if (number.abs().compareTo(INFINITY) >= 0) {
            throw new CommandRefusal("ERR " + name + " cannot be Infinity");
        }
        return number;
    }

    /** @param fresh of a key that is made, when nothing is said of it */
    ChangeFunction<Reply> change(Lifetime fresh) {
        return (current, now) -> {
            BigDecimal former =
                    current == null ? BigDecimal.ZERO : finite(number(StringChanges.bytes(current), "value"), "value");
            BigDecimal sum = LongDouble.rounded(former.add(by));
            BigDecimal next = sum.max(least).min(greatest);
            if (next.compareTo(sum) != 0 && !saturates) {
                return new Step.Keep<>(told(former, BigDecimal.ZERO));
            }
            BigDecimal applied = LongDouble.rounded(finite(next, "value").subtract(former));
            if (!isFraction && whole(applied).bitLength() >= Long.SIZE) {
                throw new CommandRefusal("ERR applied increment would overflow");
            }
            return StringChanges.put(text(next), expiresAt(current, fresh, now), now, told(next, applied));
        };
    }

    private long expiresAt(Cell.@Nullable Live current, Lifetime fresh, long now) {
        if (persists) {
            return Cell.NEVER;
        }
        if (current != null && (lifetime == null || (onlyWithoutExpiry && current.expiresAtMillis() != Cell.NEVER))) {
            return current.expiresAtMillis();
        }
        return (lifetime == null ? fresh : lifetime).expiresAtMillis(current, now);
    }

    private byte[] text(BigDecimal number) {
        return isFraction
                ? LongDouble.decimals(number)
                : whole(number).toString().getBytes(US_ASCII);
    }

    private static BigInteger whole(BigDecimal number) {
        return number.toBigIntegerExact();
    }

    private Reply told(BigDecimal number, BigDecimal applied) {
        return new Reply.Items(List.of(reply(number), reply(applied)));
    }

    private Reply reply(BigDecimal number) {
        return isFraction
                ? new Reply.Decimal(new String(text(number), US_ASCII))
                : Reply.number(number.longValueExact());
    }
}
