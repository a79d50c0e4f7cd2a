package io.murmur.redis.command.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.command.CommandGroups;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.StubConnection;
import io.netty.channel.DefaultEventLoop;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests CLUSTER GETKEYSINSLOT and COUNTKEYSINSLOT on a slot whose keys exceed the reply size limit. */
@Timeout(60)
class KeysOfSlotTest {

    private static final byte[] LONG_KEY = new byte[1 << 16];
    private static final int KEYS = 100;

    private final DefaultEventLoop loop = new DefaultEventLoop();
    private final ClusterCommands commands = new ClusterCommands(CompletableFuture::new, (cache, slot, each) -> {
        int given = 0;
        while (given < KEYS && each.test(LONG_KEY)) {
            given++;
        }
        return CompletableFuture.completedFuture(given == KEYS);
    });

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    private Reply execute(String... words) throws Exception {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        CommandRequest request = new CommandRequest(Arrays.stream(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new));
        Command command = CommandGroups.resolve(commands, request);
        ClientSession session = new ClientSession(1, loop, CacheSettings.named("test"), new StubConnection());
        command.handler().run(new CommandCall(request, session, Levels.CACHE_DEFAULTS, reply::complete));
        return reply.get();
    }

    @Test
    void limitsReplySize() throws Exception {
        assertThat(((Reply.Array) execute("cluster", "getkeysinslot", "1", "1000")).items())
                .hasSize(16);
        assertThat(((Reply.Array) execute("cluster", "getkeysinslot", "1", "3")).items())
                .hasSize(3);
        assertThat(((Reply.Array) execute("cluster", "getkeysinslot", "1", "0")).items())
                .isEmpty();
    }

    @Test
    void countsAllKeys() throws Exception {
        assertThat(execute("cluster", "countkeysinslot", "1")).isEqualTo(Reply.number(KEYS));
    }
}
