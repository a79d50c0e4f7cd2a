package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.StubConnection;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlowLogTest {

    private final SlowLog log = new SlowLog();
    private final ClientSession session =
            new ClientSession(1, new EmbeddedChannel().eventLoop(), CacheSettings.named("test"), new StubConnection());

    private void add(String... arguments) {
        log.add(
                5,
                7,
                List.of(arguments).stream()
                        .map(argument -> argument.getBytes(UTF_8))
                        .toList(),
                session);
    }

    private List<String> newest() {
        return log.latest(1).get(0).arguments().stream()
                .map(argument -> new String(argument, UTF_8))
                .toList();
    }

    @Test
    void entryRecordsClientCommandAndTime() {
        session.setName("shop");
        add("get", "a");
        add("get", "b");

        SlowLog.SlowCommand entry = log.latest(10).get(0);
        assertThat(entry.id()).isEqualTo(1);
        assertThat(entry.unixSeconds()).isEqualTo(5);
        assertThat(entry.micros()).isEqualTo(7);
        assertThat(entry.address()).isEqualTo("127.0.0.1:1");
        assertThat(entry.client()).isEqualTo("shop");
        assertThat(newest()).containsExactly("get", "b");
    }

    @Test
    void truncatesLongCommands() {
        add(Collections.nCopies(32, "x").toArray(String[]::new));
        assertThat(newest()).hasSize(32).containsOnly("x");
        add(Collections.nCopies(33, "x").toArray(String[]::new));
        assertThat(newest()).hasSize(32).endsWith("x", "... (2 more arguments)");
        add("x".repeat(128), "y".repeat(130));
        assertThat(newest()).containsExactly("x".repeat(128), "y".repeat(128) + "... (2 more bytes)");
    }

    @Test
    void limitsEntryCountAndTotalSize() {
        log.maxLength(3);
        for (int i = 0; i < 5; i++) {
            add("get", "key-" + i);
        }
        assertThat(log.latest(10)).extracting(SlowLog.SlowCommand::id).containsExactly(4L, 3L, 2L);
        log.maxLength(1);
        assertThat(log.length()).isEqualTo(1);

        log.maxLength(Long.MAX_VALUE);
        String[] long32 = Collections.nCopies(32, "x".repeat(128)).toArray(String[]::new);
        for (int i = 0; i < 5000; i++) {
            add(long32);
        }
        assertThat(log.length()).isBetween(1000, 2000);
        log.clear();
        assertThat(log.latest(10)).isEmpty();
    }
}
