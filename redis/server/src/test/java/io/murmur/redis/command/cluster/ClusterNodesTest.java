package io.murmur.redis.command.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.redis.backend.RedisTopology;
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
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what CLUSTER NODES and CLUSTER INFO report while nodes start and stop. */
@Timeout(60)
class ClusterNodesTest {

    private final DefaultEventLoop loop = new DefaultEventLoop();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    private Reply nodes(RedisTopology topology) throws Exception {
        return run("NODES", topology);
    }

    private Reply run(String subcommand, RedisTopology topology) throws Exception {
        ClusterCommands commands = new ClusterCommands(() -> CompletableFuture.completedFuture(topology));
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        CommandRequest request = new CommandRequest(
                new byte[][] {"CLUSTER".getBytes(StandardCharsets.UTF_8), subcommand.getBytes(StandardCharsets.UTF_8)});
        Command command = CommandGroups.resolve(commands, request);
        ClientSession session = new ClientSession(1, loop, CacheSettings.named("test"), new StubConnection());
        loop.execute(
                () -> command.handler().run(new CommandCall(request, session, Levels.CACHE_DEFAULTS, reply::complete)));
        return reply.get();
    }

    @Test
    void omitsNodesThatAreNotServing() throws Exception {
        Reply reply = nodes(SlotMapTest.topology(3, 1));

        assertThat(reply).isInstanceOf(Reply.Verbatim.class);
        assertThat(reply.toString()).doesNotContain("10.1.0.0:").contains("10.1.0.1:", "10.1.0.2:6379@7101 myself");
    }

    @Test
    void omitsOtherRegionsWhileTheyHaveNoSlots() throws Exception {
        assertThat(nodes(SlotMapTest.topology(4, 0, 2)).toString())
                .contains("10.1.0.1:", "10.1.0.3:")
                .doesNotContain("10.1.0.0:", "10.1.0.2:");
    }

    /** If the node were not listed, Lettuce would fail the commands in flight on its connection. */
    @Test
    void listsStoppingNodeWithoutSlots() throws Exception {
        RedisTopology whole = SlotMapTest.topology(3, 0);
        Map<NodeId, RedisTopology.NodeEndpoint> nodeStates = new LinkedHashMap<>(whole.endpoints());
        nodeStates.computeIfPresent(
                whole.self(),
                (id, place) -> new RedisTopology.NodeEndpoint(place.member(), place.respPort(), false, true, 0));

        String lines =
                nodes(new RedisTopology(whole.self(), whole.ring(), nodeStates)).toString();

        assertThat(lines)
                .contains("10.1.0.0:")
                .containsPattern("10\\.1\\.0\\.2:6379@7101 myself,master - 0 0 \\d+ connected\n");
    }

    @Test
    void repliesClusterDownUntilKnownToPeers() throws Exception {
        assertThat(nodes(SlotMapTest.topology(3, 3)))
                .isInstanceOfSatisfying(
                        Reply.Failed.class, failed -> assertThat(failed.text()).startsWith("CLUSTERDOWN "));
    }

    @Test
    void stateIsFailInMinority() throws Exception {
        assertThat(run("INFO", SlotMapTest.topology(3, 1)).toString()).contains("cluster_state:ok");
        assertThat(run("INFO", SlotMapTest.topology(3, 2)).toString()).contains("cluster_state:fail");
    }
}
