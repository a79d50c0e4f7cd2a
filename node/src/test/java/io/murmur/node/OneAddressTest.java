package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.redis.session.ServerMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the standalone ports of all nodes look like one server, as they must behind a load balancer. */
@Timeout(60)
class OneAddressTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private final List<RespClient> clients = new ArrayList<>();

    @AfterEach
    void disconnect() throws Exception {
        for (RespClient client : clients) {
            client.close();
        }
    }

    private RespClient connect(String node, ServerMode mode) throws Exception {
        int port =
                Objects.requireNonNull(CLUSTER.get().node(node).resp()).server().port(mode);
        clients.add(new RespClient(port));
        return clients.getLast();
    }

    private List<RespClient> connectToAll(ServerMode mode) throws Exception {
        return List.of(connect("a", mode), connect("b", mode), connect("c", mode));
    }

    private static List<String> replies(List<RespClient> connections, String command) {
        List<String> replies = new ArrayList<>();
        try {
            for (RespClient connection : connections) {
                replies.add(connection.execute(command.split(" ")));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return replies;
    }

    private static void awaitReply(List<RespClient> connections, String command, String reply) {
        Await.until(
                command + " returns " + reply,
                () -> replies(connections, command).stream().allMatch(reply::equals));
    }

    @ParameterizedTest
    @CsvSource({
        "STANDALONE, run_id, 1",
        "STANDALONE, master_replid, 1",
        "CLUSTER, run_id, 3",
        "CLUSTER, master_replid, 3",
        "SENTINEL, run_id, 3"
    })
    void onlyStandalonePortsShareTheirIdentity(ServerMode mode, String field, int distinct) throws Exception {
        assertThat(replies(connectToAll(mode), "INFO").stream()
                        .map(info -> info.replaceFirst("(?s).*\n" + field + ":(\\w*).*", "$1"))
                        .distinct())
                .hasSize(distinct)
                .allMatch(id -> id.matches("[0-9a-f]{40}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SUBSCRIBE news  | PUBLISH news 1          | 2           | 0
            PSUBSCRIBE n*   | PUBLISH news 1          | 2           | 0
            SSUBSCRIBE news | SPUBLISH news 1         | 2           | 0
            SUBSCRIBE news  | PUBSUB NUMSUB news      | ["news", 2] | ["news", 0]
            SSUBSCRIBE news | PUBSUB SHARDNUMSUB news | ["news", 2] | ["news", 0]
            PSUBSCRIBE n*   | PUBSUB NUMPAT           | 1           | 0
            SUBSCRIBE news  | PUBSUB CHANNELS n*      | ["news"]    | []
            SSUBSCRIBE news | PUBSUB SHARDCHANNELS    | ["news"]    | []
            PSUBSCRIBE n*   | EVAL return(redis.call('PUBLISH','news',1)) 0            | 2 | 0
            SUBSCRIBE news  | EVAL return(redis.call('PUBSUB','NUMSUB','news')[2]) 0   | 2 | 0
            """)
    void countsSubscribersOfAllNodes(String subscribe, String query, String withTwo, String withNone) throws Exception {
        List<RespClient> observers = connectToAll(ServerMode.STANDALONE);
        List<RespClient> subscribers = connectToAll(ServerMode.STANDALONE).subList(0, 2);

        replies(subscribers, subscribe);
        awaitReply(observers, query, withTwo);
        assertThat(replies(List.of(connect("c", ServerMode.CLUSTER)), query))
                .as("cluster clients add up the nodes themselves")
                .containsExactly(withNone);

        subscribers.getFirst().close();
        subscribers.getLast().close();
        awaitReply(observers, query, withNone);
    }

    @Test
    void idOfAnotherNodesClientAffectsNoClient() throws Exception {
        List<RespClient> connections = connectToAll(ServerMode.STANDALONE);
        List<String> ids = replies(connections, "CLIENT ID");

        assertThat(ids.stream().map(id -> Long.parseLong(id) >> Integer.SIZE)).doesNotHaveDuplicates();
        assertThat(replies(connections.subList(1, 3), "CLIENT KILL SKIPME no ID " + ids.getFirst()))
                .containsOnly("0");
    }

    @Test
    void sharesScriptsAndIdleTimeout() throws Exception {
        List<RespClient> connections = connectToAll(ServerMode.STANDALONE);

        String sha1 =
                connections.getFirst().execute("SCRIPT", "LOAD", "return 1").replace("\"", "");
        assertThat(replies(connections, "SCRIPT EXISTS " + sha1)).containsOnly("[1]");
        assertThat(connections.getFirst().run("CONFIG SET timeout 300")).isEqualTo("OK");
        awaitReply(connections, "CONFIG GET timeout", "[\"timeout\", \"300\"]");
    }
}
