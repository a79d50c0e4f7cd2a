package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.internal.DefaultClientBuilder;
import io.murmur.protocol.Handshake.Hello;
import io.murmur.protocol.WireCredentials.Token;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CredentialsProviderTest {

    private final FakeCluster cluster = FakeCluster.of(1);

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void asksForEachConnectionAndRetriesAfterFailure() {
        AtomicInteger attempts = new AtomicInteger();
        AtomicReference<String> token = new AtomicReference<>("old");
        cluster.client(builder -> builder.credentials(() -> {
            if (attempts.incrementAndGet() == 1) {
                throw new IOException("the vault is sealed");
            }
            return Credentials.token(Objects.requireNonNull(token.get()));
        }));

        token.set("new");
        cluster.node(1).resetAll();

        FakeCluster.await(() -> cluster.node(1).hellos().size() == 2);
        assertThat(cluster.node(1).hellos())
                .extracting(Hello::credentials)
                .containsExactly(new Token("old"), new Token("new"));
        assertThat(Credentials.password("alice", "secret").toString()).doesNotContain("secret");
    }

    @Test
    void blockedProviderDelaysNeitherTimeoutsNorClose() {
        AtomicInteger attempts = new AtomicInteger();
        CompletableFuture<Thread> blocked = new CompletableFuture<>();
        CredentialsProvider provider = () -> {
            if (attempts.incrementAndGet() > 1) {
                blocked.complete(Thread.currentThread());
                new CountDownLatch(1).await();
            }
            throw new IOException("the vault is sealed");
        };
        try (MurmurClient client = new DefaultClientBuilder()
                .allowPlaintextCredentials()
                .seed(cluster.node(1).address())
                .credentials(provider)
                .requestTimeout(Duration.ofMillis(20))
                .connectInBackground()
                .build()) {
            blocked.join();

            assertThatThrownBy(() -> FakeCluster.texts(client).get("k"))
                    .isInstanceOf(ConnectionException.class)
                    .hasMessageContaining("the credentials provider failed: the vault is sealed");
        }
        FakeCluster.await(() -> !blocked.join().isAlive());
    }
}
