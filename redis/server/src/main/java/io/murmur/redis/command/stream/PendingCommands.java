package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;
import static io.murmur.redis.resp.Reply.array;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongUnaryOperator;

/** Implements XACK, XNACK and XPENDING. */
final class PendingCommands {

    private final StreamAccessor streams;

    PendingCommands(StreamAccessor streams) {
        this.streams = streams;
    }

    void acknowledge(CommandCall call) {
        CommandRequest request = call.request();
        streams.update(call, 1, stream -> {
            ConsumerGroup group = stream.group(request.argument(2));
            if (group == null) {
                return Reply.ZERO;
            }
            List<StreamId> ids = StreamArguments.ids(request, 3, request.size());
            group.prefetch(ids, null);
            return Reply.number(ids.stream().filter(group::acknowledge).count());
        });
    }

    void release(CommandCall call) {
        Release release = Release.of(call.request());
        streams.update(call, 1, stream -> {
            ConsumerGroup group = StreamAccessor.group(stream, call.request());
            group.prefetchForRelease(release.ids());
            if (release.isForced()) {
                stream.prefetch(release.ids(), false);
            }
            long count = 0;
            for (StreamId id : release.ids()) {
                PendingEntry entry = group.pending(id);
                if (entry != null || (release.isForced() && stream.contains(id))) {
                    group.release(id, release.deliveryCount().applyAsLong(entry == null ? 0 : entry.deliveryCount()));
                    count++;
                }
            }
            return Reply.number(count);
        });
    }

    /**
     * The arguments of XNACK.
     *
     * @param deliveryCount maps an entry's delivery count to the new one
     * @param isForced whether entries that are not pending are also released
     */
    private record Release(List<StreamId> ids, LongUnaryOperator deliveryCount, boolean isForced) {

        static Release of(CommandRequest request) {
            LongUnaryOperator deliveryCount = mode(request);
            boolean isForced = false;
            int firstIdIndex = 0;
            int count = 0;
            for (int index = 4; index < request.size(); index++) {
                boolean hasValue = index + 1 < request.size();
                if (hasValue && request.is(index, "IDS")) {
                    long number = request.integerAtLeast(index + 1, 1, "ERR numids must be a positive integer");
                    firstIdIndex = index + 2;
                    check(number <= request.size() - firstIdIndex, "ERR number of IDs doesn't match numids");
                    count = (int) number;
                    index += count + 1;
                } else if (hasValue && request.is(index, "RETRYCOUNT")) {
                    long retries = request.integer(++index);
                    check(retries >= 0, "ERR Invalid RETRYCOUNT value, must be >= 0");
                    deliveryCount = previous -> retries;
                } else if (request.is(index, "FORCE")) {
                    isForced = true;
                } else {
                    throw new CommandException("ERR Unrecognized XNACK option '" + request.truncated(index) + "'");
                }
            }
            check(count > 0, "ERR syntax error, expected IDS keyword");
            return new Release(
                    StreamArguments.ids(request, firstIdIndex, firstIdIndex + count), deliveryCount, isForced);
        }

        private static LongUnaryOperator mode(CommandRequest request) {
            if (request.is(3, "SILENT")) {
                return previous -> Math.max(0, previous - 1);
            }
            if (request.is(3, "FAIL")) {
                return previous -> previous;
            }
            check(request.is(3, "FATAL"), "ERR mode must be SILENT, FAIL, or FATAL");
            return previous -> Long.MAX_VALUE;
        }
    }

    void report(CommandCall call) {
        if (call.request().size() == 3) {
            streams.read(call, 1, stream -> summary(StreamAccessor.group(stream, call.request())));
        } else {
            list(call);
        }
    }

    private static Reply summary(ConsumerGroup group) {
        long total = group.pendingCount();
        if (total == 0) {
            return array(Reply.ZERO, Reply.NIL, Reply.NIL, Reply.NIL_ARRAY);
        }
        List<Reply> owners = new ArrayList<>();
        for (GroupConsumer consumer : group.consumers()) {
            long count = group.pendingCount(consumer.name());
            if (count > 0) {
                owners.add(array(new Reply.Bulk(consumer.name()), Reply.bulk(Long.toString(count))));
            }
        }
        return array(
                Reply.number(total),
                StreamReplies.id(group.pendingIdAt(0)),
                StreamReplies.id(group.pendingIdAt(total - 1)),
                new Reply.Array(owners));
    }

    private void list(CommandCall call) {
        CommandRequest request = call.request();
        boolean hasIdle = request.is(3, "IDLE");
        int start = hasIdle ? 5 : 3;
        checkSyntax(request.size() >= start + 3 && request.size() <= 9);
        long minIdleMillis = hasIdle ? request.integer(4) : 0;
        long limit = request.integer(start + 2);
        StreamId first = StreamArguments.rangeStart(request, start);
        StreamId last = StreamArguments.rangeEnd(request, start + 1);
        byte[] consumer = request.size() > start + 3 ? request.argument(start + 3) : null;
        long now = streams.nowMillis(call);
        streams.read(call, 1, stream -> {
            Iterator<PendingEntry> pending =
                    StreamAccessor.group(stream, request).pending(first, last, consumer);
            List<Reply> rows = new ArrayList<>();
            while (rows.size() < limit && pending.hasNext()) {
                PendingEntry entry = pending.next();
                if (entry.isIdle(minIdleMillis, now)) {
                    rows.add(array(
                            StreamReplies.id(entry.id()),
                            StreamReplies.consumer(entry),
                            Reply.number(entry.isReleased() ? -1 : entry.idleMillis(now)),
                            Reply.number(entry.deliveryCount())));
                }
            }
            return new Reply.Array(rows);
        });
    }
}
