package io.murmur.redis.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.peer.Publication;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests the keyspace notifications of a Java client's batch. */
final class NodeKeyEventsTest {
    private final List<Publication> sent = new ArrayList<>();

    @Test
    void publishesEachKeyOfABatchOnceWithoutWaitingForTheOthers() {
        CacheSettings plain = CacheSettings.named("default");
        CacheSettings cache = new CacheSettings(
                plain.name(),
                plain.replicas(),
                plain.readLevel(),
                plain.writeLevel(),
                plain.durability(),
                null,
                plain.sizeLimit(),
                KeyEvent.parse("Eg"),
                false,
                true,
                0);
        NodeKeyEvents events =
                new NodeKeyEvents(new Channels(sent::add), Caches.of(Map.of("default", cache)), "default", false);
        List<Key> keys = List.of(Key.of("default", "fast"), Key.of("default", "plain"));
        NodeKeyEvents.RequestNotifier notifier = Objects.requireNonNull(
                events.notifierOf(new ClientRequest.DeleteAll(1, 0, 0, keys, null, false, null)));

        Objects.requireNonNull(notifier.publisher(keys.getFirst()))
                .reserve(1, LongStream.empty())
                .onCommit()
                .run();
        assertThat(notifiedKeys()).containsExactly("fast");

        ClientReply.Result written = new ClientReply.Written(Version.ZERO, 2, 2, 0);
        notifier.onReply(new ClientReply.Many(1, 0, List.of(written, written)));
        assertThat(notifiedKeys()).containsExactly("fast", "plain");
    }

    private List<String> notifiedKeys() {
        return sent.stream()
                .map(it -> new String(it.content(), StandardCharsets.UTF_8))
                .toList();
    }
}
