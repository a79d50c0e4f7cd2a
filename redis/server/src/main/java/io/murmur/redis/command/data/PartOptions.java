package io.murmur.redis.command.data;

import io.murmur.model.Cell;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.value.TimedParts;
import io.murmur.redis.value.Word;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses HSETEX, HGETEX and SADDEX: the fields or members, the conditions for writing them, and their expiry. */
final class PartOptions {

    private static final List<Expiry> EXPIRIES = List.of(Expiry.EX, Expiry.PX, Expiry.EXAT, Expiry.PXAT);

    private final CommandRequest request;
    private final Keyspace keyspace;
    private final boolean isGet;
    private final String ifAbsent;
    private final String ifPresent;
    private final List<byte[]> named;
    private @Nullable String condition;
    private @Nullable String ofKey;
    private boolean isTimed;
    private boolean keepsExpiry;
    private long expiresAtMillis = Cell.NEVER;

    /**
     * @param words as of {@link PartNames#among}
     * @throws CommandRefusal when something is said wrongly
     */
    PartOptions(CommandRequest request, PartNames names, int words, Keyspace keyspace) {
        this.request = request;
        this.keyspace = keyspace;
        this.isGet = request.name().equals("hgetex");
        String letter = names.name().substring(0, 1);
        this.ifAbsent = letter + "NX";
        this.ifPresent = letter + "XX";
        this.named = names.among(
                request,
                2,
                words,
                "ERR invalid number of " + (names == PartNames.MEMBERS ? "members" : "fields"),
                isGet ? this::takeExpiry : this::take);
    }

    private int take(int place) {
        if (request.is(place, ifAbsent) || request.is(place, ifPresent)) {
            condition = only(condition, request.is(place, ifAbsent) ? ifAbsent : ifPresent, ifPresent, ifAbsent);
            return place;
        }
        if (ifAbsent.startsWith("F") && (request.is(place, "NX") || request.is(place, "XX"))) {
            ofKey = only(ofKey, request.is(place, "NX") ? "NX" : "XX", "XX", "NX");
            return place;
        }
        return takeExpiry(place);
    }

    private String optionWithoutTime() {
        return isGet ? "PERSIST" : "KEEPTTL";
    }

    private int takeExpiry(int place) {
        if (request.is(place, optionWithoutTime())) {
            time();
            keepsExpiry = !isGet;
            return place;
        }
        for (Expiry expiry : EXPIRIES) {
            if (request.is(place, expiry.name())) {
                time();
                if (place + 1 == request.size()) {
                    throw new CommandRefusal("ERR missing expire time");
                }
                expiresAtMillis = expiry.ofPart(request, place + 1, keyspace);
                return place + 1;
            }
        }
        return -1;
    }

    private static String only(@Nullable String former, String said, String one, String other) {
        if (former != null) {
            throw new CommandRefusal("ERR Only one of " + one + " or " + other + " arguments can be specified");
        }
        return said;
    }

    private void time() {
        if (isTimed) {
            throw new CommandRefusal(
                    "ERR Only one of EX, PX, EXAT, PXAT or " + optionWithoutTime() + " arguments can be specified");
        }
        isTimed = true;
    }

    /** Returns whether the request has an option about expiry. */
    boolean isTimed() {
        return isTimed;
    }

    /** Returns the words of all parts. */
    List<byte[]> named() {
        return named;
    }

    /** Returns whether a collection is as it has to be, so that these parts are written. */
    boolean areMetBy(TimedParts<?> collection, List<Word> names) {
        boolean isKeyMet = ofKey == null || (collection.size() == 0) == ofKey.equals("NX");
        return isKeyMet
                && (condition == null
                        || names.stream()
                                .allMatch(name -> (collection.get(name) == null) == condition.equals(ifAbsent)));
    }

    /** Returns whether what is written has expired already: then it is removed instead. */
    boolean hasExpired() {
        return expiresAtMillis <= keyspace.wallMillis();
    }

    /**
     * Returns when a part expires that is written.
     *
     * @param former when it did; null when it is not there
     */
    long expiresAtMillis(@Nullable Long former) {
        return keepsExpiry && former != null ? former : expiresAtMillis;
    }
}
