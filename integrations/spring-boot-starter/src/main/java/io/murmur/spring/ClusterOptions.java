package io.murmur.spring;

import io.murmur.client.CacheOptions;
import io.murmur.client.CacheOptions.Eviction;
import io.murmur.client.ConsistencyLevel;
import io.murmur.spring.MurmurProperties.CacheProperties;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects the properties that configure a cache in the cluster, and so apply to all its clients. */
final class ClusterOptions {

    private final CacheProperties own;
    private final CacheProperties defaults;
    private Optional<CacheOptions> options = Optional.empty();

    private ClusterOptions(CacheProperties own, CacheProperties defaults) {
        this.own = own;
        this.defaults = defaults;
    }

    /**
     * Returns the options of a cache except its replicas, or empty if no property sets any.
     *
     * @throws IllegalArgumentException if a value is invalid
     */
    static Optional<CacheOptions> of(CacheProperties own, CacheProperties defaults) {
        ClusterOptions all = new ClusterOptions(own, defaults);
        all.add(CacheProperties::getMaxBytes, (options, size) -> options.maxBytes(size.toBytes()));
        all.add(CacheProperties::getMaxEntries, CacheOptions::maxEntries);
        all.add(CacheProperties::getEviction, ClusterOptions::withEviction);
        all.add(CacheProperties::getReadLeases, CacheOptions::readLeases);
        all.add(CacheProperties::getKeyspaceEvents, CacheOptions::keyspaceEvents);
        all.add(CacheProperties::getDefaultTtl, CacheOptions::ttl);
        all.add(
                CacheProperties::getDefaultReadConsistency,
                (options, level) -> options.readConsistency(ConsistencyLevel.parse(level)));
        all.add(
                CacheProperties::getDefaultWriteConsistency,
                (options, level) -> options.writeConsistency(ConsistencyLevel.parse(level)));
        return all.options;
    }

    private <T> void add(
            Function<CacheProperties, @Nullable T> property, BiFunction<CacheOptions, T, CacheOptions> setter) {
        Optional.ofNullable(property.apply(own))
                .or(() -> Optional.ofNullable(property.apply(defaults)))
                .ifPresent(
                        value -> options = Optional.of(setter.apply(options.orElse(CacheOptions.defaults()), value)));
    }

    private static CacheOptions withEviction(CacheOptions options, String name) {
        if (name.equalsIgnoreCase("none")) {
            return options.noEviction();
        }
        for (Eviction policy : Eviction.values()) {
            if (nameOf(policy).equalsIgnoreCase(name.replace('_', '-'))) {
                return options.eviction(policy);
            }
        }
        throw new IllegalArgumentException("the eviction '" + name + "' is unknown; use none, "
                + Arrays.stream(Eviction.values()).map(ClusterOptions::nameOf).collect(Collectors.joining(", ")));
    }

    private static String nameOf(Eviction policy) {
        return policy.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
