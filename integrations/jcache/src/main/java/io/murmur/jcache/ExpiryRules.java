package io.murmur.jcache;

import java.time.Duration;
import javax.cache.expiry.EternalExpiryPolicy;
import javax.cache.expiry.ExpiryPolicy;
import javax.cache.expiry.ModifiedExpiryPolicy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A cache's expiry policy, asked in such a way that its failures do no harm. */
final class ExpiryRules {

    private static final Logger LOG = LoggerFactory.getLogger(ExpiryRules.class);

    /** No end. */
    static final Duration NEVER = Duration.ofSeconds(Long.MAX_VALUE);

    private final ExpiryPolicy policy;

    ExpiryRules(ExpiryPolicy policy) {
        this.policy = policy;
    }

    private interface Question {
        javax.cache.expiry.@Nullable Duration ask();
    }

    /** For how long a new value stays; zero for not at all. */
    Duration ofNew() {
        Duration said = answer(policy::getExpiryForCreation);
        return said == null ? NEVER : said;
    }

    /** For how long a value stays that has taken another's place; null for as long as that would have. */
    @Nullable
    Duration ofChanged() {
        return answer(policy::getExpiryForUpdate);
    }

    /** For how long a value stays from now on that has been read; null for as long as before. */
    @Nullable
    Duration ofRead() {
        return answer(policy::getExpiryForAccess);
    }

    /** Whether a value stays for the same time, be it new or in the place of another: then nobody has to look. */
    boolean isSameForAll() {
        return policy instanceof EternalExpiryPolicy || policy instanceof ModifiedExpiryPolicy;
    }

    private static @Nullable Duration answer(Question question) {
        javax.cache.expiry.Duration said;
        try {
            said = question.ask();
        } catch (RuntimeException e) {
            LOG.warn("an expiry policy has failed, and the value's end stays as it is", e);
            return null;
        }
        if (said == null) {
            return null;
        }
        return said.isEternal() ? NEVER : Duration.ofMillis(said.getTimeUnit().toMillis(said.getDurationAmount()));
    }

    ExpiryPolicy policy() {
        return policy;
    }
}
