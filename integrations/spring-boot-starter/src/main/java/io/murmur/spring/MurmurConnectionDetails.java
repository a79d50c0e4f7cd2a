package io.murmur.spring;

import java.util.List;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/**
 * Locates a cluster. A bean of this type, as {@code @ServiceConnection} creates, replaces {@code spring.murmur.seeds}.
 */
@FunctionalInterface
public interface MurmurConnectionDetails extends ConnectionDetails {

    /** Returns the nodes from which to discover the cluster, as {@code host:port}. */
    List<String> getSeeds();
}
