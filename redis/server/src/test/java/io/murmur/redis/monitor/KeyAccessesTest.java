package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import org.junit.jupiter.api.Test;

class KeyAccessesTest {

    private static final Command GET = CommandTable.get("get");

    @Test
    void estimatesTheAccessesOfALongScript() {
        HotKeySketch sketch = new HotKeySketch(System.nanoTime());
        KeyAccesses accesses = new KeyAccesses();
        for (int call = 0; call < 100_000; call++) {
            CommandRequest request = CommandRequest.of("get", call < 20_000 ? "early-" + call : "late");
            accesses.add(new ResolvedCommand(GET, request, Levels.CACHE_DEFAULTS, CacheSettings.named("test")));
        }

        accesses.publish(sketch);

        assertThat(sketch.snapshot(System.nanoTime()).hot()).singleElement().satisfies(hot -> {
            assertThat(hot.key()).asString(UTF_8).isEqualTo("late");
            assertThat(hot.sum()).isBetween(30_000L, 160_000L);
        });
    }
}
