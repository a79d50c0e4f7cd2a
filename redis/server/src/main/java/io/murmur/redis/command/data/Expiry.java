package io.murmur.redis.command.data;

import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;

/**
 * A number of a request that says when something expires.
 *
 * @param name of the option in front of it
 * @param seconds whether it counts seconds, else milliseconds
 * @param absolute whether it counts since the Unix epoch, else from now
 */
record Expiry(String name, boolean seconds, boolean absolute) {

    static final Expiry EX = new Expiry("EX", true, false);
    static final Expiry PX = new Expiry("PX", false, false);
    static final Expiry EXAT = new Expiry("EXAT", true, true);
    static final Expiry PXAT = new Expiry("PXAT", false, true);

    /** Redis knows no later time for fields and members, in milliseconds since the Unix epoch. */
    private static final long END_OF_PARTS = 1L << 48;

    /**
     * Of what is written with it: a time to come, or one that could be.
     *
     * @throws CommandRefusal when the number is none, or not above 0, or so great that there is no such time
     */
    Lifetime toWrite(CommandRequest request, int place, Keyspace keyspace) {
        long number = request.integer(place);
        if (number <= 0) {
            throw invalid(request);
        }
        return lifetime(request, number, keyspace);
    }

    /**
     * Of what is there: a time that is over removes it.
     *
     * @throws CommandRefusal when the number is none, or so great that there is no such time
     */
    Lifetime toExpire(CommandRequest request, int place, Keyspace keyspace) {
        return lifetime(request, request.integer(place), keyspace);
    }

    /**
     * Returns when a field or a member is to expire, in milliseconds since the Unix epoch; it may be over.
     *
     * @throws CommandRefusal when the number is none, or below 0, or too great
     */
    long ofPart(CommandRequest request, int place, Keyspace keyspace) {
        if (request.integer(place) < 0) {
            throw new CommandRefusal("ERR invalid expire time, must be >= 0");
        }
        long millis = toExpire(request, place, keyspace).expiresAtMillis(null, keyspace.wallMillis());
        if (millis >= END_OF_PARTS) {
            throw invalid(request);
        }
        return millis;
    }

    private Lifetime lifetime(CommandRequest request, long number, Keyspace keyspace) {
        if (seconds && (number > Long.MAX_VALUE / 1000 || number < Long.MIN_VALUE / 1000)) {
            throw invalid(request);
        }
        long millis = seconds ? number * 1000 : number;
        if (absolute) {
            return Lifetime.atUnixTime(millis, keyspace.leadMillis());
        }
        if (millis > Long.MAX_VALUE - keyspace.wallMillis()) {
            throw invalid(request);
        }
        return new Lifetime.In(millis);
    }

    private static CommandRefusal invalid(CommandRequest request) {
        return new CommandRefusal("ERR invalid expire time in '" + request.name() + "' command");
    }
}
