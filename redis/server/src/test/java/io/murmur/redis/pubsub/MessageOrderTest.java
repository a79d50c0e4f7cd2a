package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.peer.Publication;
import io.murmur.spi.Publisher;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class MessageOrderTest {
    private final List<String> delivered = new ArrayList<>();
    private final MessageOrder order = new MessageOrder(message -> delivered.add(new String(message.channel(), UTF_8)));

    private static Publication message(String name, int bytes) {
        return new Publication(false, name.getBytes(UTF_8), new byte[bytes]);
    }

    private void add(String name, long stamp, boolean isLast, Long... predecessors) {
        order.add(message(name, 0).at(new Publication.Position(stamp, List.of(predecessors), isLast)));
    }

    @Test
    void waitsForLastMessageOfEachPredecessor() {
        add("c1", 3, false, 1L, 2L);
        add("c2", 3, true);
        add("a", 1, true);
        add("b1", 2, false);
        add("b2", 2, true);
        assertThat(delivered).containsExactly("a", "b1", "b2", "c1", "c2");
    }

    @Test
    void givesUpAllOlderCommitsTogetherAndStillDeliversThem() {
        add("c", 3, true, 1L);
        for (int tick = 0; tick < MessageOrder.MAX_HELD_TICKS; tick++) {
            assertThat(delivered).isEmpty();
            order.tick();
        }
        add("d", 4, true, 2L);
        add("f", 6, true, 5L);
        add("a", 1, true);
        assertThat(delivered).containsExactly("c", "d", "a");
    }

    @Test
    void stopsWaitingWhenTooManyBytesAreHeld() {
        add("b", 2, true, 1L);
        order.add(message("c", (int) MessageOrder.MAX_HELD_BYTES).at(new Publication.Position(3, List.of(), true)));
        add("e", 5, true, 4L);
        assertThat(delivered).containsExactly("b", "c");
    }

    @Test
    void doesNotWaitForForgottenStamp() {
        for (int stamp = 1; stamp <= MessageOrder.MAX_DELIVERED_STAMPS + 1; stamp++) {
            add("old", stamp, true);
        }
        add("new", Long.MAX_VALUE, true, 1L);
        assertThat(delivered.getLast()).isEqualTo("new");
    }

    @Test
    void plainMessageKeepsItsPlaceBetweenCommitsOfItsNode() {
        Channels node = new Channels(order::add);
        commit(node, "b", 1L << 30);
        node.publish(message("c", 0));
        commit(node, "d");
        add("a", 1L << 30, true);
        assertThat(delivered).containsExactly("a", "b", "c", "d");
    }

    @Test
    void commitWithoutMessagesReleasesItsSuccessor() {
        CommitMessages none = new CommitMessages(new Channels(order::add));
        Publisher.Reservation reservation = none.reserve(0, LongStream.empty());
        reservation.onCommit().run();
        add("b", Long.MAX_VALUE, true, reservation.stamp());
        none.publish();
        assertThat(delivered).endsWith("b");
    }

    private static void commit(Channels node, String name, long... predecessors) {
        CommitMessages messages = new CommitMessages(node);
        messages.list().add(message(name, 0));
        messages.reserve(0, LongStream.of(predecessors)).onCommit().run();
        messages.publish();
    }
}
