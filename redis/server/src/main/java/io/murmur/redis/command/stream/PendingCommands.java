package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;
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

/** Implements XACK and XPENDING. */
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
        check(request.size() >= start + 3 && request.size() <= 9, CommandException.SYNTAX);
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
                if (entry.idleMillis(now) >= minIdleMillis) {
                    rows.add(array(
                            StreamReplies.id(entry.id()),
                            new Reply.Bulk(entry.consumer()),
                            Reply.number(entry.idleMillis(now)),
                            Reply.number(entry.deliveryCount())));
                }
            }
            return new Reply.Array(rows);
        });
    }
}
