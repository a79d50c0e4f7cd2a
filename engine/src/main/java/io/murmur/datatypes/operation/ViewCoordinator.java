package io.murmur.datatypes.operation;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageStore;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.datatypes.waiting.KeyWaiters.Waiter;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.peer.TrackingMessage.Ticket;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.quorum.common.QuorumSettings;
import io.murmur.spi.Loop;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the view requests for the keys of one shard. Use it only on the shard's event loop. */
public final class ViewCoordinator {
    /** Reads a key of this shard. */
    public interface Reader {
        void get(ClientRequest.Get request, long sinceNanos, WaitRecorder waits, Consumer<ClientReply> reply);
    }

    /**
     * How long a message is reserved for the client that was woken for it. After this time, another client is woken.
     */
    private static final Duration ANNOUNCEMENT_TIMEOUT = Duration.ofMillis(100);

    private final Loop loop;
    private final Clock clock;
    private final QuorumSettings settings;
    private final PageStore store;
    private final Reader reader;
    private final KeyWaiters waiters;

    /** The polls that have notified their client of a message, which the client has not requested yet. */
    private final ListMultimap<Key, MessagePoll> announced = ArrayListMultimap.create();

    /** The time at which the first poll of a key is woken, because a delay or a visibility timeout ends. */
    private final Map<Key, Long> wakeUpMillis = new HashMap<>();

    public ViewCoordinator(
            Loop loop, Clock clock, QuorumSettings settings, PageStore store, KeyWaiters waiters, Reader reader) {
        this.loop = loop;
        this.clock = clock;
        this.settings = settings;
        this.store = store;
        this.reader = reader;
        this.waiters = waiters;
    }

    /**
     * Runs a request, and calls {@code reply} once.
     *
     * @param sinceNanos the arrival time of the request, on the monotonic clock
     */
    public void coordinate(ClientRequest.View request, long sinceNanos, Requester requester, Consumer<Result> reply) {
        WaitRecorder waits = requester.waits();
        ViewOperation operation = request.operation();
        Failure rejection = rejection(request);
        if (rejection != null) {
            reply.accept(new ClientReply.Failed(rejection));
        } else if (operation.type() == Opcode.QUEUE_DEAD_LETTER) {
            moveDeadLetters(request, sinceNanos, waits, reply);
        } else if (operation.type().isWrite()) {
            update(request, sinceNanos, requester, reply);
        } else if (operation.type().isAwait()) {
            new MessagePoll(request, waits, reply).start(sinceNanos);
        } else {
            read(request, sinceNanos, waits, reply);
        }
    }

    private @Nullable Failure rejection(ClientRequest.View request) {
        if (request.operation().type().isWrite()
                && (request.level() == null || !request.level().isSerial())) {
            return new Failure.BadRequest("changing a collection needs level SERIAL or LOCAL_SERIAL");
        }
        return ViewFunction.rejection(request, settings);
    }

    private void update(ClientRequest.View request, long sinceNanos, Requester requester, Consumer<Result> reply) {
        AtomicExecutor pages = store.newOperation(loop, requester.waits());
        pages.setPublisher(requester.publisher(request.key()));
        pages.update(
                request.key(),
                Objects.requireNonNull(request.level()),
                sinceNanos,
                request.deadlineNanos(),
                request.origin(),
                function(request, pages),
                outcome -> reply.accept(
                        request.operation().type().isTake()
                                ? afterTake(request, resultOf(outcome))
                                : resultOf(outcome)));
    }

    /**
     * Completes a request that takes elements: removes the key's oldest {@link #announced} poll, and adds the number of
     * remaining waiters to the result. If there are any, the client's next blocking call queues behind them.
     */
    private Result afterTake(ClientRequest.View request, Result result) {
        if (announced.containsKey(request.key())) {
            announced.get(request.key()).getFirst().endAnnouncement();
        }
        return result instanceof Elements taken
                ? new Elements(waiters.count(queueOf(request), request.key()), taken.elements(), taken.effect())
                : result;
    }

    /**
     * Returns the name of the wait queue for a poll, or for a request that takes elements. Each visibility timeout has
     * its own wait queue, because the timeout determines which messages are available.
     */
    private static String queueOf(ClientRequest.View request) {
        ViewOperation operation = request.operation();
        return operation.type().structure() == ViewOperation.Structure.LIST
                ? "list"
                : "queue " + operation.parameters().get(1);
    }

    private void moveDeadLetters(
            ClientRequest.View request, long sinceNanos, WaitRecorder waits, Consumer<Result> reply) {
        Key source = request.key();
        List<ViewElement> elements = request.operation().elements();
        if (elements.isEmpty()
                || elements.getFirst().name().length > settings.limits().maxKeyBytes()
                || Arrays.equals(elements.getFirst().name(), source.bytes())) {
            reply.accept(new ClientReply.Failed(
                    new Failure.BadRequest("a dead-letter queue needs a key of its own, within limits.max-key-bytes")));
            return;
        }
        Key target = new Key(source.cache(), elements.getFirst().name());
        AtomicExecutor pages = store.newOperation(loop, waits);
        pages.transact(
                List.of(source, target),
                Objects.requireNonNull(request.level()),
                sinceNanos,
                request.deadlineNanos(),
                new DeadLetterMove(source, target, new Arguments(request.operation()), pages, clock.wallMillis()),
                outcome -> reply.accept(resultOf(outcome)));
    }

