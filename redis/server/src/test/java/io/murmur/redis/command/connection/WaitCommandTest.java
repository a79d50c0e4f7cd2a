package io.murmur.redis.command.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WaitCommandTest {

    private static final NodeId WRITER = new NodeId(0, 1);

    private final DefaultEventLoop loop = new DefaultEventLoop();
    private final ClientSession session = new ClientSession(1, loop, CacheSettings.named("test"), new StubConnection());
    private final List<Key> queriedKeys = new ArrayList<>();
    private CompletableFuture<Integer> replicaCount = CompletableFuture.completedFuture(3);
    private int liveReplicas;

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    private static Key key(String name) {
        return new Key("test", name.getBytes(StandardCharsets.UTF_8));
    }

    private void wrote(String key, int version, int acknowledged) {
        session.recordWrite(key(key), new Version(version, WRITER), acknowledged);
    }

    private Reply execute(String line) throws Exception {
        return start(line).get();
    }

    private CompletableFuture<Reply> start(String line) {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        WaitCommand commands = new WaitCommand(
                (key, version) -> {
                    queriedKeys.add(key);
                    return replicaCount;
                },
                _ -> CompletableFuture.completedFuture(liveReplicas),
                cache -> cache.equals("test"));
        CommandRequest request = new CommandRequest(Arrays.stream(line.split(" "))
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new));
        CommandCall call = new CommandCall(request, session, Levels.CACHE_DEFAULTS, reply::complete);
        Command command = CommandGroups.resolve(commands, request);
        loop.execute(() -> call.runStep(() -> command.handler().run(call)));
        return reply;
    }

    @Test
    void evictedWritesLimitReplicaCountOfFirstWaitOnly() throws Exception {
        for (int i = 0; i < 130; i++) {
            wrote("key-" + i, i, 1);
        }
        assertThat(execute("WAIT 1 0")).isEqualTo(Reply.ZERO);
        assertThat(execute("WAIT 2 0")).isEqualTo(Reply.number(2));
    }

    @Test
    void connectionWithoutWritesCountsLiveReplicas() throws Exception {
        assertThat(execute("WAIT 2 0")).isEqualTo(Reply.ZERO);
        liveReplicas = 1;
        assertThat(execute("WAIT 2 0")).isEqualTo(Reply.ONE);
        liveReplicas = 2;
        assertThat(execute("WAIT 5 0")).isEqualTo(Reply.number(2));
        assertThat(execute("WAITAOF 1 5 0")).isEqualTo(Reply.array(Reply.ONE, Reply.number(2)));
    }

    @Test
    void waitAofCountsOneReplicaAsLocal() throws Exception {
        assertThat(execute("WAITAOF 1 0 0")).isEqualTo(Reply.array(Reply.ONE, Reply.ZERO));
        wrote("hinted", 1, 0);
        assertThat(execute("WAITAOF 0 0 0")).isEqualTo(Reply.array(Reply.ZERO, Reply.ZERO));
        assertThat(execute("WAITAOF 1 0 0")).isEqualTo(Reply.array(Reply.ONE, Reply.number(2)));
    }

    @Test
    void waitAofRejectsWritesThatAreNotFsynced() throws Exception {
        session.recordWrite(Key.of("interval", "a"), new Version(1, WRITER), 3);
        assertThat(execute("WAITAOF 1 0 0")).asString().contains("cache 'interval'", "set its durability to fsync");
    }

    @Test
    void clientUnblockEndsWait() throws Exception {
        wrote("a", 1, 1);
        replicaCount = new CompletableFuture<>();
        CompletableFuture<Reply> reply = start("WAIT 2 0");
        assertThat(loop.submit(session::isBlocked).get()).isTrue();
        loop.submit(() -> session.unblock(true)).get();

        assertThat(reply.get()).isEqualTo(Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK"));
        assertThat(loop.submit(session::isBlocked).get()).isFalse();
    }

    @Test
    void queriesOnlyLatestWriteOfEachKey() throws Exception {
        for (int i = 0; i < 1000; i++) {
            wrote("a", i, 1);
        }
        assertThat(execute("WAIT 2 0")).isEqualTo(Reply.number(2));
        assertThat(queriedKeys).containsExactly(key("a"));
    }

    @Test
    void skipsQueryWhenEnoughReplicasConfirmed() throws Exception {
        wrote("a", 1, 2);
        assertThat(execute("WAIT 1 0")).isEqualTo(Reply.ONE);
        assertThat(queriedKeys).isEmpty();
        assertThat(execute("WAIT 2 0")).isEqualTo(Reply.number(2));
        assertThat(execute("WAIT 2 0")).isEqualTo(Reply.number(2));
        assertThat(queriedKeys).hasSize(1);
    }

    @Test
    void timesOutWhenReplicaDoesNotRespond() throws Exception {
        replicaCount = new CompletableFuture<>();
        wrote("a", 1, 2);
        assertThat(execute("WAIT 2 20")).isEqualTo(Reply.ONE);
    }

    @Test
    void keepsPollingWhileTooFewReplicasConfirm() throws Exception {
        replicaCount = CompletableFuture.completedFuture(1);
        wrote("a", 1, 1);
        assertThat(execute("WAIT 1 50")).isEqualTo(Reply.ZERO);
        assertThat(queriedKeys).hasSizeGreaterThan(1);
    }
}
