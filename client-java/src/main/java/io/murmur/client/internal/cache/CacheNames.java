package io.murmur.client.internal.cache;

import io.murmur.model.CacheSettings;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.UUID;

/** Validates and sanitizes cache names. */
public final class CacheNames {

    private static final String VALID_NAME = "[a-zA-Z0-9._-]{1,64}";
    private static final int PREFIX_LENGTH = 27;

    private CacheNames() {}

    /**
     * Returns the name unchanged if it is valid. Otherwise returns a sanitized prefix followed by a hash of the whole
     * name.
     */
    public static String sanitize(String name) {
        if (name.matches(VALID_NAME)) {
            return name;
        }
        String sanitized = name.replaceAll("[^a-zA-Z0-9._-]", "_");
        return sanitized.substring(0, Math.min(sanitized.length(), PREFIX_LENGTH)) + "-"
                + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the name, or throws {@link IllegalArgumentException} if it is invalid. */
    public static String check(String name) {
        if (!CacheSettings.isValidName(Objects.requireNonNull(name, "name"))) {
            throw new IllegalArgumentException(
                    "a cache name must have 1 to 64 characters from a-z A-Z 0-9 . _ - but was '" + name + "'");
        }
        return name;
    }
}
