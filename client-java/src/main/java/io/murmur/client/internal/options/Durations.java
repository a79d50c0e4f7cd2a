package io.murmur.client.internal.options;

import io.murmur.client.RequestOptions;
import io.murmur.model.CacheSettings;
import io.murmur.model.Units;
import java.time.Duration;
import java.util.Objects;

/** Validates durations. Each method returns its argument, or throws an exception that names the parameter. */
public final class Durations {
    private static final Duration MIN = Duration.ofMillis(1);

    private Durations() {}

    /** Requires 1 ms to {@link RequestOptions#MAX_TIMEOUT}. */
    public static Duration checkTimeout(String name, Duration value) {
        if (Objects.requireNonNull(value, name).compareTo(MIN) < 0 || value.compareTo(RequestOptions.MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException(name + " must be from 1 ms to 30 minutes, not " + Units.duration(value));
        }
        return value;
    }

    /** Requires 1 ms to {@link CacheSettings#MAX_TIME_TO_LIVE}. */
    public static Duration checkTtl(String name, Duration value) {
        if (checkPositive(name, value).compareTo(CacheSettings.MAX_TIME_TO_LIVE) > 0) {
            throw new IllegalArgumentException(name + " must be at most 36,525 days, not " + Units.duration(value));
        }
        return value;
    }

    /** Requires at least 1 ms. */
    public static Duration checkPositive(String name, Duration value) {
        if (Objects.requireNonNull(value, name).compareTo(MIN) < 0) {
            throw new IllegalArgumentException(name + " must be at least 1 ms, not " + Units.duration(value));
        }
        return value;
    }

    /** Requires zero, which disables a feature, or a valid TTL. */
    static Duration checkZeroOrTtl(String name, Duration value) {
        return Objects.requireNonNull(value, name).isZero() ? value : checkTtl(name, value);
    }
}
