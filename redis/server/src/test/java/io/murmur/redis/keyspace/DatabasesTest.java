package io.murmur.redis.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.CacheSettings;
import io.murmur.model.Database;
import io.murmur.model.ring.Caches;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.StubConnection;
import io.murmur.security.Permission;
import io.murmur.security.SecretHash;
import io.murmur.security.User;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DatabasesTest {

    private static final CacheSettings PARENT = CacheSettings.named("shop");
    private static final CacheSettings FIRST = PARENT.withName("shop.db1");

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final ClientSession session = new ClientSession(1, channel.eventLoop(), FIRST, new StubConnection());
    private final List<Reply> replies = new ArrayList<>();
    private final Databases databases = new Databases(
            Caches.of(Map.of("shop", PARENT, "shop.db1", FIRST)),
            name -> CompletableFuture.completedFuture(Optional.of("no majority")));

    private CommandCall call() {
        return new CommandCall(new CommandRequest(new byte[][] {{'x'}}), session, Levels.CACHE_DEFAULTS, replies::add);
    }

    @Test
    void onlyCanonicalSuffixesNameADatabase() {
        assertThat(Database.of("shop.db15")).isEqualTo(new Database("shop", 15));
        for (String name : List.of("shop", "shop.db0", "shop.db01", "shop.db16", "shop.db", ".db1")) {
            assertThat(Database.of(name)).isEqualTo(new Database(name, 0));
        }
    }

    @Test
    void permissionsApplyOnlyToTheirDatabase() {
        session.setUser(new User("una", SecretHash.OfToken.of("token"), Map.of("shop.db1", Set.of(Permission.ADMIN))));

        assertThatThrownBy(() -> databases.allWritable(call())).hasMessageStartingWith("NOPERM");
        assertThatThrownBy(() -> databases.destination(call(), 2, new byte[1])).hasMessageStartingWith("NOPERM");
    }

    @Test
    void commandFailsWhenItsDatabaseCannotBeCreated() {
        session.selectCache(databases.get(FIRST, 2));

        new CallKeyspace(new InMemoryKeyspace(), databases)
                .clear(call(), List.of(call().cache()), () -> replies.add(Reply.OK));
        channel.runPendingTasks();

        assertThat(replies).singleElement().asString().contains("CLUSTERDOWN", "shop.db2", "no majority");
    }
}
