package io.murmur.redis.script;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Interrupts threads whose script has used up its CPU time. The compiled WebAssembly code checks for an interrupt
 * before each call and each backward jump, so the limit also holds in Lua's library functions, parser and garbage
 * collector. Waits, pauses of the process and CPU throttling do not count. Thread-safe.
 *
 * <p>Reading a thread's CPU time is a system call, so only the watchdog's thread does it. It starts to count when it
 * first sees a run. A run can therefore exceed its limit by two {@linkplain #CHECK_INTERVAL_NANOS check intervals}.
 */
final class ScriptWatchdog {

    /** Thrown when a run has exceeded its limit. It was stopped at an arbitrary point. */
    static final class LimitExceededException extends RuntimeException {

        private LimitExceededException() {
            super("the script ran for too long", null, false, false);
        }
    }

    private static final long CHECK_INTERVAL_NANOS = Duration.ofMillis(4).toNanos();

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    private static final List<Watch> WATCHES = new CopyOnWriteArrayList<>();
    private static final ThreadLocal<Watch> CURRENT = ThreadLocal.withInitial(() -> {
        Watch watch = new Watch();
        WATCHES.add(watch);
        return watch;
    });

    private static final Thread WATCHDOG =
            Thread.ofPlatform().daemon().name("script-watchdog").start(ScriptWatchdog::checkForever);

    /** Whether the watchdog may be parked without a timeout. */
    private static volatile boolean isIdle;

    private ScriptWatchdog() {}

    /**
     * Runs Lua code on the calling thread. Calls must not be nested.
     *
     * @throws LimitExceededException instead of any other outcome, if the work has used more CPU time than the limit
     */
    static <R> R run(long limitNanos, Supplier<R> work) {
        Watch watch = CURRENT.get();
        watch.start(limitNanos);
        if (isIdle) {
            LockSupport.unpark(WATCHDOG);
        }
        try {
            return work.get();
        } finally {
            watch.stop();
        }
    }

    /** Runs a part of the current run that must not be interrupted, such as a command. Its CPU time counts. */
    static <R> R runUninterrupted(Supplier<R> work) {
        Watch watch = CURRENT.get();
        watch.setInterruptible(false);
        try {
            return work.get();
        } finally {
            watch.setInterruptible(true);
        }
    }

    private static void checkForever() {
        while (true) {
            if (!checkAll()) {
                isIdle = true;
                // A run that starts after this check sees the flag.
                if (!checkAll()) {
                    LockSupport.park();
                }
                isIdle = false;
            } else {
                LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
            }
        }
    }

    /** Returns whether any thread has run a script since the last check. */
    private static boolean checkAll() {
        boolean isActive = false;
        for (Watch watch : WATCHES) {
            isActive |= watch.check();
        }
        return isActive;
    }

    /** The current run of one thread. */
    private static final class Watch {
        private final Thread thread = Thread.currentThread();
        private long limitNanos;
        private long startCpuNanos;
        private boolean isNew;
        private boolean isRunning;
        private boolean isInterruptible;
        private boolean isExpired;

        synchronized void start(long limit) {
            limitNanos = limit;
            isNew = true;
            isRunning = true;
            isInterruptible = true;
            isExpired = false;
        }

        synchronized void stop() {
            isRunning = false;
            setInterruptible(false);
            if (isExpired) {
                throw new LimitExceededException();
            }
        }

        synchronized void setInterruptible(boolean value) {
            isInterruptible = value;
            if (isExpired && value) {
                thread.interrupt();
            } else if (isExpired) {
                Thread.interrupted();
            }
        }

        /** Interrupts the run if it has exceeded its limit. Returns whether there was a run since the last check. */
        synchronized boolean check() {
            boolean isActive = isRunning || isNew;
            if (isRunning && isNew) {
                startCpuNanos = cpuNanos();
            } else if (isRunning && cpuNanos() - startCpuNanos > limitNanos) {
                isExpired = true;
                if (isInterruptible) {
                    thread.interrupt();
                }
            } else if (!thread.isAlive()) {
                WATCHES.remove(this);
            }
            isNew = false;
            return isActive;
        }

        /** Returns the thread's CPU time, or the elapsed time if the JVM does not measure it. */
        private long cpuNanos() {
            long nanos = THREADS.isThreadCpuTimeSupported() ? THREADS.getThreadCpuTime(thread.threadId()) : -1;
            return nanos < 0 ? System.nanoTime() : nanos;
        }
    }
}
