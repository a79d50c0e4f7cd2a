package io.murmur.node.net;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.engine.Receiver;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.ArrayList;
import java.util.List;

/** Reads that have come from another node one after another: their cells are brought near all at once ({@link Receiver#expect}). On its connection's loop. */
final class PeerReads {
    private static final int LONGEST_ROW = 32;

    private final Receiver receiver;
    private final NodeId from;
    private final List<PeerRequest> row = new ArrayList<>();
    private final List<Key> keys = new ArrayList<>();

    PeerReads(Receiver receiver, NodeId from) {
        this.receiver = receiver;
        this.from = from;
    }

    /** Hands a request on behind those before it; a read at the latest when {@link #endRow} is called. */
    void take(PeerRequest request) {
        if (request instanceof PeerRequest.ReadDigest || request instanceof PeerRequest.Read) {
            row.add(request);
            keys.add(request.key());
            if (row.size() == LONGEST_ROW) {
                endRow();
            }
        } else {
            endRow();
            receiver.receive(from, request);
        }
    }

    /** Hands on the reads that have been gathered. */
    void endRow() {
        if (row.isEmpty()) {
            return;
        }
        try {
            receiver.expect(keys);
            for (PeerRequest read : row) {
                receiver.receive(from, read);
            }
        } finally {
            row.clear();
            keys.clear();
        }
    }
}
