package io.murmur.redis.command.data;

import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandCall;
import org.jspecify.annotations.Nullable;

/** Parses the options of SET, MSETEX and GETEX. */
final class SetOptions {

    private Condition condition = Condition.ALWAYS;
    private boolean returnsPrevious;
    private boolean keepsExpiry;
    private boolean persists;
    private @Nullable ExpiryOption expiry;

    /** The index of the expiry time argument. */
    private int expiryIndex;

    private SetOptions() {}

    /** Parses the options of SET. */
    static SetOptions parseSet(CommandRequest request, int from) {
        SetOptions options = new SetOptions();
        for (int index = from; index < request.size(); index++) {
            Condition comparison = options.condition.equals(Condition.ALWAYS) ? comparison(request, index) : null;
            if (comparison != null) {
                options.condition = comparison;
                index++;
            } else if (request.is(index, "GET")) {
                options.returnsPrevious = true;
            } else {
                index = options.parseCommon(request, index);
            }
        }
        return options;
    }

    /** Parses the options of MSETEX. */
    static SetOptions parseMsetex(CommandRequest request, int from, int to) {
        SetOptions options = new SetOptions();
        for (int index = from; index < to; index++) {
            index = options.parseCommon(request, index);
        }
        return options;
    }

    /** Parses the options of GETEX. */
    static SetOptions parseGetex(CommandRequest request) {
        SetOptions options = new SetOptions();
        for (int index = 2; index < request.size(); index++) {
            if (request.is(index, "PERSIST") && options.expiry == null) {
                options.persists = true;
            } else {
                index = options.parseExpiry(request, index);
            }
        }
        return options;
    }

    /** Parses an IFEQ, IFNE, IFDEQ or IFDNE option and its operand. Returns null if there is none at this index. */
    static @Nullable Condition comparison(CommandRequest request, int index) {
        if (index + 1 >= request.size()) {
            return null;
        }
        byte[] compared = request.argument(index + 1);
        return request.is(index, "IFEQ")
                ? Condition.equal(compared)
                : request.is(index, "IFNE")
                        ? Condition.equal(compared).not()
                        : request.is(index, "IFDEQ")
                                ? Condition.digest(compared)
                                : request.is(index, "IFDNE")
                                        ? Condition.digest(compared).not()
                                        : null;
    }

    private int parseCommon(CommandRequest request, int index) {
        if (request.is(index, "NX") && (condition.equals(Condition.ALWAYS) || condition.equals(Condition.IF_ABSENT))) {
            condition = Condition.IF_ABSENT;
        } else if (request.is(index, "XX")
                && (condition.equals(Condition.ALWAYS) || condition.equals(Condition.IF_PRESENT))) {
            condition = Condition.IF_PRESENT;
        } else if (request.is(index, "KEEPTTL") && expiry == null) {
            keepsExpiry = true;
        } else {
            return parseExpiry(request, index);
        }
        return index;
    }

    /** Parses an expiry option and returns the index of its time argument. Any other option is a syntax error. */
    private int parseExpiry(CommandRequest request, int index) {
        ExpiryOption option = ExpiryOption.at(request, index);
        boolean isCompatible = !keepsExpiry && !persists && (expiry == null || expiry == option);
        if (option == null || !isCompatible || index + 1 == request.size()) {
            throw CommandException.syntax();
        }
        expiry = option;
        expiryIndex = index + 1;
        return expiryIndex;
    }

    /** Returns the requested lifetime, or null if the request has no expiry option. */
    @Nullable
    Expiry lifetime(CommandCall call, Keyspace keyspace) {
        return expiry == null ? null : expiry.parseForWrite(call, expiryIndex, keyspace);
    }

    Condition condition() {
        return condition;
    }

    /** Returns whether the GET option was given. */
    boolean returnsPrevious() {
        return returnsPrevious;
    }

    boolean keepsExpiry() {
        return keepsExpiry;
    }

    /** Returns whether the PERSIST option was given. */
    boolean persists() {
        return persists;
    }
}
