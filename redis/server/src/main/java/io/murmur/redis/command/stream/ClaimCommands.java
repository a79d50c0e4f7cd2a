package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;
import static io.murmur.redis.resp.Reply.array;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Implements XCLAIM and XAUTOCLAIM, which transfer pending entries to another consumer. Both drop the pending entries
 * that they find deleted from the stream.
 */
final class ClaimCommands {

    private static final int DEFAULT_COUNT = 100;
    private static final long MAX_COUNT = Long.MAX_VALUE / StreamId.BYTES;

    /** XAUTOCLAIM examines at most this many pending entries per requested entry. */
    private static final int SCAN_FACTOR = 10;

    private final StreamAccessor streams;

    ClaimCommands(StreamAccessor streams) {
        this.streams = streams;
    }

    void claim(CommandCall call) {
        Claim claim = new Claim(call.request(), streams.nowMillis(call));
        List<StreamId> ids = claim.parseClaimArguments();
        streams.update(call, 1, stream -> claim.claimListed(stream, ids));
    }

    void autoClaim(CommandCall call) {
        Claim claim = new Claim(call.request(), streams.nowMillis(call));
        StreamId start = StreamArguments.rangeStart(call.request(), 5);
        claim.parseAutoClaimOptions();
        streams.update(call, 1, stream -> claim.claimFrom(stream, start));
    }

    /** The arguments of one command, which do not change after parsing. */
    private static final class Claim {
        private final CommandRequest request;
        private final long nowMillis;
        private final byte[] consumer;
        private final long minIdleMillis;
        private long deliveredMillis;
        private long deliveryCount = -1;
        private long count = DEFAULT_COUNT;
        private StreamId lastDelivered = StreamId.MIN;
        private boolean isForced;
        private boolean isIdOnly;

        Claim(CommandRequest request, long nowMillis) {
            this.request = request;
            this.nowMillis = nowMillis;
            this.deliveredMillis = nowMillis;
            this.consumer = StreamArguments.name(request, 3);
            this.minIdleMillis = integer(4, "min-idle-time");
        }

        private long integer(int index, String name) {
            return CommandRequest.integer(
                    request.argument(index),
                    "ERR Invalid " + name + " argument for " + request.name().toUpperCase(Locale.ROOT));
        }

        /** Parses the options of XCLAIM, and returns the IDs that precede them. */
        List<StreamId> parseClaimArguments() {
            int index = 5;
            while (index < request.size() && StreamArguments.isId(request, index)) {
                index++;
            }
            List<StreamId> ids = StreamArguments.ids(request, 5, index);
            for (; index < request.size(); index++) {
                boolean hasValue = index + 1 < request.size();
                if (request.is(index, "FORCE")) {
                    isForced = true;
                } else if (request.is(index, "JUSTID")) {
                    isIdOnly = true;
                } else if (hasValue && request.is(index, "IDLE")) {
                    deliveredMillis = nowMillis - integer(++index, "IDLE option");
                } else if (hasValue && request.is(index, "TIME")) {
                    deliveredMillis = integer(++index, "TIME option");
                } else if (hasValue && request.is(index, "RETRYCOUNT")) {
                    deliveryCount = integer(++index, "RETRYCOUNT option");
                } else if (hasValue && request.is(index, "LASTID")) {
                    lastDelivered = StreamArguments.id(request, ++index);
                } else {
                    throw new CommandException("ERR Unrecognized XCLAIM option '" + request.truncated(index) + "'");
                }
            }
            if (deliveredMillis < 0 || deliveredMillis > nowMillis) {
                deliveredMillis = nowMillis;
            }
            return ids;
        }

        void parseAutoClaimOptions() {
            for (int index = 6; index < request.size(); index++) {
                if (request.is(index, "JUSTID")) {
                    isIdOnly = true;
                } else {
                    checkSyntax(request.is(index, "COUNT") && index + 1 < request.size());
                    String error = "ERR COUNT must be > 0";
                    count = CommandRequest.integer(request.argument(++index), error);
                    check(count > 0 && count <= MAX_COUNT, error);
                }
            }
        }

        Reply claimListed(EntryStream stream, List<StreamId> ids) {
            ConsumerGroup group = StreamAccessor.group(stream, request);
            group.advanceTo(lastDelivered);
            return transfer(stream, group, ids);
        }

        Reply claimFrom(EntryStream stream, StreamId start) {
            ConsumerGroup group = StreamAccessor.group(stream, request);
            long maxExamined = count * SCAN_FACTOR;
            List<PendingEntry> pending = group.pending(start, StreamId.MAX, maxExamined + 1, null);
            List<StreamId> ids = pending.stream().map(PendingEntry::id).toList();
            List<StreamId> selected = new ArrayList<>();
            int index = 0;
            for (; index < Math.min(ids.size(), maxExamined) && selected.size() < count; index++) {
                if (index % count == 0) {
                    stream.prefetch(ids.subList(index, (int) Math.min(ids.size(), index + count)), false);
                }
                if (isIdle(pending.get(index)) || !stream.contains(ids.get(index))) {
                    selected.add(ids.get(index));
                }
            }
            StreamId cursor = index < ids.size() ? ids.get(index) : StreamId.MIN;
            List<StreamId> deleted =
                    selected.stream().filter(id -> !stream.contains(id)).toList();
            return array(
                    StreamReplies.id(cursor),
                    transfer(stream, group, selected),
                    Reply.arrayOf(deleted, StreamReplies::id));
        }

        private boolean isIdle(PendingEntry entry) {
            return entry.isIdle(minIdleMillis, nowMillis);
        }

        /** Claims the eligible entries among {@code ids}, and returns them. */
        private Reply transfer(EntryStream stream, ConsumerGroup group, List<StreamId> ids) {
            stream.prefetch(ids, !isIdOnly);
            group.prefetch(ids, consumer);
            List<StreamId> claimed = new ArrayList<>();
            for (StreamId id : ids) {
                PendingEntry previous = group.pending(id);
                if (!stream.contains(id)) {
                    group.acknowledge(id);
                } else if (previous == null ? isForced : isIdle(previous)) {
                    PendingEntry known = previous == null ? new PendingEntry(id, consumer, nowMillis, 1) : previous;
                    long deliveries = isIdOnly ? known.deliveryCount() : known.nextDeliveryCount();
                    group.assign(new PendingEntry(
                            id, consumer, deliveredMillis, deliveryCount < 0 ? deliveries : deliveryCount));
                    claimed.add(id);
                }
            }
            if (claimed.isEmpty()) {
                group.markSeen(consumer, nowMillis);
            } else {
                group.markActive(consumer, nowMillis);
            }
            // A request that repeats the ID of a large entry must not multiply its memory.
            Map<StreamId, Reply> replies = new HashMap<>();
            return Reply.arrayOf(claimed, id -> replies.computeIfAbsent(id, absent -> describe(stream, id)));
        }

        private Reply describe(EntryStream stream, StreamId id) {
            return isIdOnly ? StreamReplies.id(id) : StreamReplies.entry(Objects.requireNonNull(stream.get(id)));
        }
    }
}
