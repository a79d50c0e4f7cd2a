package io.murmur.client;

import java.util.Map;

/** Some keys of a {@code putAll} or {@code deleteAll} have failed. The cause is the exception of the first of them. */
public final class BatchException extends MurmurException {

    private static final long serialVersionUID = 1L;

    private final transient BatchResult<?, WriteResult> result;
    private final boolean hasOnlyTransientFailures;

    /** Creates an exception for a result with at least one failed key. */
    public BatchException(BatchResult<?, WriteResult> result) {
        super(messageOf(result), effectOf(result), null);
        this.result = result;
        this.hasOnlyTransientFailures = result.failed().values().stream().allMatch(MurmurException::isTransient);
        initCause(firstFailure(result));
    }

    private static MurmurException firstFailure(BatchResult<?, ?> result) {
        return result.failed().values().iterator().next();
    }

    private static String messageOf(BatchResult<?, ?> result) {
        int failed = result.failed().size();
        return failed + " of " + (failed + result.succeeded().size()) + " keys failed, the first with "
                + firstFailure(result).getMessage();
    }

    private static Effect effectOf(BatchResult<?, ?> result) {
        Map<?, MurmurException> failed = result.failed();
        return result.succeeded().isEmpty() && failed.values().stream().allMatch(e -> e.effect() == Effect.NONE)
                ? Effect.NONE
                : Effect.UNKNOWN;
    }

    /**
     * Returns the outcome of each key. It is not serialized with the exception.
     *
     * @param <K> the key type of the cache
     */
    @SuppressWarnings("unchecked") // An exception cannot have a type parameter.
    public <K> BatchResult<K, WriteResult> result() {
        return (BatchResult<K, WriteResult>) result;
    }

    boolean hasOnlyTransientFailures() {
        return hasOnlyTransientFailures;
    }
}
