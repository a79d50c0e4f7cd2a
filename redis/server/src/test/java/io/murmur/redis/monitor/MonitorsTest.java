package io.murmur.redis.monitor;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.StubConnection;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class MonitorsTest {

    private final Monitors monitors = new Monitors();
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<Reply> seen = new ArrayList<>();
    private boolean isKilled;
    private final ClientSession session =
            new ClientSession(1, channel.eventLoop(), CacheSettings.named("test"), new StubConnection() {
                @Override
                public void push(Reply message) {
                    seen.add(message);
                }

                @Override
                public void kill() {
                    isKilled = true;
                }
            });

    private static ResolvedCommand set(String value) {
        Command set = CommandTable.get("set");
        CommandRequest request = CommandRequest.of("SET", "key", value);
        return new ResolvedCommand(set, request, Levels.CACHE_DEFAULTS, CacheSettings.named("test"));
    }

    @Test
    void deliversLargeBacklogInOrder() {
        monitors.add(session);
        for (int i = 0; i < 2500; i++) {
            monitors.publish(set("value-" + i), "here");
        }
        channel.runPendingTasks();

        assertThat(seen).hasSize(2500);
        assertThat(((Reply.Simple) seen.get(2499)).text()).endsWith(" [0 here] \"SET\" \"key\" \"value-2499\"");
    }

    @Test
    void disconnectsMonitorThatFallsBehind() {
        monitors.add(session);
        String value = "x".repeat(60_000);
        for (int i = 0; i < 500; i++) {
            monitors.publish(set(value), "here");
        }
        assertThat(isKilled).isFalse();
        for (int i = 0; i < 100; i++) {
            monitors.publish(set(value), "here");
        }
        assertThat(isKilled).isTrue();
    }

    @Test
    void resetStopsMonitoring() {
        monitors.add(session);
        monitors.add(session);
        session.reset();

        assertThat(monitors.hasMonitors()).isFalse();
    }

    @Test
    void truncatesVeryLongCommands() {
        List<byte[]> arguments =
                new ArrayList<>(Collections.nCopies(5, "x".repeat(30_000).getBytes(ISO_8859_1)));
        arguments.add("last".getBytes(ISO_8859_1));

        assertThat(MonitorLine.of(Instant.ofEpochSecond(7, 8_000), 0, "here", arguments))
                .startsWith("7.000008 [0 here] \"xxx")
                .hasSizeLessThan(66_000)
                .matches(".*x\\.\\.\\. \\(\\d{5} more bytes\\)\" \"\\.\\.\\. \\(3 more arguments\\)\"");
    }
}
