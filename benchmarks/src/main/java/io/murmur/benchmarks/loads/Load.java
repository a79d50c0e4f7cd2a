package io.murmur.benchmarks.loads;

import java.time.Duration;

/** The work of one row on one server. Each turn calls the three methods in order, and only {@link #run} is timed. */
@FunctionalInterface
interface Load {

    /** An untimed part of a turn. */
    interface Step {
        void run() throws Exception;
    }

    default void prepare() throws Exception {}

    /** Repeats the operation for about the given time, and at least once. Throws after an error or a wrong reply. */
    Outcome run(Duration time) throws Exception;

    /** Throws if the stored data contradicts the replies. */
    default void check() throws Exception {}

    /** Returns this load with a further step of preparation. */
    default Load preparedBy(Step step) {
        return around(step, () -> {});
    }

    /** Returns this load with a further check. */
    default Load checkedBy(Step step) {
        return around(() -> {}, step);
    }

    private Load around(Step before, Step after) {
        Load inner = this;
        return new Load() {
            @Override
            public void prepare() throws Exception {
                inner.prepare();
                before.run();
            }

            @Override
            public Outcome run(Duration time) throws Exception {
                return inner.run(time);
            }

            @Override
            public void check() throws Exception {
                inner.check();
                after.run();
            }
        };
    }
}
