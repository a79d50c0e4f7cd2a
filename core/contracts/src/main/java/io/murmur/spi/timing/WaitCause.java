package io.murmur.spi.timing;

/** The reason why a request waits. */
public enum WaitCause {
    /** Other work comes first: the request waits for admission, memory, a thread, or earlier operations on its key. */
    QUEUE,
    /** Another request has won a key: the request waits for a lock, backs off, or repeats an attempt. */
    CONFLICT,
    /** The coordinator's own replica reads from its disk or syncs its commit log. */
    DISK,
    /** Only the replies of other nodes are outstanding. */
    REPLICA,
    /** The client has asked to wait, as in a long poll, or does not read its reply. Such time is not slowness. */
    BLOCKED
}
