package io.murmur.client;

import java.util.Optional;

/**
 * The result of a conditional atomic operation. An unmet condition is a normal result; a failure is reported as a
 * {@link MurmurException}. Immutable.
 */
public interface ConditionalResult<V> {

    /** Returns whether the condition was met and the change was made. */
    boolean applied();

    /** Returns the current value if the condition was not met; empty if the key is absent or the change was made. */
    Optional<V> currentValue();

    /**
     * Returns the version of the value or deletion that the operation wrote or found; empty if the key was never
     * written.
     */
    Optional<EntryVersion> version();

    /** Returns the trace, if one was {@linkplain RequestOptions#traced requested} and any replica was contacted. */
    Optional<RequestTrace> trace();
}
