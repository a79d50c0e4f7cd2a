package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TopKeysTest {

    private final TopKeys keys = new TopKeys();

    private void add(String key, long amount) {
        keys.add(key.getBytes(UTF_8), amount);
    }

    private List<String> top(int limit) {
        return keys.top(limit).stream().map(sum -> new String(sum.key(), UTF_8)).toList();
    }

    @Test
    void fewKeysAreCountedExactly() {
        add("a", 3);
        add("b", 5);
        add("a", 3);
        add("nothing", 0);

        assertThat(top(10)).containsExactly("a", "b");
        assertThat(keys.top(1).get(0).sum()).isEqualTo(6);
    }

    @Test
    void findsHotKeysAmongAMillion() {
        Random random = new Random(1);
        for (int i = 0; i < 1_000_000; i++) {
            add("key-" + random.nextInt(1_000_000), 1);
            if (i % 100 == 0) {
                add("hot", 2);
            } else if (i % 100 == 1) {
                add("warm", 1);
            }
        }
        assertThat(top(2)).containsExactly("hot", "warm");
        assertThat(keys.top(1).get(0).sum()).isBetween(19_000L, 20_000L);
    }
}
