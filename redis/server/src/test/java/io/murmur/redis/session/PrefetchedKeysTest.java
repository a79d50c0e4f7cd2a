package io.murmur.redis.session;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that reads reuse the key instances that were created for prefetching. */
class PrefetchedKeysTest {

    private static final Key A = Key.of("default", "a");
    private static final Key B = Key.of("default", "b");

    private final ClientSession session = new ClientSession(
            1, new EmbeddedChannel().eventLoop(), CacheSettings.named("default"), new StubConnection());

    private Key key(String text) {
        return session.key(session.cache().name(), text.getBytes(US_ASCII));
    }

    @Test
    void reusesEachPrefetchedKeyOnce() {
        session.setPrefetchedKeys(List.of(A, A, B));

        assertThat(key("a")).isSameAs(A);
        assertThat(key("b")).isSameAs(B);
        // The session releases the prefetched keys after the last one is read.
        assertThat(key("a")).isEqualTo(A).isNotSameAs(A);
    }

    @Test
    void createsKeyThatWasNotPrefetched() {
        session.setPrefetchedKeys(List.of(A, B));

        assertThat(key("c")).isEqualTo(Key.of("default", "c"));
        assertThat(key("a")).isSameAs(A);
    }

    @Test
    void createsKeyForDifferentCache() {
        session.setPrefetchedKeys(List.of(A, B));
        session.selectCache(CacheSettings.named("orders"));

        assertThat(key("a")).isEqualTo(Key.of("orders", "a"));
    }
}
