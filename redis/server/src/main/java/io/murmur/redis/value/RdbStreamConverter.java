package io.murmur.redis.value;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.DelayedEntries;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.GroupConsumer;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.model.Limits;
import io.murmur.model.Units;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Converts between stored streams and the streams of dump files.
 *
 * <p>The format has no place for {@link DelayedEntries}, so each becomes the name of a consumer in the group {@link
 * ConsumerGroup#DELAYED}. Redis keeps that group without delivering them. Its position is the greatest ID, so it does not
 * prevent the deletion of acknowledged entries.
 */
final class RdbStreamConverter {

    static final byte[] DELAYED_GROUP = ConsumerGroup.DELAYED.getBytes(StandardCharsets.US_ASCII);

    private RdbStreamConverter() {}

    /**
     * Appends the dumped entries to a stream that has no groups, and adds the dumped history and groups.
     *
     * @throws CommandException if an entry or a name is too long, or a group occurs twice
     */
    static void restore(RedisValue.Stream dumped, EntryStream stream) {
        dumped.entries().forEach(entry -> add(entry, stream));
        stream.setHistory(dumped.history());
        for (RedisValue.Group source : dumped.groups()) {
            if (ConsumerGroup.isDelayed(source.name())) {
                stream.delayed()
                        .addAll(source.consumers().stream()
                                .map(RdbStreamConverter::delayedEntry)
                                .toList());
                continue;
            }
            checkLength("group name", source.name().length, ConsumerGroup.MAX_NAME_BYTES);
            check(stream.group(source.name()) == null, "ERR Bad data format");
            ConsumerGroup group = stream.createGroup(source.name(), source.lastDelivered(), source.entriesRead());
            for (GroupConsumer consumer : source.consumers()) {
                checkLength("consumer name", consumer.name().length, ConsumerGroup.MAX_NAME_BYTES);
                group.putConsumer(consumer);
            }
            source.pending().forEach(group::assign);
        }
    }

    /** Appends a dumped entry, or throws {@link CommandException} if it is too long. */
    private static void add(StreamEntry entry, EntryStream stream) {
        checkLength("stream entry", StreamEntry.bytesOf(entry.fields()), Limits.VALUE_CEILING_BYTES);
        stream.add(entry.id(), entry.fields());
    }

    private static StreamEntry delayedEntry(GroupConsumer consumer) {
        try {
            StreamEntry entry = StreamEntry.of(consumer.name());
            checkLength("stream entry", StreamEntry.bytesOf(entry.fields()), Limits.VALUE_CEILING_BYTES);
            CommandException.check(entry.id().millis() >= 0, "ERR Bad data format");
            return entry;
        } catch (MalformedException e) {
            throw new CommandException("ERR Bad data format");
        }
    }

    /** Returns the consumers that represent a range of a stream's delayed entries. */
    static List<GroupConsumer> delayedAsConsumers(EntryStream stream, long from, long to) {
        return stream.delayed().range(from, to).stream()
                .map(entry -> new GroupConsumer(entry.bytes(), 0, GroupConsumer.NEVER_ACTIVE))
                .toList();
    }

    private static void checkLength(String subject, long bytes, int maxBytes) {
        if (bytes > maxBytes) {
            throw new CommandException("ERR a " + subject + " of more than " + Units.bytes(maxBytes));
        }
    }

    static RedisValue.Stream toRedis(EntryStream stream) {
        List<RedisValue.Group> groups = stream.groups().stream()
                .map(group -> new RedisValue.Group(
                        group.name(),
                        group.lastDelivered(),
                        group.entriesRead(),
                        group.consumers(),
                        group.pending(StreamId.MIN, StreamId.MAX, Long.MAX_VALUE, null)))
                .map(RedisValue.Group::normalized)
                .collect(Collectors.toCollection(ArrayList::new));
        List<GroupConsumer> delayed =
                delayedAsConsumers(stream, 0, stream.delayed().size());
        if (!delayed.isEmpty()) {
            groups.add(new RedisValue.Group(DELAYED_GROUP, StreamId.MAX, ConsumerGroup.UNKNOWN, delayed, List.of()));
        }
        return new RedisValue.Stream(stream.after(StreamId.MIN, Long.MAX_VALUE), stream.history(), groups);
    }
}
