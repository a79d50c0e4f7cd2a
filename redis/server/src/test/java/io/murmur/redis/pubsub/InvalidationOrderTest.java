package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.StubConnection;
import io.murmur.redis.session.TrackingState;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Tests {@link KeyTracking} with event loops and a listener thread that run only when the test lets them. */
class InvalidationOrderTest {

    private static final CacheSettings CACHE = CacheSettings.named("default");
    private static final Version VERSION = Version.before(1000);
    private static final Command GET = CommandTable.get("get");
    private static final TrackingState.Options DEFAULT =
            new TrackingState.Options(0, null, TrackingState.Mode.ALL, false);
    private static final TrackingState.Options BROADCAST =
            new TrackingState.Options(0, Set.of(""), TrackingState.Mode.ALL, false);

    private final Queue<Runnable> listenerThread = new ArrayDeque<>();
    private final List<Client> clients = new ArrayList<>();
    private final KeyTracking tracking = new KeyTracking(
            new Backend(),
            Reflection.newProxy(
                    Clients.class,
                    (proxy, method, arguments) -> clients.get(((Long) arguments[0]).intValue() - 1).session),
            100_000);
    private final Client reader = new Client();
    private final Client writer = new Client();
    private boolean isSubscribed;

    @Test
    void writerGetsReplyAfterSlowReaderHasItsInvalidation() {
        reader.start(BROADCAST);
        runAll();

        writer.write("key");
        runListenerThread();
        writer.runLoop();
        assertThat(writer.received).isEmpty();

        reader.runLoop();
        writer.runLoop();
        assertThat(reader.received).containsExactly("key");
        assertThat(writer.received).containsExactly("OK");
    }

    @Test
    void writerGetsReplyAfterSlowRedirectTargetHasItsInvalidation() {
        Client target = new Client();
        reader.start(new TrackingState.Options(target.session.id(), Set.of(""), TrackingState.Mode.ALL, false));
        runAll();

        writer.write("key");
        runListenerThread();
        reader.runLoop();
        writer.runLoop();
        assertThat(writer.received).isEmpty();

        target.runLoop();
        writer.runLoop();
        assertThat(target.received).containsExactly("key");
        assertThat(writer.received).containsExactly("OK");
    }

    @Test
    void invalidatesLongKeysThatExceedTheMemoryLimit() {
        reader.start(DEFAULT);
        runAll();
        for (int round = 0; round < 2; round++) {
            tracking.lost();
            runAll();
            reader.received.clear();
            for (int key = 0; key < 10; key++) {
                reader.read(key + "k".repeat(8_000));
            }
            tracking.expireAndTrim(0);
            runAll();

            assertThat(tracking.keys()).isEqualTo(6);
            assertThat(reader.received).hasSize(4);
        }
    }

    @Test
    void keysReadBeforeTrackingWasDisabledAreNotInvalidated() {
        reader.start(DEFAULT);
        runAll();
        reader.read("old");
        reader.session.stopTracking();
        reader.start(DEFAULT);
        runAll();
        reader.read("new");

        writer.write("old");
        writer.write("new");
        runAll();

        assertThat(reader.received).containsExactly("new");
    }

    @Test
    void invalidationQueuedBeforeTrackingWasDisabledIsDropped() {
        reader.start(BROADCAST);
        runAll();
        writer.write("key");
        runListenerThread();

        reader.session.stopTracking();
        reader.start(BROADCAST);
        runAll();

        assertThat(reader.received).isEmpty();
    }

    @Test
    void notificationsQueuedBeforeTrackingWasEnabledAreNotSent() {
        listenerThread.add(() -> tracking.cleared(CACHE.name()));
        listenerThread.add(() -> tracking.changed(List.of(new ChangeBackend.Change(key("old"), VERSION))));
        reader.start(BROADCAST);
        runAll();

        writer.write("new");
        runAll();

        assertThat(reader.received).containsExactly("new");
    }

