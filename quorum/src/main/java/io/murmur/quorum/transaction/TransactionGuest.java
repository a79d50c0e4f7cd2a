package io.murmur.quorum.transaction;

import io.murmur.cluster.Timers;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Changes;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.cluster.message.TransactionMessage.Offer;
import io.murmur.cluster.message.TransactionMessage.Outcome;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to commit this node's requests in the transaction of a {@link TransactionHost}. The requests run on this
 * node, and only values are sent.
 *
 * <p>After sending its changes, the guest runs the requests again only if it has proof that the changes will never take
 * effect. If the host does not report the outcome, the guest fences the transaction and reads its
 * {@linkplain TransactionDecision#receipts receipt}, which needs only a majority of the replicas.
 */
final class TransactionGuest {

    /** Time to wait for a silent host. It is shorter than the time for which a failed coordinator's locks block a key. */
    static final long TIMEOUT_NANOS = Duration.ofMillis(250).toNanos();

    /** Maximum size of the cells in one message. Larger values take too long to send while the keys are locked. */
    private static final long MAX_BYTES = 256 << 10;

    /** Maximum number of keys for a transaction within a slot, whose host may lock them one by one. */
    private static final int MAX_KEYS_IN_SLOT = 16;

    private static final Duration LIVENESS_POLL_INTERVAL = Duration.ofMillis(25);

    /** Makes the outcome of a host's transaction final. */
    @FunctionalInterface
    interface Fence {
        /** Aborts the transaction if it is undecided, and reports the host's receipts, or none after a failure. */
        void run(Offer offer, Consumer<Map<NodeId, Version>> callback);
    }

    private final CallContext context;
    private final HostSelector hosts;
    private final NodeId host;
    private final Collection<TransactionCall<?>> queue;
    private final Fence fence;
    private final Consumer<Verdict> onDone;
    private final long id;

    private List<TransactionCall<?>> applied = List.of();
    private @Nullable Offer accepted;
    private long silentNanos;
    private int passes;

    /** Whether the requests ran for half the host's timeout or more, and may miss the next offer. */
    private boolean isTooSlow;

    private Timers.@Nullable Timer timer;

    /**
     * Creates an attempt, which {@link #join} starts.
     *
     * @param queue the request queue, whose first requests at the time of the offer take part; the guest removes none
     */
    TransactionGuest(
            CallContext context,
            HostSelector hosts,
            NodeId host,
            Collection<TransactionCall<?>> queue,
            Fence fence,
            Consumer<Verdict> onDone) {
        this.context = context;
        this.hosts = hosts;
        this.host = host;
        this.queue = queue;
        this.fence = fence;
        this.onDone = onDone;
        this.id = context.calls().nextId();
    }

    /** Returns the keys of as many of the first requests as fit in a message, possibly none. */
    static List<Key> keysToJoin(Collection<TransactionCall<?>> queue, boolean isCrossSlot) {
        int maxKeys = isCrossSlot ? Lane.MAX_OWN_KEYS : MAX_KEYS_IN_SLOT;
        int calls = 0;
        Set<Key> keys = new TreeSet<>();
        for (TransactionCall<?> call : queue) {
            long added = call.keys().stream().filter(key -> !keys.contains(key)).count();
            if (keys.size() + added > maxKeys || ++calls > TransactionBatch.MAX_CALLS) {
                break;
            }
            keys.addAll(call.keys());
        }
        return List.copyOf(keys);
    }

    static boolean fitsInMessage(Map<Key, Cell> cells) {
        return cells.size() <= TransactionMessage.MAX_KEYS
                && cells.entrySet().stream()
                                .mapToLong(entry -> entry.getKey().bytes().length
                                        + (long) entry.getValue().weightBytes())
                                .sum()
                        <= MAX_BYTES;
    }

    void join(List<Key> keys, Consistency level, boolean isCrossSlot, long deadlineNanos) {
        context.requestStarted();
        context.calls().register(id, this::onReply);
        timer = context.timers().after(LIVENESS_POLL_INTERVAL, this::checkHost);
        send(new Join(id, epoch(), deadlineNanos, keys, level.equals(Consistency.LOCAL_SERIAL), isCrossSlot));
    }

    private void onReply(NodeId from, Message.Reply reply) {
        if (!from.equals(host)) {
            return;
        }
        silentNanos = 0;
        // A duplicated join request can cause an offer and an outcome of a second transaction.
        if (reply instanceof Offer offer && (accepted == null || replaces(offer, accepted))) {
            apply(offer);
        } else if (reply instanceof Outcome outcome
                && outcome.verdict() != Verdict.PENDING
                && (accepted == null || accepted.transactionId().equals(outcome.transactionId()))) {
            end(outcome.verdict(), outcome.holders());
        }
    }

    /** Returns whether an offer proves that the host has discarded the changes for an earlier one. */
    private static boolean replaces(Offer offer, Offer earlier) {
        return offer.transactionId().equals(earlier.transactionId())
                && offer.cells().size() > earlier.cells().size();
    }

    private void apply(Offer offer) {
        applied.forEach(call -> call.setInDoubt(false));
        accepted = offer;
        TransactionBatch batch = new TransactionBatch(context, offer.cells());
        long startNanos = context.now();
        applied = batch.apply(batch.coveredPrefix(passes == 0 ? queue : applied, TransactionBatch.maxCalls(passes++)));
        isTooSlow = context.now() - startNanos >= TransactionHost.OFFER_TIMEOUT.toNanos() / 2;
        Map<Key, Cell> changed = batch.cellsOf(batch.newValues().keySet());
        if (fitsInMessage(changed) && batch.guessed().size() <= TransactionMessage.MAX_KEYS) {
            send(new Changes(offer.changesId(), epoch(), changed, batch.guessed()));
        } else {
            send(new Changes(offer.changesId(), epoch(), Map.of(), List.of()));
            end(Verdict.DECLINED, 0);
        }
    }

    private void checkHost() {
        // Count polls instead of elapsed time: after a stall of this node, the host's replies may still be unread.
        silentNanos += LIVENESS_POLL_INTERVAL.toNanos();
        if (silentNanos < TIMEOUT_NANOS && context.plans().isAlive(host)) {
            timer = context.timers().after(LIVENESS_POLL_INTERVAL, this::checkHost);
            return;
        }
        context.calls().close(id);
        hosts.recordSilence(host);
        if (accepted == null) {
            end(Verdict.ABORTED, 0);
            return;
        }
        Version joined = accepted.transactionId();
        fence.run(accepted, receipts -> {
            Version receipt = receipts.get(context.environment().self());
            if (receipt == null || receipt.isAfter(joined)) {
                // No majority is available, or the receipt was removed, as by clearing the cache.
                applied.forEach(call -> call.fail(TransactionCall.TIMED_OUT));
            }
            end(joined.equals(receipt) ? Verdict.COMMITTED : Verdict.ABORTED, 0);
        });
    }

    private void end(Verdict verdict, int holders) {
        context.calls().close(id);
        Objects.requireNonNull(timer).cancel();
        context.requestEnded();
        for (TransactionCall<?> call : applied) {
            switch (verdict) {
                case COMMITTED, COMMITTED_UNCONTENDED ->
                    call.complete(Objects.requireNonNull(accepted).transactionId(), holders);
                case ABORTED, DECLINED -> call.setInDoubt(false);
                case PENDING -> throw new IllegalArgumentException("the verdict is not final");
            }
        }
        onDone.accept(verdict == Verdict.ABORTED && isTooSlow ? Verdict.DECLINED : verdict);
    }

    private void send(Message message) {
        context.environment().network().send(host, message);
    }

    private long epoch() {
        return context.environment().ring().current().epoch();
    }
}
