package io.murmur.redis.script;

import java.time.Duration;

/**
 * Libraries as a node has found them, and when it may go by that without asking again. So a function costs no question, and yet all nodes change over to another edition
 * at once:
 *
 * <ul>
 *   <li>Whoever has looked goes by what was there for {@link Times#good()} from when the look began.
 *   <li>Whoever finds an edition for the first time, or has made it, does not go by it before {@link Times#settling()} has passed. By then nobody goes by the former one.
 * </ul>
 *
 * <p>That needs clocks that go equally fast, not equal clocks. Immutable; times are those of {@link System#nanoTime}.
 *
 * @param lookedNanos when the last look began that has found this edition
 * @param settledNanos from when on it counts
 */
record KnownLibraries(Libraries libraries, long lookedNanos, long settledNanos) {

    /**
     * @param good for how long what was found is gone by
     * @param settling longer than that, so that clocks may differ in their speed
     */
    record Times(Duration good, Duration settling) {}

    /** Returns what is known by now. */
    KnownLibraries found(Libraries found, long beganNanos, long nowNanos, Times times) {
        if (found.edition() > libraries.edition()) {
            return new KnownLibraries(
                    found, beganNanos, nowNanos + times.settling().toNanos());
        }
        boolean isLater = found.edition() == libraries.edition() && beganNanos - lookedNanos > 0;
        return isLater ? new KnownLibraries(libraries, beganNanos, settledNanos) : this;
    }

    /** Returns whether a function may run by this now. */
    boolean isGood(long nowNanos, Times times) {
        return nowNanos - lookedNanos < times.good().toNanos() && nowNanos - settledNanos >= 0;
    }
}
