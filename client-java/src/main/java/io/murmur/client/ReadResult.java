package io.murmur.client;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/** The result of a read. Immutable. */
public interface ReadResult<V> {

    /** Returns the value; empty if it was never written, was deleted, or has expired. */
    Optional<V> value();

    /** Returns the version of the value or the deletion; empty if no queried replica had either. */
    Optional<EntryVersion> version();

    /** Returns the expiry time; empty if the value does not expire. */
    Optional<Instant> expiresAt();

    /** Returns the value's {@linkplain RequestOptions#tags tags}; empty if it has none. */
    Set<String> tags();

    /** Returns the trace, if one {@linkplain RequestOptions#traced was requested}. */
    Optional<RequestTrace> trace();
}
