package io.murmur.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

/** Retries of evictions while only some keys have lost their owners. */
class FailedEvictionsTest {

    private final Queue<Runnable> retries = new ArrayDeque<>();
    private final List<Object> tried = new ArrayList<>();

    @Test
    void keysThatFailHoldUpNeitherTheThreadNorTheOtherKeys() {
        MurmurException away = failureOfAClosedClient();
        FailedEvictions evictions = new FailedEvictions(
                "cache",
                key -> {
                    tried.add(key);
                    if ((Integer) key < 6) {
                        throw away;
                    }
                },
                () -> {},
                refused -> {},
                retries::add);
        for (int key = 0; key <= 6; key++) {
            evictions.add(key);
        }

        retries.remove().run();
        assertThat(tried).containsExactly(0, 1);
        for (int round = 0; round < 3; round++) {
            retries.remove().run();
        }

        assertThat(evictions.has(6)).isFalse();
        assertThat(evictions.has(0)).isTrue();
    }

    private static MurmurException failureOfAClosedClient() {
        MurmurClient client =
                MurmurClient.builder().seed("127.0.0.1:1").startWithoutNodes().build();
        client.close();
        return Assertions.catchThrowableOfType(
                MurmurException.class,
                () -> client.cache("cache", Codec.string(), Codec.string())
                        .blocking()
                        .get("key"));
    }
}
