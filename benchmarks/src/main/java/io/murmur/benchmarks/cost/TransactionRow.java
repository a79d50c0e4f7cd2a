package io.murmur.benchmarks.cost;

/** The rows of {@code bench transactions}. {@link TransactionLoads} defines their loads. */
enum TransactionRow {
    INCR("INCR of one key, 100 in a pipeline"),
    RPUSH("RPUSH to one key, 100 in a pipeline"),
    XADD("XADD to one key, 100 in a pipeline"),
    ZADD("ZADD to one key, 100 in a pipeline"),
    BULLMQ_DRAIN("BullMQ drains a backlog, one node"),
    BULLMQ_DRAIN_ALL("BullMQ drains a backlog, all nodes"),
    MSET("MSET of 20 random keys"),
    MULTI("MULTI on three random keys"),
    LISTS("MULTI on 2 to 5 of 200 lists, all nodes"),
    BULLMQ_ADD("BullMQ adds one job after another"),
    LARGE_MULTI("MULTI of 800 HINCRBY");

    private final String title;

    TransactionRow(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    @Override
    public String toString() {
        return TurnOptions.rowName(this);
    }
}
