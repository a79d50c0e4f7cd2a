package io.murmur.transport;

import io.murmur.model.Clock;

/** A clock backed by {@link System#nanoTime} and {@link System#currentTimeMillis}. */
public final class SystemClock implements Clock {

    @Override
    public long monotonicNanos() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }
}
