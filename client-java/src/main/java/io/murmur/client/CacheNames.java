package io.murmur.client;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** Converts arbitrary cache names, as Spring and JCache allow them, to valid Murmur cache names. */
public final class CacheNames {

    private static final String VALID_NAME = "[a-zA-Z0-9._-]{1,64}";
    private static final int PREFIX_LENGTH = 27;

    private CacheNames() {}

    /**
     * Returns the name unchanged if it is valid. Otherwise returns a sanitized prefix followed by a hash of the whole
     * name.
     */
    public static String of(String name) {
        if (name.matches(VALID_NAME)) {
            return name;
        }
        String sanitized = name.replaceAll("[^a-zA-Z0-9._-]", "_");
        return sanitized.substring(0, Math.min(sanitized.length(), PREFIX_LENGTH)) + "-"
                + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }
}
