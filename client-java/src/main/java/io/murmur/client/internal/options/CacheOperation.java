package io.murmur.client.internal.options;

import io.murmur.client.RequestOptions;
import io.murmur.model.Consistency;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** Declares which {@link RequestOptions} apply to each operation. A timeout applies to all of them. */
public enum CacheOperation {
    GET("get", Option.READ_CONSISTENCY, Option.TRACE),
    READ("read", Option.READ_CONSISTENCY, Option.TRACE),
    PUT("put", Option.CONSISTENCY, Option.TTL, Option.TAGS, Option.SLOPPY_QUORUM, Option.TRACE),
    DELETE("delete", Option.CONSISTENCY, Option.SLOPPY_QUORUM, Option.TRACE),
    CLEAR("clear", Option.CONSISTENCY),
    INVALIDATE_TAG("invalidateTag", Option.CONSISTENCY, Option.TRACE),
    PUT_IF_ABSENT("putIfAbsent", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    REPLACE("replace", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    COMPARE_AND_SET("compareAndSet", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    COMPARE_AND_DELETE("compareAndDelete", Option.SERIAL, Option.TRACE),
    GET_AND_PUT("getAndPut", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    GET_AND_DELETE("getAndDelete", Option.SERIAL, Option.TRACE),
    INCREMENT("increment", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    INCREMENT_WITHIN("incrementWithin", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    EVAL("eval", Option.SERIAL),
    EVAL_READ_ONLY("evalReadOnly", Option.SERIAL),
    TTL("ttl", Option.READ_CONSISTENCY, Option.TRACE),
    EXPIRE("expire", Option.SERIAL, Option.REQUIRED_TTL, Option.TRACE),
    GET_AND_TOUCH("getAndTouch", Option.SERIAL, Option.REQUIRED_TTL, Option.TRACE),
    COMPUTE("compute", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    MERGE("merge", Option.SERIAL, Option.TTL, Option.TAGS, Option.TRACE),
    DELETE_ALL("deleteAll", Option.CONSISTENCY, Option.SLOPPY_QUORUM),
    DELETE_BY_PREFIX("deleteByPrefix", Option.READ_CONSISTENCY),
    GET_ALL("getAll", Option.READ_CONSISTENCY),
    PUT_ALL("putAll", Option.CONSISTENCY, Option.TTL, Option.TAGS, Option.SLOPPY_QUORUM),
    VIEW("a collection view", Option.READ_CONSISTENCY, Option.TTL),
    TRANSACTION("a transaction", Option.SERIAL),
    PUT_IN_TRANSACTION("a put in a transaction", Option.TTL, Option.TAGS),
    KEYS("keys", Option.READ_CONSISTENCY),
    ENTRIES("entries", Option.READ_CONSISTENCY),
    SIZE("size", Option.READ_CONSISTENCY);

    private enum Option {

        /** Any consistency level. */
        CONSISTENCY,

        /** Any consistency level except ANY. */
        READ_CONSISTENCY,
        /** Level SERIAL or LOCAL_SERIAL. */
        SERIAL,
        TTL,
        TAGS,
        REQUIRED_TTL,
        SLOPPY_QUORUM,
        TRACE
    }

    private final String methodName;

    @SuppressWarnings("ImmutableEnumChecker") // Only the constructor modifies it.
    private final Set<Option> supported = EnumSet.noneOf(Option.class);

    CacheOperation(String methodName, Option... supported) {
        this.methodName = methodName;
        Collections.addAll(this.supported, supported);
    }

    /**
     * Validates the options for this operation, and returns their implementation.
     *
     * @throws IllegalArgumentException if an option does not apply
     */
    public DefaultRequestOptions check(RequestOptions options) {
        DefaultRequestOptions given = DefaultRequestOptions.of(options);
        Consistency level = given.wireLevel();
        if (level != null && supported.contains(Option.SERIAL)) {
            if (!level.isSerial()) {
                throw new IllegalArgumentException(methodName
                        + " is atomic and supports only consistency level SERIAL or LOCAL_SERIAL, not " + level);
            }
        } else if (level != null && supported.contains(Option.READ_CONSISTENCY)) {
            if (level.equals(Consistency.ANY)) {
                throw new IllegalArgumentException("level ANY is for writes; use ONE or above for " + methodName);
            }
        } else {
            checkOption(level != null, Option.CONSISTENCY, "a consistency level");
        }
        if (!supported.contains(Option.REQUIRED_TTL)) {
            checkOption(given.hasTtl(), Option.TTL, "a TTL");
        } else if (!given.hasTtl()) {
            throw new IllegalArgumentException(
                    methodName + " needs a TTL; set ttl, noExpiry or defaultTtl in the RequestOptions");
        }
        checkOption(!given.tagNames().isEmpty(), Option.TAGS, "a tag");
        checkOption(given.isSloppy(), Option.SLOPPY_QUORUM, "a sloppy quorum");
        if (given.isSloppy() && level != null && level.isSerial()) {
            throw new IllegalArgumentException(methodName + " cannot combine level " + level + " with a sloppy quorum");
        }
        checkOption(given.isTraced(), Option.TRACE, "tracing");
        return given;
    }

    private void checkOption(boolean isSet, Option option, String description) {
        if (isSet && !supported.contains(option)) {
            throw new IllegalArgumentException(
                    description + " does not apply to " + methodName + "; remove it from the RequestOptions");
        }
    }
}
