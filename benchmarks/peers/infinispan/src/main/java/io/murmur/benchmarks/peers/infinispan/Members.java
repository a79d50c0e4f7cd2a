package io.murmur.benchmarks.peers.infinispan;

import java.io.IOException;
import org.infinispan.commons.dataconversion.MediaType;
import org.infinispan.configuration.cache.CacheMode;
import org.infinispan.configuration.cache.ConfigurationBuilder;
import org.infinispan.manager.DefaultCacheManager;

/** Configuration shared by Infinispan's data members and its client member. */
final class Members {

    static final String CACHE = "cells";

    private static final int OWNERS = 3;

    private Members() {}

    /** Joins the cluster. System properties provide the member addresses and the JGroups settings. */
    static DefaultCacheManager join() throws IOException {
        return new DefaultCacheManager("infinispan-benchmark.xml");
    }

    /** Configures a cache that acknowledges a write once three replicas have it. */
    static ConfigurationBuilder cache() {
        ConfigurationBuilder cache = new ConfigurationBuilder();
        cache.clustering().cacheMode(CacheMode.DIST_SYNC).hash().numOwners(OWNERS);
        // Stores keys and values as raw bytes, without marshalling.
        cache.encoding().mediaType(MediaType.APPLICATION_OCTET_STREAM);
        cache.statistics().disable();
        return cache;
    }
}