    /**
     * Schedules waking the first poll of a key at a time. Does nothing if all current polls end before that time, or if
     * an earlier wake-up is scheduled.
     */
    private void wakeAt(Key key, long wallMillis) {
        long waitMillis = wallMillis - clock.wallMillis();
        if (waitMillis <= ViewOperation.MAX_WAIT_MILLIS
                && wallMillis < wakeUpMillis.getOrDefault(key, Long.MAX_VALUE)) {
            wakeUpMillis.put(key, wallMillis);
            loop.timers().after(Duration.ofMillis(waitMillis), () -> {
                if (wakeUpMillis.remove(key, wallMillis)) {
                    waiters.wake(key);
                }
            });
        }
    }

    private void read(ClientRequest.View request, long sinceNanos, WaitRecorder waits, Consumer<Result> reply) {
        ClientRequest.Get get = new ClientRequest.Get(
                request.id(), request.epoch(), request.deadlineNanos(), request.key(), request.level());
        reader.get(get, sinceNanos, waits, response -> {
            Result root = ((ClientReply.One) response).result();
            if (root instanceof ClientReply.Value value) {
                AtomicExecutor pages = store.newOperation(loop, waits);
                ViewFunction function = function(request, pages);
                pages.read(
                        request.key(),
                        value.cell(),
                        request.deadlineNanos(),
                        cell -> function.apply(cell, clock.wallMillis()).result(),
                        outcome -> reply.accept(resultOf(outcome)));
            } else {
                reply.accept(root);
            }
        });
    }

    private ViewFunction function(ClientRequest.View request, AtomicExecutor pages) {
        return ViewFunction.of(request, settings, pages.pages(request.key()), clock.wallMillis());
    }

    static Result resultOf(CasOutcome<Result> outcome) {
        return switch (outcome) {
            case CasOutcome.Done<Result> done -> done.result();
            case CasOutcome.Failed<Result> failed -> new ClientReply.Failed(failed.failure());
        };
    }

    /**
     * The long poll of a client that waits for a message or a list element. The client must then request the message
     * itself, so a dead client never receives one. Each message ends one poll.
     */
    private final class MessagePoll {
        private final ClientRequest.View request;
        private final WaitRecorder waits;
        private final Consumer<Result> reply;

        private final long waitedMillis;
        private final Waiter waiter;

        private boolean isQueued;
        private boolean hasReplied;

        /** When the first read completed and the intended wait began, on the monotonic clock. */
        private long blockedSinceNanos;

        MessagePoll(ClientRequest.View request, WaitRecorder waits, Consumer<Result> reply) {
            this.request = request;
            this.waits = waits;
            this.reply = reply;
            this.waitedMillis = Math.clamp(request.operation().parameters().getLast(), 0, Integer.MAX_VALUE);
            Ticket ticket = waiters.newTicket(queueOf(request), 1, waitedMillis);
            this.waiter = new Waiter(ticket, null, List.of(request.key()), () -> loop.execute(this::readAgain));
        }

        void start(long sinceNanos) {
            blockedSinceNanos = sinceNanos;
            setQueued(waitedMillis > 0);
            int waitMillis = Math.clamp(request.operation().parameters().getFirst(), 0, ViewOperation.MAX_WAIT_MILLIS);
            read(request, sinceNanos, waits, result -> {
                blockedSinceNanos = clock.monotonicNanos();
                onRead(result);
                loop.timers().after(Duration.ofMillis(waitMillis), () -> complete(Elements.of(0)));
            });
        }

        private void readAgain() {
            if (!hasReplied) {
                read(request, clock.monotonicNanos(), WaitRecorder.NONE, this::onRead);
            }
        }

        private void onRead(Result result) {
            if (hasReplied || !(result instanceof Elements available)) {
                complete(result);
            } else if (waiters.mayTake(waiter, request.key(), available.number(), 1)
                    && available.number() > announced.get(request.key()).size()) {
                announced.put(request.key(), this);
                loop.timers().after(ANNOUNCEMENT_TIMEOUT, this::endAnnouncement);
                // The client keeps its place in the wait queue until it takes the message, unless there is a message
                // for the next waiter too.
                if (available.number() > 1 && waiters.count(queueOf(request), request.key()) > 1) {
                    setQueued(false);
                }
                respond(Elements.of(1));
            } else if (isQueued) {
                available.elements().forEach(next -> wakeAt(request.key(), next.number()));
            } else {
                setQueued(true);
                readAgain();
            }
        }

        private void setQueued(boolean shouldQueue) {
            if (shouldQueue) {
                waiters.add(waiter);
            } else if (isQueued) {
                waiters.remove(waiter);
            }
            isQueued = shouldQueue;
        }

        void endAnnouncement() {
            if (announced.remove(request.key(), this)) {
                setQueued(false);
                waiters.wake(request.key());
            }
        }

        private void complete(Result result) {
            if (!hasReplied) {
                setQueued(false);
                respond(result);
            }
        }

        private void respond(Result result) {
            hasReplied = true;
            waits.addWait(WaitCause.BLOCKED, blockedSinceNanos, clock.monotonicNanos());
            reply.accept(result);
        }
    }
}
