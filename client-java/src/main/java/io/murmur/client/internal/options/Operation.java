package io.murmur.client.internal.options;

import io.murmur.client.RequestOptions;
import io.murmur.model.Level;
import java.util.Set;

/** Declares which {@link RequestOptions} apply to each operation. A timeout applies to all of them. */
public enum Operation {
    GET("get", Option.CONSISTENCY, Option.TRACE),
    READ("read", Option.CONSISTENCY, Option.TRACE),
    PUT("put", Option.CONSISTENCY, Option.TTL, Option.SLOPPY_QUORUM, Option.TRACE),
    DELETE("delete", Option.CONSISTENCY, Option.SLOPPY_QUORUM, Option.TRACE),
    CLEAR("clear"),
    PUT_IF_ABSENT("putIfAbsent", Option.SERIAL, Option.TTL, Option.TRACE),
    REPLACE("replace", Option.SERIAL, Option.TTL, Option.TRACE),
    COMPARE_AND_SET("compareAndSet", Option.SERIAL, Option.TTL, Option.TRACE),
    COMPARE_AND_DELETE("compareAndDelete", Option.SERIAL, Option.TRACE),
    GET_AND_PUT("getAndPut", Option.SERIAL, Option.TTL, Option.TRACE),
    GET_AND_DELETE("getAndDelete", Option.SERIAL, Option.TRACE),
    INCREMENT("increment", Option.SERIAL, Option.TTL, Option.TRACE),
    GET_ALL("getAll", Option.CONSISTENCY),
    PUT_ALL("putAll", Option.CONSISTENCY, Option.TTL, Option.SLOPPY_QUORUM),
    KEYS("keys", Option.CONSISTENCY);

    private enum Option {

        /** Any consistency level. */
        CONSISTENCY,

        /** Level SERIAL only. */
        SERIAL,
        TTL,
        SLOPPY_QUORUM,
        TRACE
    }

    private final String methodName;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
    private final Set<Option> supported;

    Operation(String methodName, Option... supported) {
        this.methodName = methodName;
        this.supported = Set.of(supported);
    }

    /**
     * Validates the options for this operation, and returns their implementation.
     *
     * @throws IllegalArgumentException if an option does not apply
     */
    public DefaultRequestOptions check(RequestOptions options) {
        DefaultRequestOptions given = DefaultRequestOptions.of(options);
        Level level = given.wireLevel();
        if (level != null && supported.contains(Option.SERIAL)) {
            if (!level.equals(Level.SERIAL)) {
                throw new IllegalArgumentException(
                        methodName + " is atomic and supports only consistency level SERIAL, not " + level);
            }
        } else {
            checkOption(level != null, Option.CONSISTENCY, "a consistency level");
        }
        checkOption(given.hasTtl(), Option.TTL, "a TTL");
        checkOption(given.isSloppy(), Option.SLOPPY_QUORUM, "a sloppy quorum");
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
