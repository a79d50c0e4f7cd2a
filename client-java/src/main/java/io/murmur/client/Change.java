package io.murmur.client;

import java.util.Optional;

/**
 * The result of a conditional atomic operation. An unmet condition is a normal result; a failure is reported as a
 * {@link MurmurException}.
 *
 * @param applied whether the condition was met and the change was made
 * @param found the current value if the condition was not met; empty if the key is absent or the change was made
 * @param version the version of the value or deletion that the operation wrote or found; empty if the key was never
 *     written
 * @param trace the trace, if one was {@linkplain CallOptions#withTrace requested} and any replica was contacted
 */
public record Change<V>(
        boolean applied, Optional<V> found, Optional<EntryVersion> version, Optional<CallTrace> trace) {}
