package io.murmur.quorum.transaction;

import io.murmur.cluster.Timers;
import io.murmur.cluster.message.TransactionMessage.Changes;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.cluster.message.TransactionMessage.Offer;
import io.murmur.cluster.message.TransactionMessage.Outcome;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.quorum.call.CallContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Includes the requests of other coordinators ({@link TransactionGuest}) in this node's transactions in one slot or lane.
 *
 * <p>A guest gets an offer only if the stored decision already has a {@linkplain TransactionDecision#receipts receipt}
 * for it, and at most one turn per transaction. An older receipt therefore proves that its changes were not committed,
 * a receipt for the transaction proves that they were, and removing a receipt is always safe.
 */
final class TransactionHost {

    /** Maximum number of guests in one transaction. All their changes together fit in a decision. */
    private static final int MAX_GUESTS = 16;

    /** Time after which the transaction continues without a guest that has not replied, and makes no further offers. */
    static final Duration OFFER_TIMEOUT = Duration.ofMillis(250);

    /** Age at which a receipt is removed. From half this age, a guest must be registered again. */
    private static final long RECEIPT_RETENTION_MILLIS = 60_000;

    /** Interval between the heartbeats with which a guest distinguishes a slow host from a failed one. */
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(50);

    /** Time for which a guest gets heartbeats. The limit frees the guests of a host that can send but not receive. */
    private static final long MAX_HEARTBEAT_NANOS = Duration.ofMillis(750).toNanos();

    /** A join request. Its sender gets heartbeats until it has a verdict or expires. */
    private final class Guest {
        private final NodeId node;
        private final Join join;
        private final long sinceNanos = context.now();
        private long lastHeartbeatNanos = context.now();
        private Timers.Timer timer = context.timers().after(HEARTBEAT_INTERVAL, this::sendHeartbeat);

        Guest(NodeId node, Join join) {
            this.node = node;
            this.join = join;
        }

        NodeId node() {
            return node;
        }

        Join join() {
            return join;
        }

        /** Returns whether the request is too old, or this node has stalled for longer than a guest waits. */
        boolean isExpired() {
            return context.now() - join.deadlineNanos() >= 0
                    || context.now() - sinceNanos >= MAX_HEARTBEAT_NANOS
                    || context.now() - lastHeartbeatNanos >= TransactionGuest.TIMEOUT_NANOS;
        }

        private void sendHeartbeat() {
            if (!isExpired()) {
                reply(this, null, Verdict.PENDING, 0);
                lastHeartbeatNanos = context.now();
                timer = context.timers().after(HEARTBEAT_INTERVAL, this::sendHeartbeat);
            } else if (waiting.remove(this)) {
                reply(this, null, Verdict.ABORTED, 0);
            }
        }

        void stopHeartbeats() {
            timer.cancel();
        }
    }

    private final CallContext context;
    private final Key decisionKey;
    private final List<Guest> waiting = new ArrayList<>();

    /** The receipts of the stored decision. */
    private Map<NodeId, Version> receipts = Map.of();

    TransactionHost(CallContext context, Key decisionKey) {
        this.decisionKey = decisionKey;
        this.context = context;
    }

    void setReceipts(Map<NodeId, Version> stored) {
        receipts = stored;
    }

    /** Queues a guest, replacing its previous request. A node may have one cross-slot request for each of its lanes. */
    void add(NodeId node, Join join) {
        Predicate<Guest> isReplaced = guest -> guest.node().equals(node)
                && (!join.isCrossSlot() || guest.join().id() == join.id());
        waiting.stream().filter(isReplaced).forEach(Guest::stopHeartbeats);
        waiting.removeIf(isReplaced);
        waiting.add(new Guest(node, join));
    }

    /** Removes the expired guests, and returns whether any remain. */
    boolean hasGuests() {
        for (Guest guest : waiting.stream().filter(Guest::isExpired).toList()) {
            waiting.remove(guest);
            reply(guest, null, Verdict.ABORTED, 0);
        }
        return !waiting.isEmpty();
    }

    /** Returns whether a waiting guest needs a receipt before it can get an offer. */
    boolean needsRegistration() {
        return !waiting.stream().allMatch(this::isRegistered);
    }

    private boolean isRegistered(Guest guest) {
        Version receipt = receipts.get(guest.node());
        return receipt != null && ageMillis(receipt) < RECEIPT_RETENTION_MILLIS / 2;
    }

    private long ageMillis(Version receipt) {
        return context.wallMillis() - receipt.wallMillis();
    }

    /** Returns a decision that changes no key, and registers the waiting guests. */
    TransactionDecision registration(Version transactionId) {
        return decision(
                transactionId,
                Map.of(),
                waiting.stream().filter(guest -> !isRegistered(guest)).toList());
    }

    private TransactionDecision decision(
            Version transactionId, Map<Key, Cell.@Nullable Live> newValues, List<Guest> guests) {
        Map<NodeId, Version> next = new LinkedHashMap<>(receipts);
        next.values().removeIf(receipt -> ageMillis(receipt) >= RECEIPT_RETENTION_MILLIS);
        guests.forEach(guest -> next.put(guest.node(), transactionId));
        return TransactionDecision.commit(transactionId, newValues, next);
    }

    /** Adds the keys of the first waiting guest, and of further guests until there are at least {@code limit} keys. */
    void addKeysTo(Set<Key> keys, int limit) {
        for (Guest guest : waiting) {
            keys.addAll(guest.join().keys());
            if (keys.size() >= limit) {
                break;
            }
        }
    }

    /** Returns the keys of each waiting guest. */
    Stream<List<Key>> waitingKeys() {
        return waiting.stream().map(guest -> guest.join().keys());
    }

    /** Returns the deadlines of the waiting guests, on the monotonic clock. */
    LongStream deadlines() {
        return waiting.stream().mapToLong(guest -> guest.join().deadlineNanos());
    }

    /** Makes the waiting guests run their own transactions, so that they do not share a failure of this node. */
    void declineAll() {
        dismiss(keys -> true, Verdict.DECLINED);
    }

    /** Removes the waiting guests whose keys match, and sends them a verdict. */
    void dismiss(Predicate<List<Key>> filter, Verdict verdict) {
        for (Guest guest : List.copyOf(waiting)) {
            if (filter.test(guest.join().keys())) {
                waiting.remove(guest);
                reply(guest, null, verdict, 0);
            }
        }
    }

    Round newRound(Version transactionId) {
        return newRound(transactionId, (keys, batch, onDone) -> onDone.run());
    }

    Round newRound(Version transactionId, KeyReader reader) {
        return new Round(transactionId, reader);
    }

    /** Adds keys to a cross-slot transaction. */
    @FunctionalInterface
    interface KeyReader {
        /** Reads the keys that {@code batch} lacks into it. Does not run {@code onDone} if the transaction aborts. */
        void read(List<Key> keys, TransactionBatch batch, Runnable onDone);
    }

    private void reply(Guest guest, @Nullable Version transactionId, Verdict verdict, int holders) {
        guest.stopHeartbeats();
        context.environment()
                .network()
                .send(guest.node(), new Outcome(guest.join().id(), epoch(), transactionId, verdict, holders));
    }

    private long epoch() {
        return context.environment().ring().current().epoch();
    }

    /** The guests of one transaction. */
    final class Round {
        private final Version transactionId;
        private final KeyReader reader;
        private final Set<NodeId> offered = new HashSet<>();
        private final List<Guest> included = new ArrayList<>();

        private Round(Version transactionId, KeyReader reader) {
            this.reader = reader;
            this.transactionId = transactionId;
        }

        Version transactionId() {
            return transactionId;
        }

        boolean isEmpty() {
            return included.isEmpty();
        }

        /** Offers the locked values to one guest after another, and adds their changes to {@code batch}. */
        void collect(TransactionBatch batch, Runnable onDone) {
            offerNext(batch, context.now() + OFFER_TIMEOUT.toNanos(), onDone);
        }

        private void offerNext(TransactionBatch batch, long untilNanos, Runnable onDone) {
            Guest guest = hasGuests() && offered.size() < MAX_GUESTS && context.now() - untilNanos < 0
                    ? nextGuest(batch)
                    : null;
            if (guest == null) {
                onDone.run();
                return;
            }
            waiting.remove(guest);
            offered.add(guest.node());
            exchange(guest, guest.join().keys(), batch, () -> offerNext(batch, untilNanos, onDone));
        }

        /** Offers keys to a guest, and repeats that with more keys until the guest's guesses are right. */
        private void exchange(Guest guest, Collection<Key> keys, TransactionBatch batch, Runnable onDone) {
            Map<Key, Cell> cells = batch.cellsOf(keys);
            if (batch.hasTags() || !TransactionGuest.fitsInMessage(cells)) {
                reply(guest, transactionId, Verdict.DECLINED, 0);
                onDone.run();
                return;
            }
            offer(guest, cells, changes -> {
                Set<Key> used = new LinkedHashSet<>(keys);
                if (changes != null && guest.join().isCrossSlot()) {
                    used.addAll(changes.guessed());
                }
                if (changes == null || !used.containsAll(changes.cells().keySet())) {
                    reply(guest, transactionId, Verdict.ABORTED, 0);
                    onDone.run();
                    return;
                }
                // The guest must be notified if the transaction aborts during the read.
                included.add(guest);
                reader.read(changes.guessed(), batch, () -> {
                    if (batch.areAbsent(changes.guessed())) {
                        batch.merge(changes.cells());
                        onDone.run();
                    } else {
                        included.remove(guest);
                        exchange(guest, used, batch, onDone);
                    }
                });
            });
        }

        private @Nullable Guest nextGuest(TransactionBatch batch) {
            for (Guest guest : waiting) {
                if (isRegistered(guest)
                        && !offered.contains(guest.node())
                        && batch.covers(guest.join().keys())) {
                    return guest;
                }
            }
            return null;
        }

        /** Sends an offer, and reports the reply, or null after the timeout. */
        private void offer(Guest guest, Map<Key, Cell> cells, Consumer<@Nullable Changes> callback) {
            long id = context.calls().nextId();
            Consumer<@Nullable Changes> end = changes -> {
                context.calls().close(id);
                context.requestEnded();
                callback.accept(changes);
            };
            Timers.Timer timeout = context.timers().after(OFFER_TIMEOUT, () -> end.accept(null));
            context.requestStarted();
            context.calls().register(id, (from, reply) -> {
                if (from.equals(guest.node()) && reply instanceof Changes changes) {
                    timeout.cancel();
                    end.accept(changes);
                }
            });
            context.environment()
                    .network()
                    .send(guest.node(), new Offer(guest.join().id(), epoch(), id, transactionId, decisionKey, cells));
        }

        /** Returns the commit record, with a receipt for each included guest. */
        TransactionDecision decision(Map<Key, Cell.@Nullable Live> newValues) {
            return TransactionHost.this.decision(transactionId, newValues, included);
        }

        /** Notifies the guests that their changes were committed together with {@code ownCalls}. */
        void committed(List<TransactionCall<?>> ownCalls, int holders) {
            for (Guest guest : included) {
                boolean isContended = Stream.concat(
                                ownCalls.stream().map(TransactionCall::keys),
                                included.stream()
                                        .filter(other -> !other.equals(guest))
                                        .map(other -> other.join().keys()))
                        .anyMatch(
                                keys -> !Collections.disjoint(keys, guest.join().keys()));
                reply(guest, transactionId, isContended ? Verdict.COMMITTED : Verdict.COMMITTED_UNCONTENDED, holders);
            }
        }

        /** Leaves the guests to find out the outcome, which this node does not know. */
        void abandon() {
            included.forEach(Guest::stopHeartbeats);
        }

        /** Notifies the guests that the transaction will never commit. */
        void aborted(Verdict verdict) {
            included.forEach(guest -> reply(guest, transactionId, verdict, 0));
        }
    }
}
