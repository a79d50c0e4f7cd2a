package io.murmur.redis.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.protocol.Failure;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.StubConnection;
import io.netty.channel.DefaultEventLoop;
import org.junit.jupiter.api.Test;

class ClusterErrorsTest {

    private static final Failure OVERLOADED = new Failure.Overloaded("here");

    @Test
    void usesRetryableCodeOnlyIfCommandHadNoEffect() {
        assertThat(ClusterErrors.of(OVERLOADED, false)).isEqualTo("TRYAGAIN " + OVERLOADED.message());
        assertThat(ClusterErrors.of(OVERLOADED, true))
                .isEqualTo("PARTIAL " + OVERLOADED.message() + "; the command was partially applied");
        assertThat(ClusterErrors.of(new Failure.Unavailable(1, 2), false)).startsWith("CLUSTERDOWN ");
        assertThat(ClusterErrors.of(new Failure.Unavailable(1, 2), true)).startsWith("PARTIAL ");
    }

    @Test
    void timeoutStatesItsEffect() {
        Failure.Timeout timeout = new Failure.Timeout(1, 2, Failure.Effect.NONE);

        assertThat(ClusterErrors.of(timeout, false)).endsWith("; the command had no effect");
        assertThat(ClusterErrors.of(timeout, true))
                .endsWith("partially applied")
                .doesNotContain("no effect");
        assertThat(ClusterErrors.of(timeout.withEffect(Failure.Effect.UNKNOWN), false))
                .endsWith("the outcome is unknown")
                .doesNotContain("no effect");
    }

    @Test
    void changedFlagPropagatesToParentAndSiblings() {
        ClientSession session =
                new ClientSession(1, new DefaultEventLoop(), CacheSettings.named("test"), new StubConnection());
        CommandCall parent =
                new CommandCall(new CommandRequest(new byte[] {'a'}), session, Levels.CACHE_DEFAULTS, reply -> {});
        CommandCall child = parent.child(reply -> {});
        CommandCall sibling = parent.child(reply -> {});
        assertThat(sibling.hasChanged()).isFalse();
        child.markChanged();
        assertThat(parent.hasChanged()).isTrue();
        assertThat(sibling.hasChanged()).isTrue();
    }
}
