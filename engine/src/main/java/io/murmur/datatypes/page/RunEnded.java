package io.murmur.datatypes.page;

/** Carries a {@link RunResult} up the stack of a function. This is normal control flow, so there is no stack trace. */
final class RunEnded extends RuntimeException {

    private final transient RunResult result;

    RunEnded(RunResult result) {
        super(null, null, false, false);
        this.result = result;
    }

    RunResult result() {
        return result;
    }
}
