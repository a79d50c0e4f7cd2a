package io.murmur.node.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.Requester;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.engine.Receiver;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class PeerReadsTest implements Receiver {
    private static final NodeId PEER = new NodeId(1, 1);
    private static final Key KEY = Key.of("default", "key");

    private final List<String> events = new ArrayList<>();
    private final PeerReads reads = new PeerReads(this, PEER);

    @Test
    void prefetchesReadsTogetherAndPreservesOrderWithWrites() {
        reads.submit(new PeerRequest.Read(1, 1, 0, KEY, true));
        reads.submit(new PeerRequest.ReadDigest(2, 1, 0, KEY));
        reads.submit(new PeerRequest.Write(3, 1, 0, KEY, new Cell.Tombstone(new Version(1, PEER))));
        reads.submit(new PeerRequest.ReadDigest(4, 1, 0, KEY));
        reads.flushReads();
        reads.flushReads();

        assertThat(events).containsExactly("2 keys", "1", "2", "3", "1 keys", "4");
    }

    @Override
    public void receive(NodeId from, Message message) {
        events.add(String.valueOf(((PeerRequest) message).id()));
    }

    @Override
    public void prefetch(List<Key> keys) {
        events.add(keys.size() + " keys");
    }

    @Override
    public void call(
            ClientRequest request, long sinceNanos, Requester requester, Executor home, Consumer<ClientReply> reply) {
        throw new AssertionError(request);
    }
}