    @Test
    void unsubscribesOnlyAfterDelay() {
        reader.start(DEFAULT);
        runAll();
        reader.session.stopTracking();

        tracking.expireAndTrim(0);
        tracking.expireAndTrim(KeyTracking.UNSUBSCRIBE_DELAY_MILLIS - 1);
        runAll();
        assertThat(isSubscribed).isTrue();
        assertThat(tracking.tracks(CACHE.name())).isTrue();

        tracking.expireAndTrim(KeyTracking.UNSUBSCRIBE_DELAY_MILLIS);
        runAll();
        assertThat(isSubscribed).isFalse();
        assertThat(tracking.tracks(CACHE.name())).isFalse();
    }

    @Test
    void staysSubscribedForConnectionThatStartsDuringDelay() {
        reader.start(DEFAULT);
        runAll();
        reader.session.stopTracking();
        tracking.expireAndTrim(0);
        tracking.expireAndTrim(KeyTracking.UNSUBSCRIBE_DELAY_MILLIS);

        reader.start(BROADCAST);
        runAll();
        writer.write("key");
        runAll();

        assertThat(isSubscribed).isTrue();
        assertThat(reader.received).containsExactly("key");
    }

    @Test
    void trimsTableOnceWhileNoLoopReaderIsSlow() {
        reader.start(new TrackingState.Options(0, null, TrackingState.Mode.ALL, true));
        runAll();
        List.of("a", "b", "c").forEach(reader::read);
        tracking.maxKeys(1);

        tracking.expireAndTrim(0);
        tracking.expireAndTrim(100);
        runAll();

        assertThat(reader.received).hasSize(2).doesNotHaveDuplicates();
        assertThat(tracking.keys()).isOne();
    }

    private static Key key(String name) {
        return Key.of(CACHE.name(), name);
    }

    private void runListenerThread() {
        while (!listenerThread.isEmpty()) {
            listenerThread.remove().run();
        }
    }

    private void runAll() {
        runListenerThread();
        while (clients.stream().anyMatch(client -> client.channel.hasPendingTasks())) {
            clients.forEach(Client::runLoop);
        }
    }

    /** A RESP3 connection with its own event loop. */
    private final class Client extends StubConnection {
        private final EmbeddedChannel channel = new EmbeddedChannel();
        private final ClientSession session = new ClientSession(clients.size() + 1, channel.eventLoop(), CACHE, this);

        /** The invalidated keys, "all" for a full invalidation, and the replies to writes. */
        private final List<String> received = new ArrayList<>();

        Client() {
            clients.add(this);
            session.setProtocol(3);
            session.setTrackedCaches(tracking::tracks);
        }

        void start(TrackingState.Options options) {
            tracking.start(session, options, () -> {});
        }

        void read(String key) {
            CommandRequest request = CommandRequest.of("get", key);
            tracking.beforeCommand(session, new ResolvedCommand(GET, request, Levels.CACHE_DEFAULTS, CACHE));
        }

        void write(String key) {
            session.recordWrite(key(key), VERSION, 3);
            tracking.replyAfterInvalidations(session, () -> received.add("OK"));
        }

        void runLoop() {
            channel.runPendingTasks();
        }

        @Override
        public void push(Reply message) {
            if (((Reply.Push) message).items().getLast() instanceof Reply.Array keys) {
                keys.items().forEach(key -> received.add(new String(((Reply.Bulk) key).bytes(), ISO_8859_1)));
            } else {
                received.add("all");
            }
        }
    }

    private final class Backend implements ChangeBackend {

        @Override
        public void listen(Listener listener) {}

        @Override
        public void track(String cache, Runnable callback) {
            listenerThread.add(() -> {
                isSubscribed = true;
                callback.run();
            });
        }

        @Override
        public void stopIf(BooleanSupplier isIdle) {
            listenerThread.add(() -> isSubscribed &= !isIdle.getAsBoolean());
        }

        @Override
        public void written(List<Write> writes, Runnable callback) {
            listenerThread.add(() -> {
                writes.forEach(write -> tracking.changed(List.of(new Change(write.key(), write.version()))));
                callback.run();
            });
        }
    }
}
