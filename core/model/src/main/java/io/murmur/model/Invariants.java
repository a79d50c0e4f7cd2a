package io.murmur.model;

import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks conditions that only a bug can make false. Never use it for input from a client, a peer or a file, which must
 * be validated and rejected instead. Thread-safe.
 *
 * <p>A failed check first calls the handler of the current thread, which stops the node, and only then throws an
 * {@link InvariantError}. A catch block, future or executor therefore cannot hide the failure. Without a handler, as in
 * the Java client, the check only throws.
 *
 * <p>A passing check does not allocate. Pass two numbers or two objects as details, because mixing them boxes.
 */
public final class Invariants {

    /** Whether expensive checks run. The JVM option {@code -ea} enables them. */
    public static final boolean EXPENSIVE = Invariants.class.desiredAssertionStatus();

    private static final ThreadLocal<Consumer<InvariantError>> HANDLER = new ThreadLocal<>();

    private static volatile Consumer<InvariantError> defaultHandler = error -> {};

    private Invariants() {}

    /** Fails with the message unless the condition is true. */
    public static void check(boolean condition, String message) {
        if (!condition) {
            throw fail(message);
        }
    }

    /** Fails unless the condition is true. The template has a {@code %s} for each number. */
    public static void check(boolean condition, String template, long first, long second) {
        if (!condition) {
            throw fail(String.format(Locale.ROOT, template, first, second));
        }
    }

    /** Fails unless the condition is true. The template has a {@code %s} for each object. */
    public static void check(boolean condition, String template, @Nullable Object first, @Nullable Object second) {
        if (!condition) {
            throw fail(String.format(Locale.ROOT, template, first, second));
        }
    }

    /** Fails if a count is negative, which means that something was released or completed twice. */
    public static void checkNotNegative(long count, String name) {
        if (count < 0) {
            throw fail("the number of " + name + " is negative: " + count);
        }
    }

    /** Returns a callback that fails if it is called twice, or the same callback if expensive checks are off. */
    public static <T> Consumer<T> once(Consumer<T> callback) {
        if (!EXPENSIVE) {
            return callback;
        }
        AtomicBoolean isCalled = new AtomicBoolean();
        return result -> {
            check(!isCalled.getAndSet(true), "a callback was called twice");
            callback.accept(result);
        };
    }

    /** Calls the handler, and returns the error that the caller must throw. */
    public static InvariantError fail(String message) {
        InvariantError error = new InvariantError(message);
        Consumer<InvariantError> handler = HANDLER.get();
        try {
            (handler == null ? defaultHandler : handler).accept(error);
        } catch (RuntimeException | Error e) {
            error.addSuppressed(e);
        }
        return error;
    }

    /** Runs a task on the current thread, and passes each check that fails during the task to the handler. */
    public static void runWithHandler(Consumer<InvariantError> handler, Runnable task) {
        Consumer<InvariantError> outer = HANDLER.get();
        HANDLER.set(handler);
        try {
            task.run();
        } finally {
            HANDLER.set(outer);
        }
    }

    /** Sets the handler for threads that have none. Only a process that runs nothing but one node may call it. */
    public static void setDefaultHandler(Consumer<InvariantError> handler) {
        defaultHandler = handler;
    }
}
