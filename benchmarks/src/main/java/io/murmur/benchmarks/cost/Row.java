package io.murmur.benchmarks.cost;

/** The rows of the result, in the order in which they are measured. */
enum Row {
    COLD("first 40,000 SETs"),
    SET("SET"),
    GET("GET"),
    SET_PIPELINED("SET, 16 in a pipeline"),
    GET_PIPELINED("GET, 16 in a pipeline"),
    MGET("MGET of 20 keys"),
    PUT("put of the Java client"),
    PUT_ALL("putAll of the Java client, per entry of 100"),
    HOT_KEY("SET or GET of one key, all nodes"),
    SETNX("SET NX PX, key free"),
    SETNX_TAKEN("SET NX PX, key taken"),
    DEL("DEL, key exists"),
    DEL_ABSENT("DEL, key absent"),
    HSET("HSET"),
    HSET_PIPELINED("HSET, 16 in a pipeline"),
    LIMITER("limiter script"),
    INCR("INCR"),
    INCR_PIPELINED("INCR, 16 in a pipeline"),
    CONTENDED("script on the same two keys, all nodes"),
    CONTENDED_ONE("script on the same two keys, one node"),
    ZINCRBY("ZINCRBY, one sorted set of 100,000"),
    SADD("SADD of new members, one set of 100,000"),
    QUEUE("RPUSH and LPOP, one list of 20,000"),
    XADD("XADD MAXLEN ~ 10000, one stream"),
    SETBIT("SETBIT, one bitmap of 1 MB"),
    MEMORY("peak resident memory"),
    DBSIZE("DBSIZE"),
    KEYS("KEYS, no match"),
    SCAN("full SCAN, no match"),
    BULK("SETs of new keys over one connection");

    private final String title;

    Row(String title) {
        this.title = title;
    }

    /** Returns whether the row changes one large value, and needs no other keys. */
    boolean hasLargeValue() {
        return compareTo(ZINCRBY) >= 0 && compareTo(SETBIT) <= 0;
    }

    /** Returns whether only Murmur can run the row. */
    boolean usesJavaClient() {
        return this == PUT || this == PUT_ALL;
    }

    String title() {
        return title;
    }

    @Override
    public String toString() {
        return TurnOptions.rowName(this);
    }
}
