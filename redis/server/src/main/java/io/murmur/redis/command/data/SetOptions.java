package io.murmur.redis.command.data;

import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Options behind the keys and values of SET, MSETEX and GETEX. */
final class SetOptions {

    private static final List<Expiry> EXPIRIES = List.of(Expiry.EX, Expiry.PX, Expiry.EXAT, Expiry.PXAT);

    private Condition condition = Condition.ALWAYS;
    private boolean tellsFormer;
    private boolean keepsExpiry;
    private boolean persists;
    private @Nullable Expiry expiry;

    /** Of the number that says when. */
    private int place;

    private SetOptions() {}

    /** Those of SET. */
    static SetOptions ofOne(CommandRequest request, int from) {
        SetOptions options = new SetOptions();
        for (int at = from; at < request.size(); at++) {
            Condition comparison = options.condition.equals(Condition.ALWAYS) ? comparison(request, at) : null;
            if (comparison != null) {
                options.condition = comparison;
                at++;
            } else if (request.is(at, "GET")) {
                options.tellsFormer = true;
            } else {
                at = options.takeCommon(request, at);
            }
        }
        return options;
    }

    /** Those of MSETEX and HSETEX. */
    static SetOptions ofMany(CommandRequest request, int from, int to) {
        SetOptions options = new SetOptions();
        for (int at = from; at < to; at++) {
            at = options.takeCommon(request, at);
        }
        return options;
    }

    /** Those of GETEX. */
    static SetOptions ofReading(CommandRequest request) {
        SetOptions options = new SetOptions();
        for (int at = 2; at < request.size(); at++) {
            if (request.is(at, "PERSIST") && options.expiry == null) {
                options.persists = true;
            } else {
                at = options.takeExpiry(request, at);
            }
        }
        return options;
    }

    /** Returns the comparison with the word behind this one; null when none is said. */
    static @Nullable Condition comparison(CommandRequest request, int at) {
        if (at + 1 >= request.size()) {
            return null;
        }
        byte[] compared = request.word(at + 1);
        return request.is(at, "IFEQ")
                ? Condition.equal(compared)
                : request.is(at, "IFNE")
                        ? Condition.equal(compared).not()
                        : request.is(at, "IFDEQ")
                                ? Condition.digest(compared)
                                : request.is(at, "IFDNE")
                                        ? Condition.digest(compared).not()
                                        : null;
    }

    private int takeCommon(CommandRequest request, int at) {
        if (request.is(at, "NX") && (condition.equals(Condition.ALWAYS) || condition.equals(Condition.IF_ABSENT))) {
            condition = Condition.IF_ABSENT;
        } else if (request.is(at, "XX")
                && (condition.equals(Condition.ALWAYS) || condition.equals(Condition.IF_PRESENT))) {
            condition = Condition.IF_PRESENT;
        } else if (request.is(at, "KEEPTTL") && expiry == null) {
            keepsExpiry = true;
        } else {
            return takeExpiry(request, at);
        }
        return at;
    }

    /** Takes what is said at this place if it is an expiry, and returns where its number is. */
    private int takeExpiry(CommandRequest request, int at) {
        Expiry named = EXPIRIES.stream()
                .filter(one -> request.is(at, one.name()))
                .findFirst()
                .orElse(null);
        boolean isAlone = !keepsExpiry && !persists && (expiry == null || expiry.equals(named));
        if (named == null || !isAlone || at + 1 == request.size()) {
            throw CommandRefusal.syntax();
        }
        expiry = named;
        place = at + 1;
        return place;
    }

    /** When what is written expires; null when nothing is said of it. */
    @Nullable
    Lifetime lifetime(CommandRequest request, Keyspace keyspace) {
        return expiry == null ? null : expiry.toWrite(request, place, keyspace);
    }

    Condition condition() {
        return condition;
    }

    /** Whether the former value is wanted. */
    boolean tellsFormer() {
        return tellsFormer;
    }

    boolean keepsExpiry() {
        return keepsExpiry;
    }

    /** Whether the key is to expire no more. */
    boolean persists() {
        return persists;
    }
}
