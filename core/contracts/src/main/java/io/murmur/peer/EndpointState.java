package io.murmur.peer;

/** State of one node, as it is gossiped. */
public record EndpointState(EndpointDigest digest, EndpointAttributes attributes) {

    public EndpointState {
        if (!digest.node().equals(attributes.member().id())) {
            throw new IllegalArgumentException("digest is for " + digest.node() + " but attributes are for "
                    + attributes.member().id());
        }
    }
}
