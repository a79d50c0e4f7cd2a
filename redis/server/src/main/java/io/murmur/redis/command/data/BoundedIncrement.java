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

    private boolean isFraction;
    private boolean saturates;
    private boolean persists;
    private boolean onlyWithoutExpiry;
    private BigDecimal by = BigDecimal.ONE;
    private @Nullable BigDecimal least;
    private @Nullable BigDecimal greatest;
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
        it.by = amount == 0 ? BigDecimal.ONE : it.number(request.word(amount));
        it.least = lowest == 0 ? null : it.number(request.word(lowest));
        it.greatest = highest == 0 ? null : it.number(request.word(highest));
        if (it.least != null && it.greatest != null && it.least.compareTo(it.greatest) > 0) {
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

    private BigDecimal number(byte[] word) {
        if (!isFraction) {
            return BigDecimal.valueOf(CommandRequest.integer(word, CommandRefusal.NO_INTEGER));
        }
        LongDouble number = LongDouble.parse(word);
        if (number == null || !number.isFinite()) {
            throw new CommandRefusal(CommandRefusal.NO_FLOAT);
        }
        return number.exact();
    }

    /** @param fresh of a key that is made, when nothing is said of it */
    ChangeFunction<Reply> change(Lifetime fresh) {
        return (current, now) -> {
            BigDecimal former = current == null ? BigDecimal.ZERO : number(StringChanges.bytes(current));
            BigDecimal sum = LongDouble.rounded(former.add(by));
            BigDecimal next = within(former, sum);
            if (next.compareTo(sum) != 0 && !saturates) {
                return new Step.Keep<>(told(former, BigDecimal.ZERO));
            }
            return StringChanges.put(
                    text(next), expiresAt(current, fresh, now), now, told(next, next.subtract(former)));
        };
    }

    /** A number that is out of the bounds already is not brought back by a step further out. */
    private BigDecimal within(BigDecimal former, BigDecimal sum) {
        BigDecimal lowest = least != null ? least : isFraction ? null : LEAST_LONG;
        BigDecimal highest = greatest != null ? greatest : isFraction ? null : GREATEST_LONG;
        if (highest != null && sum.compareTo(highest) > 0) {
            return former.compareTo(highest) > 0 ? former : highest;
        }
        if (lowest != null && sum.compareTo(lowest) < 0) {
            return former.compareTo(lowest) < 0 ? former : lowest;
        }
        return sum;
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
        return isFraction
                ? new Reply.Items(List.of(new Reply.Real(number.doubleValue()), new Reply.Real(applied.doubleValue())))
                : new Reply.Items(List.of(
                        Reply.number(whole(number).longValueExact()),
                        Reply.number(whole(applied).longValue())));
    }
}
