package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.model.Cell;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses HSETEX, HGETEX and SADDEX: the fields or members, the conditions for writing them, and their expiry. */
final class ElementOptions {

    private final CommandCall call;
    private final CommandRequest request;
    private final Keyspace keyspace;
    private final long nowMillis;
    private final boolean isGet;
    private final String ifAbsent;
    private final String ifPresent;
    private final List<byte[]> elements;
    private @Nullable String condition;
    private @Nullable String keyCondition;
    private boolean hasExpiryOption;
    private boolean keepsExpiry;
    private long expiresAtMillis = Cell.NEVER;

    /**
     * Parses a request.
     *
     * @param argsPerElement the number of arguments per element: 1, or 2 for field-value pairs
     * @throws CommandException if an argument is invalid
     */
    ElementOptions(CommandCall call, ElementClause names, int argsPerElement, Keyspace keyspace) {
        this.call = call;
        this.request = call.request();
        this.keyspace = keyspace;
        this.nowMillis = keyspace.wallMillis(call);
        this.isGet = request.name().equals("hgetex");
        String letter = names.name().substring(0, 1);
        this.ifAbsent = letter + "NX";
        this.ifPresent = letter + "XX";
        this.elements = names.parseWithOptions(
                request,
                2,
                argsPerElement,
                "ERR invalid number of " + (names == ElementClause.MEMBERS ? "members" : "fields"),
                isGet ? this::parseExpiry : this::parseOption);
    }

    private int parseOption(int index) {
        if (request.is(index, ifAbsent) || request.is(index, ifPresent)) {
            condition = exclusive(condition, request.is(index, ifAbsent) ? ifAbsent : ifPresent, ifPresent, ifAbsent);
            return index;
        }
        if (ifAbsent.startsWith("F") && (request.is(index, "NX") || request.is(index, "XX"))) {
            keyCondition = exclusive(keyCondition, request.is(index, "NX") ? "NX" : "XX", "XX", "NX");
            return index;
        }
        return parseExpiry(index);
    }

    private String optionWithoutTime() {
        return isGet ? "PERSIST" : "KEEPTTL";
    }

    private int parseExpiry(int index) {
        if (request.is(index, optionWithoutTime())) {
            markExpiryOption();
            keepsExpiry = !isGet;
            return index;
        }
        ExpiryOption expiry = ExpiryOption.at(request, index);
        if (expiry == null) {
            return -1;
        }
        markExpiryOption();
        check(index + 1 != request.size(), "ERR missing expire time");
        expiresAtMillis = expiry.parseForElement(call, index + 1, keyspace, nowMillis);
        return index + 1;
    }

    private static String exclusive(@Nullable String previous, String option, String one, String other) {
        if (previous != null) {
            throw new CommandException("ERR Only one of " + one + " or " + other + " arguments can be specified");
        }
        return option;
    }

    private void markExpiryOption() {
        if (hasExpiryOption) {
            throw new CommandException(
                    "ERR Only one of EX, PX, EXAT, PXAT or " + optionWithoutTime() + " arguments can be specified");
        }
        hasExpiryOption = true;
    }

    /** Returns whether the request has an EX, PX, EXAT, PXAT, KEEPTTL or PERSIST option. */
    boolean hasExpiryOption() {
        return hasExpiryOption;
    }

    /** Returns whether the request has an NX or XX option. */
    boolean hasKeyCondition() {
        return keyCondition != null;
    }

    /** Returns the time from which the TTL was counted. */
    long nowMillis() {
        return nowMillis;
    }

    /** Returns the arguments of the FIELDS or MEMBERS clause. */
    List<byte[]> elements() {
        return elements;
    }

    /** Returns whether the collection meets the conditions for writing the named elements. */
    boolean areMetBy(ExpiringElements<?> collection, List<BinaryString> names) {
        boolean isKeyMet = keyCondition == null || (collection.size() == 0) == keyCondition.equals("NX");
        return isKeyMet
                && (condition == null
                        || names.stream().allMatch(name -> collection.contains(name) != condition.equals(ifAbsent)));
    }

    /**
     * Returns whether the requested expiry time has passed, in which case the elements are deleted instead of written.
     */
    boolean hasExpired() {
        return expiresAtMillis <= nowMillis;
    }

    /**
     * Returns the expiry time for a written element.
     *
     * @param previous the element's current expiry time, or null if the element is absent
     */
    long expiresAtMillis(@Nullable Long previous) {
        return keepsExpiry && previous != null ? previous : expiresAtMillis;
    }
}
