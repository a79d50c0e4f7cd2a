package io.murmur.model;

/** The type of a value as applications see it, whatever its layout. The position of a constant is its wire code. */
public enum DataType {
    STRING("string", "a string"),
    HASH("hash", "a hash"),
    SET("set", "a set"),
    SORTED_SET("zset", "a sorted set"),
    LIST("list", "a list"),
    STREAM("stream", "a stream");

    private final String redisName;
    private final String description;

    DataType(String redisName, String description) {
        this.redisName = redisName;
        this.description = description;
    }

    /**
     * Returns the type of a value.
     *
     * @throws IllegalStateException if the value is a placeholder or internal
     */
    public static DataType of(TypedValue value) {
        return switch (value.kind()) {
            case STRING, PAGED_STRING -> STRING;
            case HASH, PAGED_HASH -> HASH;
            case SET, EXPIRING_SET, PAGED_SET -> SET;
            case SORTED_SET, PAGED_SORTED_SET -> SORTED_SET;
            case LIST, PAGED_LIST -> LIST;
            case STREAM -> STREAM;
            case CACHED_MISS,
                    LOAD_LEASE,
                    PENDING_DELETION,
                    TAG_ENVELOPE,
                    LOCK,
                    DECISION,
                    EXPIRED_STUB,
                    EVICTED,
                    DELTA -> throw new IllegalStateException("unexpected internal value");
        };
    }

    /** Returns the name that {@code TYPE} reports. */
    public String redisName() {
        return redisName;
    }

    /** Returns the error message for an operation that needs this type, and has found a value of another one. */
    public String mismatch(TypedValue found) {
        return "the key holds " + of(found).description + ", not " + description
                + "; use an operation or view for that type, or delete the key";
    }
}
