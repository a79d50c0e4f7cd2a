package io.murmur.client.internal;

import io.murmur.transport.Transport;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Initializes what outlives a client, on a thread that belongs to no application. Otherwise the JVM's thread for the
 * timeouts of futures would retain the first application's context class loader, and the exceptions that Netty keeps in
 * static fields would retain the classes on its stack.
 */
final class SharedState {

    private static final AtomicBoolean IS_STARTED = new AtomicBoolean();
    private static final CompletableFuture<Boolean> DONE = new CompletableFuture<>();

    private SharedState() {}

    /** Blocks until the state is initialized. */
    static void initialize() {
        if (IS_STARTED.compareAndSet(false, true)) {
            Thread thread =
                    Thread.ofPlatform().name("murmur-client-init").daemon().unstarted(SharedState::run);
            thread.setContextClassLoader(ClassLoader.getSystemClassLoader());
            thread.start();
        }
        DONE.join();
    }

    private static void run() {
        try {
            new CompletableFuture<Boolean>().completeOnTimeout(true, 0, TimeUnit.NANOSECONDS);
            Transport.channel();
        } finally {
            DONE.complete(true);
        }
    }
}
