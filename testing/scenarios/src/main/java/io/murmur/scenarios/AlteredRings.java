package io.murmur.scenarios;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.spi.RingSource;
import java.util.function.UnaryOperator;

/** Changes each ring of another source. */
record AlteredRings(RingSource rings, UnaryOperator<Ring> change) implements RingSource {
    @Override
    public Ring current() {
        return change.apply(rings.current());
    }

    @Override
    public void fetchNewerFrom(NodeId node) {
        rings.fetchNewerFrom(node);
    }
}
