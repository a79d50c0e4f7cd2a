package io.murmur.redis.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.protocol.Failure;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.NoLine;
import io.netty.channel.DefaultEventLoop;
import org.junit.jupiter.api.Test;

class ClusterErrorsTest {

    private static final Failure OVERLOADED = new Failure.Overloaded("here");

    @Test
    void clientsAreToldToTryAgainOnlyWhenNothingWasDone() {
        assertThat(ClusterErrors.of(OVERLOADED, false)).isEqualTo("TRYAGAIN " + OVERLOADED.message());
        assertThat(ClusterErrors.of(OVERLOADED, true))
                .isEqualTo("PARTIAL " + OVERLOADED.message() + "; a part of it was done");
        assertThat(ClusterErrors.of(new Failure.Unavailable(1, 2), false)).startsWith("CLUSTERDOWN ");
        assertThat(ClusterErrors.of(new Failure.Unavailable(1, 2), true)).startsWith("PARTIAL ");
    }

    @Test
    void whatAPartHasChangedIsKnownOfTheWholeAndOfTheOtherParts() {
        ClientSession session = new ClientSession(1, new DefaultEventLoop(), CacheSettings.named("test"), new NoLine());
        CommandCall whole =
                new CommandCall(new CommandRequest(new byte[] {'a'}), session, Levels.OF_CACHE, reply -> {});
        CommandCall one = whole.part(reply -> {});
        CommandCall other = whole.part(reply -> {});
        assertThat(other.hasChanged()).isFalse();
        one.changed();
        assertThat(whole.hasChanged()).isTrue();
        assertThat(other.hasChanged()).isTrue();
    }
}
