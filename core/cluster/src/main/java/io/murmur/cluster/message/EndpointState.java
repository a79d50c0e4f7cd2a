package io.murmur.cluster.message;

/** State of one node, as it is gossiped. */
public record EndpointState(EndpointDigest digest, EndpointAttributes attributes) {

    public EndpointState {
        if (!digest.node().equals(attributes.member().id())) {
            throw new IllegalArgumentException("the digest of " + digest.node() + " with the attributes of "
                    + attributes.member().id());
        }
    }
}
