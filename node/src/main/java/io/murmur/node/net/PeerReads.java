package io.murmur.node.net;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.engine.Receiver;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * Batches consecutive read requests from a peer, so that their cells are prefetched together
 * ({@link Receiver#prefetch}). Use it only on the connection's event loop.
 */
final class PeerReads {
    private static final int MAX_READ_BATCH = 32;

    private final Receiver receiver;
    private final NodeId from;
    private final List<PeerRequest> readBatch = new ArrayList<>();
    private final List<Key> keys = new ArrayList<>();

    PeerReads(Receiver receiver, NodeId from) {
        this.receiver = receiver;
        this.from = from;
    }

    /** Dispatches a request in arrival order. A read may be buffered until {@link #flushReads} is called. */
    void submit(PeerRequest request) {
        if (request instanceof PeerRequest.ReadDigest || request instanceof PeerRequest.Read) {
            readBatch.add(request);
            keys.add(request.key());
            if (readBatch.size() == MAX_READ_BATCH) {
                flushReads();
            }
        } else {
            flushReads();
            receiver.receive(from, request);
        }
    }

    /** Prefetches and dispatches the buffered reads. */
    void flushReads() {
        if (readBatch.isEmpty()) {
            return;
        }
        try {
            receiver.prefetch(keys);
            for (PeerRequest read : readBatch) {
                receiver.receive(from, read);
            }
        } finally {
            readBatch.clear();
            keys.clear();
        }
    }
}
