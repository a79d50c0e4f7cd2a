package io.murmur.redis.script;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.model.ring.Caches;
import io.murmur.peer.Publication;
import io.murmur.redis.backend.Backend;
import io.murmur.redis.backend.PubSubBackend;

/** Announces {@code SCRIPT FLUSH} to the other nodes with a pub/sub message. Thread-safe. */
final class ScriptPeers implements ScriptStore.Peers {

    /** No client can select this cache, so no subscriber receives the message. */
    private static final Publication FLUSHED =
            new Publication(Caches.FUNCTIONS, Caches.FUNCTIONS, false, "script flush".getBytes(US_ASCII), new byte[0]);

    private final Backend backend;

    ScriptPeers(Backend backend) {
        this.backend = backend;
    }

    @Override
    public void announceFlush() {
        backend.pubSub().broadcast(FLUSHED);
    }

    @Override
    public void onFlush(Runnable task) {
        backend.pubSub().listen(new PubSubBackend.Listener() {
            @Override
            public void received(Publication message) {
                if (message.equals(FLUSHED)) {
                    task.run();
                }
            }

            @Override
            public void lost(String node) {
                // A flushed script is still the one that its digest names, so a missed flush is harmless.
            }
        });
    }
}
