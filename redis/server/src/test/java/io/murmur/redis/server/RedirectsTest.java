package io.murmur.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Slots;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.command.cluster.MasterSlots;
import io.murmur.redis.command.cluster.SlotMapTest;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests which clients are redirected when this node shuts down or stalls. */
class RedirectsTest {

    private final Redirects redirects = new Redirects();
    private Redirects.ClientRouting routing = redirects.new ClientRouting(false);
    private boolean hasPassword;

    static Redirects.Targets targets(String host) {
        return new Redirects.Targets(
                Collections.nCopies(Slots.COUNT, host + ":6379"),
                Collections.nCopies(Slots.COUNT, host + ".example:30000"));
    }

    private static byte[] key(int number) {
        return ("key-" + number).getBytes(StandardCharsets.UTF_8);
    }

    private @Nullable String redirectOfFoo() {
        redirects.startRedirecting(targets("other"));
        return routing.redirect("foo".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void usesTargetsOfLastSlotMapIfCurrentOnesAreUnknown() {
        redirects.setAlternatives(targets("another"));
        assertThat(routing.redirect(key(0))).isNull();

        redirects.startRedirecting(null);

        assertThat(routing.redirect(key(0))).endsWith(" another:6379");
    }

    @Test
    void redirectsStalledCommandOfClusterClient() {
        redirects.setAlternatives(targets("another"));
        assertThat(routing.redirect(key(0))).isNull();

        assertThat(routing.redirectAfterFailure("foo".getBytes(StandardCharsets.UTF_8)))
                .isEqualTo("MOVED 12182 another:6379");
    }

    @Test
    void doesNotRedirectStalledCommandOfStandaloneClient() {
        redirects.setAlternatives(targets("another"));

        assertThat(routing.redirectAfterFailure("foo".getBytes(StandardCharsets.UTF_8)))
                .isNull();
    }

    @Test
    void redirectsClientDuringShutdown() {

        assertThat(redirectOfFoo()).isEqualTo("MOVED 12182 other:6379");
    }

    /** Returns the slot map of the last of three nodes. */
    private static MasterSlots.Assignment currentMap() {
        RedisTopology topology = SlotMapTest.topology(3, 0);
        MasterSlots slots = new MasterSlots(topology.self());
        slots.update(topology);
        return slots.get(3);
    }

    private @Nullable String sendAt(int seconds, MasterSlots.Assignment map, boolean isLocal) {
        byte[] key = IntStream.range(0, 100)
                .mapToObj(RedirectsTest::key)
                .filter(each -> map.localSlots().get(Slots.of(each)) == isLocal)
                .findFirst()
                .orElseThrow();
        return routing.redirectIfMapIsStale(key, map, hasPassword, () -> seconds * 1_000_000_000L);
    }

    @Test
    void redirectsBrieflyAfterClientHasUsedStaleMapForSomeTime() {
        MasterSlots.Assignment map = currentMap();

        assertThat(sendAt(0, map, false)).isNull();
        assertThat(sendAt(9, map, false)).isNull();
        assertThat(sendAt(10, map, true)).isNull();
        assertThat(sendAt(10, map, false)).matches("MOVED \\d+ 10\\.1\\.0\\.[01]:6379");
        assertThat(sendAt(11, map, false)).isNull();
    }

    @Test
    void pipelinedCommandDoesNotOvertakeRedirectedCommandOnItsKey() {
        MasterSlots.Assignment map = currentMap();
        sendAt(0, map, false);

        String moved = sendAt(10, map, false);

        assertThat(sendAt(10, map, true)).isNull();
        assertThat(sendAt(10, map, false)).isNotNull().isEqualTo(moved);
    }

    @Test
    void givesANewMasterTimeToCheckPasswords() {
        hasPassword = true;
        MasterSlots.Assignment map = currentMap();

        assertThat(sendAt(0, map, false)).isNull();
        assertThat(sendAt(29, map, false)).isNull();
        assertThat(sendAt(30, map, false)).startsWith("MOVED ");
    }

    /** The client may have noticed a failure before this node, and must not be sent to the failed node. */
    @Test
    void restartsDelayWhenMapChangesOrClientCatchesUp() {
        assertThat(sendAt(0, currentMap(), false)).isNull();
        MasterSlots.Assignment next = currentMap();
        assertThat(sendAt(10, next, false)).isNull();
        IntStream.range(0, 64).forEach(i -> sendAt(10, next, true));

        assertThat(sendAt(20, next, false)).isNull();
    }

    @Test
    void redirectsExternalClientToExternalAddress() {
        routing = redirects.new ClientRouting(true);
        redirects.setAlternatives(targets("another"));
        assertThat(routing.redirect(key(0))).isNull();

        assertThat(routing.redirectAfterFailure(key(0))).endsWith(" another.example:30000");
        assertThat(redirectOfFoo()).isEqualTo("MOVED 12182 other.example:30000");
    }
}
