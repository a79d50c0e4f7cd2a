package io.murmur.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Value;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a change feed whose node includes the values of all changed keys except one. */
@Timeout(60)
class ChangeFeedTest {

    private static final Version VERSION = new Version(1, new NodeId(0, 1));
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);
    private final Cache<String, Long> cache = cluster.client().cache("numbers", Codec.string(), Codec.decimal());

    @BeforeEach
    void change() {
        cache.put("told", 11L);
        cache.put("unread", 2L);
        ClientReply.ChangedKeys changed = new ClientReply.ChangedKeys(
                1,
                4,
                1,
                true,
                List.of(key("told"), key("unread"), key("gone"), key("odd")),
                List.of(value("1"), Optional.empty(), Optional.of(new Value(null, VERSION, 2)), value("no number")));
        node.when(
                ClientRequest.GetChanges.class,
                (request, peer) -> peer.reply(new ClientReply.One(request.id(), request.epoch(), changed)));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static Key key(String text) {
        return Key.of("numbers", text);
    }

    private static Optional<Value> value(String text) {
        return Optional.of(
                new Value(new Cell.Live(VERSION, Cell.NEVER, TypedValue.string(text.getBytes(UTF_8))), VERSION, 2));
    }

    private static String text(ChangeEvent<String, Long> change) {
        if (change instanceof ChangeEvent.Put<String, Long> put) {
            return put.key() + "=" + put.value();
        }
        return change instanceof ChangeEvent.Unreadable<String, Long> odd
                ? odd.key() + " unreadable"
                : ((ChangeEvent.Delete<String, Long>) change).key() + " removed";
    }

    @Test
    void readsOnlyKeysReportedWithoutValue() {
        assertThat(cache.changes().poll(TIMEOUT))
                .extracting(ChangeFeedTest::text)
                .containsExactly("told=1", "unread=2", "gone removed", "odd unreadable");
        assertThat(node.received(ClientRequest.GetAll.class))
                .flatExtracting(ClientRequest.GetAll::keys)
                .containsOnly(key("unread"));
    }

    @Test
    void rereadsAllKeysAfterFailedRead() {
        ChangeFeed<String, Long> feed = cache.changes();
        ClientReply.Failed refused = new ClientReply.Failed(new Failure.CacheFull("busy"));
        node.when(
                ClientRequest.GetAll.class,
                (request, peer) -> peer.reply(new ClientReply.Many(request.id(), request.epoch(), List.of(refused))));
        assertThatThrownBy(() -> feed.poll(TIMEOUT)).isInstanceOf(CacheFullException.class);

        node.clearRules();

        assertThat(feed.poll(TIMEOUT))
                .extracting(ChangeFeedTest::text)
                .containsExactly("told=11", "unread=2", "gone removed", "odd removed");
    }
}
