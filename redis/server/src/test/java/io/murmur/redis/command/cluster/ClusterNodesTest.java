package io.murmur.redis.command.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.NoLine;
import io.netty.channel.DefaultEventLoop;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Whom CLUSTER NODES leads clients to while nodes come and go. */
@Timeout(60)
class ClusterNodesTest {

    private final DefaultEventLoop loop = new DefaultEventLoop();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    private Reply nodes(RedisTopology topology) throws Exception {
        ClusterCommands commands = new ClusterCommands(
                () -> CompletableFuture.completedFuture(topology),
                (cache, slot, each) -> CompletableFuture.completedFuture(true),
                false);
        Command command = commands.commands().get(0).subcommands().stream()
                .filter(each -> each.name().equals("cluster|nodes"))
                .findAny()
                .orElseThrow();
        CompletableFuture<Reply> answer = new CompletableFuture<>();
        CommandRequest request = new CommandRequest(
                new byte[][] {"CLUSTER".getBytes(StandardCharsets.UTF_8), "NODES".getBytes(StandardCharsets.UTF_8)});
        ClientSession session = new ClientSession(1, loop, CacheSettings.named("test"), new NoLine());
        loop.execute(() -> command.handler().run(new CommandCall(request, session, Levels.OF_CACHE, answer::complete)));
        return answer.get();
    }

    @Test
    void whoDoesNotServeIsNotNamed() throws Exception {
        Reply answer = nodes(SlotMapTest.topology(3, 1));

        assertThat(answer).isInstanceOf(Reply.Verbatim.class);
        assertThat(answer.toString()).doesNotContain("10.1.0.0:").contains("10.1.0.1:", "10.1.0.2:6379@7101 myself");
    }

    /** Lettuce would fail what is under way on its connection if it were not named any more. */
    @Test
    void aNodeThatStopsIsNamedWithoutSlotsAsLongAsItAnswers() throws Exception {
        RedisTopology whole = SlotMapTest.topology(3, 0);
        Map<NodeId, RedisTopology.Place> places = new LinkedHashMap<>(whole.places());
        places.computeIfPresent(
                whole.self(), (id, place) -> new RedisTopology.Place(place.member(), place.respPort(), false, true, 0));

        String lines =
                nodes(new RedisTopology(whole.self(), whole.ring(), places)).toString();

        assertThat(lines)
                .contains("10.1.0.0:")
                .containsPattern("10\\.1\\.0\\.2:6379@7101 myself,master - 0 0 \\d+ connected\n");
    }

    @Test
    void aNodeThatTheOthersDoNotKnowYetSendsToThem() throws Exception {
        assertThat(nodes(SlotMapTest.topology(3, 3)))
                .isInstanceOfSatisfying(
                        Reply.Failed.class, failed -> assertThat(failed.text()).startsWith("CLUSTERDOWN "));
    }
}
