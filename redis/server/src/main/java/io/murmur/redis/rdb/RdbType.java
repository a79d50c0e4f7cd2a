package io.murmur.redis.rdb;

/** The RDB type bytes, which identify a value's data type and encoding. */
final class RdbType {

    static final int STRING = 0;
    static final int LIST = 1;
    static final int SET = 2;
    /** A sorted set whose scores are stored as text. */
    static final int SORTED_SET_OF_TEXT = 3;

    static final int HASH = 4;
    static final int SORTED_SET = 5;
    static final int MODULE = 7;
    static final int HASH_IN_ZIPMAP = 9;
    static final int LIST_IN_ZIPLIST = 10;
    static final int SET_IN_INTSET = 11;
    static final int SORTED_SET_IN_ZIPLIST = 12;
    static final int HASH_IN_ZIPLIST = 13;
    static final int LIST_IN_ZIPLISTS = 14;
    static final int STREAM = 15;
    static final int HASH_IN_LISTPACK = 16;
    static final int SORTED_SET_IN_LISTPACK = 17;
    static final int LIST_IN_LISTPACKS = 18;
    static final int STREAM_2 = 19;
    static final int SET_IN_LISTPACK = 20;
    static final int STREAM_3 = 21;
    /** A hash with field expiry, since Valkey 9. */
    static final int EXPIRING_HASH_OF_VALKEY = 22;
    /** A hash with field expiry, since Redis 7.4. */
    static final int EXPIRING_HASH = 24;

    static final int EXPIRING_HASH_IN_LISTPACK = 25;
    /** A stream with idempotent producers, since Redis 8.6. */
    static final int STREAM_4 = 26;

    /** A stream with entries that {@code XNACK} has released, since Redis 8.8. */
    static final int STREAM_5 = 27;

    /** A sparse array, since Redis 8.8. */
    static final int ARRAY = 28;

    /**
     * The first and the last type that Redis added after 8.8, such as hashes with a template and compressed bitmaps.
     */
    static final int FIRST_AFTER_8_8 = 29;

    static final int LAST_AFTER_8_8 = 36;

    /** A set with member expiry, since Redis 8.12. */
    static final int EXPIRING_SET_IN_LISTPACK = 34;

    static final int EXPIRING_SET = 35;

    /** The source code of a function library, since Redis 7. */
    static final int FUNCTIONS = 0xF5;

    private RdbType() {}
}
