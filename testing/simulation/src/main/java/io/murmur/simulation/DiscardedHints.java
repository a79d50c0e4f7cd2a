package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.spi.Hints;
import java.util.function.Consumer;

/** Discards all hints, which leaves missed writes to anti-entropy. */
public final class DiscardedHints implements Hints {

    @Override
    public void store(NodeId target, Key key, Cell cell, Consumer<Boolean> callback) {
        callback.accept(false);
    }
}
