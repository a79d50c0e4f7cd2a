package io.murmur.membership;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Durable storage for a node's consensus state, as small named values that are replaced atomically.
 *
 * <p>Use only on the control loop.
 */
public interface RingStore {

    /**
     * Replaces the value stored under {@code name}, without blocking.
     *
     * <p>Writes become durable in call order, across all names. A failed write stops the node
     * ({@link io.murmur.spi.Fatal}).
     *
     * @param onDurable runs on the control loop once the content is durable, never before this method returns
     */
    void save(String name, byte[] content, Runnable onDurable);

    /**
     * Returns the value stored under {@code name}, or null if there is none. Performs blocking I/O, so call it only at
     * startup.
     *
     * @throws IOException if the value is unreadable or damaged; the message includes the remedy
     */
    byte @Nullable [] load(String name) throws IOException;
}
