package io.murmur.client.internal.view;

import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/** Sends, receives and acknowledges the messages of one queue view, and combines concurrent calls. Thread-safe. */
final class QueueRequests {

    /** A call waits for the previous request for at most this fraction of its timeout. */
    private static final int MAX_WAIT_DIVISOR = 20;

    private final ViewRequests requests;
    private final long visibilityMillis;
    private final CallCombiner<List<ViewElement>, List<ViewElement>> sends;
    private final CallCombiner<List<ViewElement>, Integer> delayedSends;
    private final CallCombiner<Integer, Optional<List<ViewElement>>> receives;
    private final CallCombiner<List<ViewElement>, Integer> acknowledgements;

    QueueRequests(ViewRequests requests, long visibilityMillis) {
        this.requests = requests;
        this.visibilityMillis = visibilityMillis;
        CallCombiner.LastRequest last =
                new CallCombiner.LastRequest(Duration.ofNanos(requests.timeout().toNanos() / MAX_WAIT_DIVISOR));
        this.sends = new CallCombiner<>(last, this::sendTogether);
        this.delayedSends = new CallCombiner<>(last, this::sendDelayedTogether);
        this.receives = new CallCombiner<>(last, this::receiveTogether);
        this.acknowledgements = new CallCombiner<>(last, this::acknowledgeTogether);
    }

    /** Sends messages, and returns their ids. */
    List<ViewElement> send(List<ViewElement> messages) {
        return requests.canCombine()
                ? combine(Opcode.QUEUE_SEND, sends, messages)
                : requests.execute(Opcode.QUEUE_SEND, messages).elements();
    }

    /** Sends messages whose numbers are their delays. */
    void sendDelayed(List<ViewElement> messages) {
        if (requests.canCombine()) {
            combine(Opcode.QUEUE_SEND_DELAYED, delayedSends, messages);
        } else {
            requests.execute(Opcode.QUEUE_SEND_DELAYED, messages);
        }
    }

    /** Receives up to {@code count} messages, without waiting for any. */
    List<ViewElement> receive(int count) {
        int limit = Math.min(count, ViewOperation.MAX_ELEMENTS);
        if (!requests.canCombine()) {
            return requests.execute(Opcode.QUEUE_RECEIVE, List.of(), limit, visibilityMillis)
                    .elements();
        }
        return requests.observe(Opcode.QUEUE_RECEIVE, () -> {
            Optional<List<ViewElement>> share;
            do {
                share = receives.call(limit, limit, 0);
            } while (share.isEmpty());
            return share.get();
        });
    }

    /** Acknowledges deliveries, and returns the number of those that were not stale. */
    long acknowledge(List<ViewElement> receipts) {
        return requests.canCombine()
                ? combine(Opcode.QUEUE_ACKNOWLEDGE, acknowledgements, receipts)
                : requests.number(Opcode.QUEUE_ACKNOWLEDGE, receipts);
    }

    private <R> R combine(Opcode type, CallCombiner<List<ViewElement>, R> combiner, List<ViewElement> elements) {
        return requests.observe(type, () -> combiner.call(elements, elements.size(), ViewElement.totalBytes(elements)));
    }

    private Elements executeTogether(Opcode type, List<List<ViewElement>> calls) {
        return requests.executeUnobserved(
                type, calls.stream().flatMap(List::stream).toList());
    }

    private List<List<ViewElement>> sendTogether(List<List<ViewElement>> calls) {
        return split(executeTogether(Opcode.QUEUE_SEND, calls).elements(), sizesOf(calls));
    }

    private List<Integer> sendDelayedTogether(List<List<ViewElement>> calls) {
        executeTogether(Opcode.QUEUE_SEND_DELAYED, calls);
        return sizesOf(calls);
    }

    /** Returns no share for a call that must be repeated, because the batch may have ended only due to its size. */
    private List<Optional<List<ViewElement>>> receiveTogether(List<Integer> counts) {
        int total = counts.stream().mapToInt(Integer::intValue).sum();
        List<ViewElement> messages = requests.executeUnobserved(
                        Opcode.QUEUE_RECEIVE, List.of(), total, visibilityMillis)
                .elements();
        return split(messages, counts).stream()
                .map(share -> Optional.of(share).filter(any -> !share.isEmpty() || messages.isEmpty()))
                .toList();
    }

    private List<Integer> acknowledgeTogether(List<List<ViewElement>> calls) {
        BitSet stale = new BitSet();
        executeTogether(Opcode.QUEUE_ACKNOWLEDGE, calls).elements().forEach(index -> stale.set((int) index.number()));
        List<Integer> counts = new ArrayList<>();
        int from = 0;
        for (List<ViewElement> receipts : calls) {
            counts.add(receipts.size() - stale.get(from, from + receipts.size()).cardinality());
            from += receipts.size();
        }
        return counts;
    }

    private static List<Integer> sizesOf(List<List<ViewElement>> calls) {
        return calls.stream().map(List::size).toList();
    }

    /** Splits a list into parts of the given sizes. The last parts are shorter if the list ends early. */
    private static List<List<ViewElement>> split(List<ViewElement> all, List<Integer> sizes) {
        List<List<ViewElement>> parts = new ArrayList<>();
        int from = 0;
        for (int size : sizes) {
            int to = Math.min(all.size(), from + size);
            parts.add(all.subList(from, to));
            from = to;
        }
        return parts;
    }
}
