package io.murmur.node.http;

/** A group of related HTTP endpoints. */
public interface HttpEndpointGroup {

    /** Registers the group's endpoints. */
    void addTo(Routes routes);
}
