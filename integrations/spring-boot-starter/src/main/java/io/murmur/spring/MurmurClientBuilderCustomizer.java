package io.murmur.spring;

import io.murmur.client.MurmurClient;

/**
 * Customizes the auto-configured client. Beans of this type are called once at startup, in their {@code @Order}, after
 * the properties have been applied.
 */
@FunctionalInterface
public interface MurmurClientBuilderCustomizer {

    /** Changes the builder's settings. An exception stops the application from starting. */
    void customize(MurmurClient.Builder builder);
}
