package io.murmur.redis.session;

import io.murmur.datatypes.page.Workers;
import io.murmur.transport.Transport;
import io.netty.channel.Channel;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/** Supplies sessions with time, random numbers, threads and socket states. The simulator replaces it. Thread-safe. */
@FunctionalInterface
public interface SessionEnvironment {

    SessionEnvironment SYSTEM = System::nanoTime;

    /** Returns the time on the monotonic clock that the engine also uses. */
    long nanoTime();

    /** Returns a generator for the calling thread. */
    default RandomGenerator random() {
        return ThreadLocalRandom.current();
    }

    /** Returns the threads that run the tasks of a pool. */
    default Workers workers(CommandWorkerPool pool) {
        return pool;
    }

    /** Returns whether a client has closed its socket; see {@link Transport#hasPeerClosed}. */
    default boolean hasPeerClosed(Channel channel, long sinceNanos) {
        return Transport.hasPeerClosed(channel, sinceNanos);
    }
}
