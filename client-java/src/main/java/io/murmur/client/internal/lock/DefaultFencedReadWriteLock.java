package io.murmur.client.internal.lock;

import io.murmur.client.FencedLock;
import io.murmur.client.FencedReadWriteLock;

/** Implements {@link FencedReadWriteLock}. */
record DefaultFencedReadWriteLock(FencedLock readLock, FencedLock writeLock) implements FencedReadWriteLock {}
