package io.murmur.simulation.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Message;
import io.murmur.spi.Network;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Contract tests for {@link Network} in the absence of faults. Subclasses provide two connected nodes. */
public abstract class NetworkContract {

    /** A node of the network under test. */
    public interface Party {
        NodeId id();

        Network network();

        Clock clock();

        /** Runs a task, possibly asynchronously, on the thread that is allowed to send. */
        void runOnEventLoop(Runnable task);
    }

    /** A received message and its sender. */
    public record Arrival(NodeId from, Message message) {}

    private static final Key KEY = Key.of("cache", "key");

    private final Queue<Arrival> atA = new ConcurrentLinkedQueue<>();
    private final Queue<Arrival> atB = new ConcurrentLinkedQueue<>();
    private Party a;
    private Party b;

    /** Leaves the nodes unset, because {@link #connect} creates them before each test. */
    @SuppressWarnings("NullAway.Init")
    protected NetworkContract() {}

    /** The two nodes. */
    public record Pair(Party a, Party b) {}

    /** Creates two connected nodes that add the messages they receive to the given queues. */
    protected abstract Pair connect(Queue<Arrival> arrivalsAtA, Queue<Arrival> arrivalsAtB);

    /** Waits until the condition holds, and throws after a timeout of several seconds. */
    protected abstract void await(BooleanSupplier condition);

    @BeforeEach
    void connectTwoNodes() {
        Pair pair = connect(atA, atB);
        a = pair.a();
        b = pair.b();
    }

    @Test
    void deliversMessageUnchangedWithSenderId() {
        Cell cell = new Cell.Live(new Version(77, a.id()), 12_345, TypedValue.string(new byte[] {1, 2, 3}));
        Message sent = new PeerReply.ReadReply(42, 7, cell);

        a.runOnEventLoop(() -> a.network().send(b.id(), sent));

        await(() -> !atB.isEmpty());
        assertThat(atB).containsExactly(new Arrival(a.id(), sent));
        assertThat(atA).isEmpty();
    }

    @Test
    void deliversCopyOfMessage() {
        byte[] value = {1, 2, 3};
        Cell.Live cell = new Cell.Live(new Version(77, a.id()), Cell.NEVER, TypedValue.string(value));

        a.runOnEventLoop(() -> {
            a.network().send(b.id(), new PeerReply.ReadReply(1, 1, cell));
            a.network().send(a.id(), new PeerReply.ReadReply(2, 1, cell));
        });

        await(() -> !atB.isEmpty());
        PeerReply.ReadReply arrived =
                (PeerReply.ReadReply) Objects.requireNonNull(atB.peek()).message();
        assertThat(((Cell.Live) Objects.requireNonNull(arrived.cell())).bytes())
                .isEqualTo(value)
                .isNotSameAs(value);
    }

    @Test
    void deliversReplyToSender() {
        a.runOnEventLoop(() -> a.network().send(b.id(), read(a, Duration.ofSeconds(5))));
        await(() -> !atB.isEmpty());
        NodeId sender = Objects.requireNonNull(atB.peek()).from();
        PeerReply reply = new PeerReply.ReadReply(3, 1, null);

        b.runOnEventLoop(() -> b.network().send(sender, reply));

        await(() -> !atA.isEmpty());
        assertThat(atA).containsExactly(new Arrival(b.id(), reply));
    }

    @Test
    void convertsDeadlineToReceiverClock() {
        Duration timeout = Duration.ofSeconds(5);

        a.runOnEventLoop(() -> a.network().send(b.id(), read(a, timeout)));

        await(() -> !atB.isEmpty());
        Message arrived = Objects.requireNonNull(atB.peek()).message();
        long leftNanos = ((Message.Request) arrived).deadlineNanos() - b.clock().monotonicNanos();
        assertThat(leftNanos).isPositive().isLessThanOrEqualTo(timeout.toNanos() + 1_000);
    }

    @Test
    void deliversMessageToSelfAfterCurrentTask() {
        Queue<String> events = new ConcurrentLinkedQueue<>();
        PeerReply message = new PeerReply.ReadReply(5, 1, null);

        a.runOnEventLoop(() -> {
            a.network().send(a.id(), message);
            events.add(atA.isEmpty() ? "not from within send" : "from within send");
        });

        await(() -> !atA.isEmpty());
        assertThat(events).containsExactly("not from within send");
        assertThat(atA).containsExactly(new Arrival(a.id(), message));
    }

    @Test
    void silentlyDropsMessageToUnknownNode() {
        NodeId unknownNode = new NodeId(-1, -1);
        PeerReply message = new PeerReply.ReadReply(6, 1, null);
        Queue<Throwable> thrown = new ConcurrentLinkedQueue<>();

        a.runOnEventLoop(() -> {
            try {
                a.network().send(unknownNode, message);
            } catch (RuntimeException e) {
                thrown.add(e);
            }
            a.network().send(b.id(), message);
        });

        await(() -> !atB.isEmpty());
        assertThat(thrown).isEmpty();
        assertThat(atB).containsExactly(new Arrival(a.id(), message));
    }

    private static PeerRequest.Read read(Party sender, Duration timeout) {
        return new PeerRequest.Read(3, 1, sender.clock().monotonicNanos() + timeout.toNanos(), KEY);
    }
}
