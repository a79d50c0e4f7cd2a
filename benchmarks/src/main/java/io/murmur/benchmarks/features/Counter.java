package io.murmur.benchmarks.features;

/** A kind of work that is counted over all processes of a server. Counts vary less than CPU time. */
enum Counter {
    ALLOCATED_BYTES("allocated bytes", "allocatedBytes", "%,.0f"),
    /** TCP segments with data between nodes. One segment carries all messages of one flush, up to 64 KiB. */
    PEER_PACKETS("peer packets", "peerPackets", "%,.3f"),
    /** The calls that {@code /proc/PID/io} counts, which omits {@code send}, {@code recv} and {@code epoll_wait}. */
    SYSTEM_CALLS("read and write calls", "systemCalls", "%,.3f"),
    CONTEXT_SWITCHES("context switches", "contextSwitches", "%,.3f"),
    /** The fsyncs of the commit logs. */
    FSYNCS("fsyncs", "fsyncs", "%,.4f");

    private final String title;
    private final String field;
    private final String format;

    Counter(String title, String field, String format) {
        this.title = title;
        this.field = field;
        this.format = format;
    }

    String title() {
        return title;
    }

    /** Returns the name in JSON results. */
    String field() {
        return field;
    }

    String format() {
        return format;
    }
}
