package io.murmur.jcache;

import java.time.Duration;
import java.util.function.Supplier;
import javax.cache.expiry.EternalExpiryPolicy;
import javax.cache.expiry.ExpiryPolicy;
import javax.cache.expiry.ModifiedExpiryPolicy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts a JCache expiry policy to TTLs. Exceptions from the policy are logged and ignored. */
final class ExpiryRules {

    private static final Logger LOG = LoggerFactory.getLogger(ExpiryRules.class);

    /** The TTL of an entry that never expires. */
    static final Duration NEVER = Duration.ofSeconds(Long.MAX_VALUE);

    private final ExpiryPolicy policy;

    ExpiryRules(ExpiryPolicy policy) {
        this.policy = policy;
    }

    ExpiryPolicy policy() {
        return policy;
    }

    /** Returns the TTL of a new entry; zero if it must not be stored. */
    Duration forCreation() {
        Duration duration = evaluate(policy::getExpiryForCreation);
        return duration == null ? NEVER : duration;
    }

    /** Returns the TTL of an updated entry, or null to keep its expiry time. */
    @Nullable
    Duration forUpdate() {
        return evaluate(policy::getExpiryForUpdate);
    }

    /** Returns the TTL of an accessed entry, or null to keep its expiry time. */
    @Nullable
    Duration forAccess() {
        return evaluate(policy::getExpiryForAccess);
    }

    /** Returns whether new and updated entries get the same TTL, so that a put need not read first. */
    boolean hasUniformTtl() {
        return policy instanceof EternalExpiryPolicy || policy instanceof ModifiedExpiryPolicy;
    }

    private static @Nullable Duration evaluate(Supplier<javax.cache.expiry.@Nullable Duration> method) {
        javax.cache.expiry.Duration duration;
        try {
            duration = method.get();
        } catch (RuntimeException e) {
            LOG.warn("the expiry policy failed; the entry's expiry time is unchanged", e);
            return null;
        }
        if (duration == null) {
            return null;
        }
        return duration.isEternal()
                ? NEVER
                : Duration.ofMillis(duration.getTimeUnit().toMillis(duration.getDurationAmount()));
    }
}
