package io.murmur.redis.command.stream;

import io.murmur.redis.resp.CommandRequest;
import org.jspecify.annotations.Nullable;

/** Determines how a command that removes entries treats the consumer groups that still need them. */
enum ReferencePolicy {
    /** Removes the entries, but leaves them pending. This is the default. */
    KEEPREF,

    /** Removes the entries, also from the pending entries of all groups. */
    DELREF,

    /** Removes only the entries that all groups have received and acknowledged. */
    ACKED;

    /** Returns the policy that an argument names, or null. */
    static @Nullable ReferencePolicy at(CommandRequest request, int index) {
        return request.option(index, values());
    }
}
