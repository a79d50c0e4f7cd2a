package io.murmur.redis.command.stream;

import static io.murmur.redis.command.CommandSupport.pair;
import static io.murmur.redis.command.stream.StreamReplies.id;
import static io.murmur.redis.resp.Reply.array;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements the subcommands of XINFO. */
final class InfoCommands {

    private static final int DEFAULT_COUNT = 10;

    private final StreamAccessor streams;

    InfoCommands(StreamAccessor streams) {
        this.streams = streams;
    }

    private void readExisting(CommandCall call, Function<EntryStream, Reply> toReply) {
        streams.read(call, 2, stream -> stream.exists() ? toReply.apply(stream) : Reply.error("ERR no such key"));
    }

    void groups(CommandCall call) {
        readExisting(call, stream -> Reply.arrayOf(stream.groups(), InfoCommands::summary));
    }

    private static Reply summary(ConsumerGroup group) {
        return new Reply.Pairs(List.of(
                pair("name", new Reply.Bulk(group.name())),
                pair("consumers", Reply.number(group.consumerCount())),
                pair("pending", Reply.number(group.pendingCount())),
                pair("last-delivered-id", id(group.lastDelivered())),
                pair("entries-read", countOrNil(group.entriesRead())),
                pair("lag", countOrNil(group.lag()))));
    }

    void consumers(CommandCall call) {
        long now = streams.nowMillis(call);
        readExisting(call, stream -> {
            ConsumerGroup group = StreamAccessor.groupOfSubcommand(stream, call.request());
            return Reply.arrayOf(group.consumers(), consumer -> summary(group, consumer, now));
        });
    }

    private static Reply summary(ConsumerGroup group, GroupConsumer consumer, long now) {
        boolean wasActive = consumer.activeMillis() != GroupConsumer.NEVER_ACTIVE;
        return new Reply.Pairs(List.of(
                pair("name", new Reply.Bulk(consumer.name())),
                pair("pending", Reply.number(group.pendingCount(consumer.name()))),
                pair("idle", Reply.number(Math.max(0, now - consumer.seenMillis()))),
                pair("inactive", Reply.number(wasActive ? Math.max(0, now - consumer.activeMillis()) : -1))));
    }

    void stream(CommandCall call) {
        readExisting(call, stream -> {
            Reply blocks = Reply.number(Math.ceilDiv(stream.length(), TrimOptions.BLOCK_ENTRIES));
            List<Map.Entry<Reply, Reply>> fields = new ArrayList<>(List.of(
                    pair("length", Reply.number(stream.length())),
                    // Murmur has no radix tree, but clients expect these fields.
                    pair("radix-tree-keys", blocks),
                    pair("radix-tree-nodes", blocks),
                    pair("last-generated-id", id(stream.lastId())),
                    pair("max-deleted-entry-id", id(stream.history().maxDeletedId())),
                    pair("entries-added", Reply.number(stream.history().entriesAdded())),
                    pair("recorded-first-entry-id", id(stream.oldestId()))));
            if (call.request().size() == 3) {
                fields.add(pair("groups", Reply.number(stream.groupCount())));
                fields.add(pair("first-entry", entryOrNil(stream.get(stream.oldestId()))));
                fields.add(pair("last-entry", entryOrNil(stream.get(stream.newestId()))));
            } else {
                long limit = parseFull(call.request());
                fields.add(pair("entries", StreamReplies.entries(stream.after(StreamId.MIN, limit))));
                fields.add(pair("groups", Reply.arrayOf(stream.groups(), group -> details(group, limit))));
            }
            return new Reply.Pairs(fields);
        });
    }

    /** Parses {@code FULL [COUNT count]}, and returns the maximum length of each list of entries. */
    private static long parseFull(CommandRequest request) {
        boolean hasCount = request.size() == 6 && request.is(4, "COUNT");
        if (!request.is(3, "FULL") || (request.size() != 4 && !hasCount)) {
            throw CommandException.subcommandSyntax(request);
        }
        long count = hasCount ? request.integer(5) : DEFAULT_COUNT;
        return count == 0 ? Long.MAX_VALUE : count < 0 ? DEFAULT_COUNT : count;
    }

    private static Reply details(ConsumerGroup group, long limit) {
        Reply pending = Reply.arrayOf(
                group.pending(StreamId.MIN, StreamId.MAX, limit, null),
                entry -> array(
                        id(entry.id()),
                        StreamReplies.consumer(entry),
                        Reply.number(StreamReplies.deliveredMillis(entry)),
                        Reply.number(entry.deliveryCount())));
        List<Map.Entry<Reply, Reply>> fields = new ArrayList<>(List.of(
                pair("name", new Reply.Bulk(group.name())),
                pair("last-delivered-id", id(group.lastDelivered())),
                pair("entries-read", countOrNil(group.entriesRead())),
                pair("lag", countOrNil(group.lag())),
                pair("pel-count", Reply.number(group.pendingCount()))));
        // Omitted if possible, because clients that predate XNACK may reject an unknown field.
        if (group.releasedCount() > 0) {
            fields.add(pair("nacked-count", Reply.number(group.releasedCount())));
        }
        fields.add(pair("pending", pending));
        fields.add(pair("consumers", Reply.arrayOf(group.consumers(), consumer -> details(group, consumer, limit))));
        return new Reply.Pairs(fields);
    }

    private static Reply details(ConsumerGroup group, GroupConsumer consumer, long limit) {
        Reply pending = Reply.arrayOf(
                group.pending(StreamId.MIN, StreamId.MAX, limit, consumer.name()),
                entry -> array(
                        id(entry.id()), Reply.number(entry.deliveredMillis()), Reply.number(entry.deliveryCount())));
        return new Reply.Pairs(List.of(
                pair("name", new Reply.Bulk(consumer.name())),
                pair("seen-time", Reply.number(consumer.seenMillis())),
                pair("active-time", Reply.number(consumer.activeMillis())),
                pair("pel-count", Reply.number(group.pendingCount(consumer.name()))),
                pair("pending", pending)));
    }

    private static Reply countOrNil(long count) {
        return count == ConsumerGroup.UNKNOWN ? Reply.NIL : Reply.number(count);
    }

    private static Reply entryOrNil(@Nullable StreamEntry entry) {
        return entry == null ? Reply.NIL : StreamReplies.entry(entry);
    }
}
