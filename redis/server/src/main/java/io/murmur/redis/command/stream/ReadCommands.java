package io.murmur.redis.command.stream;

import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.PendingEntry;
import io.murmur.datatypes.stream.StreamEntry;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Cell;
import io.murmur.redis.keyspace.BlockingCall;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Selection;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.RequestDecoder;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.CommandCall;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Implements XREAD and XREADGROUP, which read several streams and can block. */
final class ReadCommands {

    /** Limits one delivery from a stream, which is a single atomic change that adds a pending entry for each ID. */
    private static final long MAX_DELIVERED_ENTRIES = 100_000;

    /** Limits the pages from which one delivery reads the IDs. They do not contain the fields of large entries. */
    private static final long MAX_DELIVERY_BYTES = 16 << 20;

    private final Keyspace keyspace;
    private final StreamAccessor streams;
    private final KeyWaiters waiters;

    ReadCommands(Keyspace keyspace, StreamAccessor streams, KeyWaiters waiters) {
        this.keyspace = keyspace;
        this.streams = streams;
        this.waiters = waiters;
    }

    void read(CommandCall call) {
        new Read(call, ReadArguments.of(call.request(), false)).start();
    }

    void readGroup(CommandCall call) {
        ReadArguments arguments = ReadArguments.of(call.request(), true);
        new GroupRead(call, arguments).start();
    }

    /** An XREAD in progress. It takes nothing from other readers, so it has a wait queue of its own. */
    private final class Read extends BlockingCall {
        private final ReadArguments arguments;

        /** The ID after which each stream is read. The first attempt determines them. */
        private final StreamId[] positions;

        Read(CommandCall call, ReadArguments arguments) {
            super(call, waiters, null, arguments.keys(), 1, arguments.timeoutMillis(), Reply.NIL_ARRAY);
            this.arguments = arguments;
            this.positions = new StreamId[arguments.streamCount()];
        }

        @Override
        protected void poll(CommandCall attempt) {
            keyspace.readAll(
                    attempt,
                    arguments.keys(),
                    cells -> collect(attempt, cells),
                    reply -> attempt.reply(withMemory(attempt, reply)));
        }

        /** Fails only this attempt if the reply does not fit, because a repeated command would lose its positions. */
        private static Reply withMemory(CommandCall attempt, Reply reply) {
            long bytes = ReplyWriter.bytesOf(reply);
            return attempt.isStaged()
                            || bytes <= RequestDecoder.LARGE_VALUE_BYTES
                            || attempt.session().connection().tryReserveReply(bytes)
                    ? reply
                    : Reply.error(SessionErrors.REPLY_BUDGET_EXCEEDED);
        }

        /** Resolving {@code $} or {@code +} in a later attempt would skip the entries added in between. */
        @Override
        protected boolean mayRetry() {
            return isBlocked()
                    || IntStream.range(0, arguments.streamCount())
                            .mapToObj(arguments::position)
                            .noneMatch(position -> position.equals("$") || position.equals("+"));
        }

        private Reply collect(CommandCall attempt, List<Cell.@Nullable Live> cells) {
            ReadResults results = new ReadResults();
            for (int index = 0; index < cells.size(); index++) {
                Cell.Live cell = cells.get(index);
                if (isBlocked() && (cell == null || !EntryStream.isStream(cell))) {
                    continue;
                }
                EntryStream stream = streams.decode(attempt, arguments.key(index), cell);
                if (!isBlocked()) {
                    positions[index] = resolve(arguments.position(index), stream);
                }
                long first = stream.countUpTo(positions[index]);
                long count = Math.min(arguments.limit(), stream.length() - first);
                results.add(arguments.key(index), newEntries(attempt, arguments.key(index), stream, first, count));
            }
            return results.reply();
        }

        private static StreamId resolve(String position, EntryStream stream) {
            return switch (position) {
                case "$" -> stream.lastId();
                case "+" ->
                    stream.length() == 0 ? StreamId.MIN : stream.newestId().previous();
                default -> StreamArguments.id(position);
            };
        }
    }

    /** Returns the reply for {@code count} entries from an index, or {@link Reply#NIL} if there are none. */
    private Reply newEntries(CommandCall call, byte[] key, EntryStream stream, long first, long count) {
        return count == 0 ? Reply.NIL : streams.reply(call, key, stream, StreamReplies.ascending(first, count));
    }

    /**
     * Returns how many of {@code count} entries one XREADGROUP delivers.
     *
     * @param readIds reads the pages that the delivery of a number of entries needs
     */
    private static long deliverable(EntryStream stream, long count, LongFunction<List<StreamId>> readIds) {
        for (long entries = Math.min(count, MAX_DELIVERED_ENTRIES); entries > 1; entries /= 2) {
            long candidate = entries;
            if (stream.tryRead(MAX_DELIVERY_BYTES, () -> readIds.apply(candidate)) != null) {
                return entries;
            }
        }
        return Math.min(count, 1);
    }

    /** Returns whether an XREADGROUP asks for pending entries, in which case it never blocks. */
    private static boolean readsHistory(ReadArguments arguments) {
        return IntStream.range(0, arguments.streamCount())
                .anyMatch(index -> !arguments.position(index).equals(">"));
    }

    /** Returns a value that is equal for the blocked consumers that wait for the same entries. */
    private static String queueOf(ReadArguments arguments) {
        return (arguments.claimsIdleEntries() ? arguments.minIdleMillis() : -1) + " "
                + new String(arguments.group(), StandardCharsets.ISO_8859_1);
    }

    /** An XREADGROUP in progress. Each attempt starts with a plain read, so that polling an idle stream writes nothing. */
    private final class GroupRead extends BlockingCall {
        private final ReadArguments arguments;
        private final byte[] consumer;
        private final CommandCall call;

        /** The time at which another entry is due, or idle enough for {@code CLAIM}, according to the last attempt. */
        private volatile long nextEntryMillis = Long.MAX_VALUE;

        GroupRead(CommandCall call, ReadArguments arguments) {
            super(
                    call,
                    waiters,
                    queueOf(arguments),
                    arguments.keys(),
                    1,
                    readsHistory(arguments) ? 0 : arguments.timeoutMillis(),
                    Reply.NIL_ARRAY);
            this.arguments = arguments;
            this.consumer = StreamArguments.name(call.request(), arguments.groupIndex() + 1);
            this.call = call;
        }

        @Override
        protected long millisUntilNextAttempt() {
            return nextEntryMillis - streams.nowMillis(call);
        }

        @Override
        protected void poll(CommandCall attempt) {
            long now = streams.nowMillis(attempt);
            keyspace.readAll(attempt, arguments.keys(), cells -> replyIfIdle(attempt, cells, now), idleReply -> {
                if (idleReply.isPresent()) {
                    attempt.reply(idleReply.get());
                } else if (arguments.streamCount() == 1) {
                    deliver(attempt, now);
                } else {
                    keyspace.runAtomically(attempt, arguments.keys(), staged -> deliver(staged, now));
                }
            });
        }

        /** Checks that all groups exist, and returns the reply if no stream needs to change. */
        private Optional<Reply> replyIfIdle(CommandCall attempt, List<Cell.@Nullable Live> cells, long now) {
            ReadResults results = new ReadResults();
            boolean isIdle = true;
            long nextEntry = Long.MAX_VALUE;
            for (int index = 0; index < cells.size(); index++) {
                EntryStream copy = streams.decode(attempt, arguments.key(index), cells.get(index));
                ConsumerGroup group = group(copy, index);
                if (isForNewEntries(index)) {
                    long available = group.undeliveredCount() + copy.delayed().dueCount(now);
                    nextEntry = Math.min(nextEntry, copy.delayed().nextDueMillis(now));
                    if (arguments.claimsIdleEntries()) {
                        available += group.idleCount(arguments.minIdleMillis(), now);
                        nextEntry = Math.min(nextEntry, group.nextIdleMillis(arguments.minIdleMillis(), now));
                        isIdle &= group.isIndexedByTime();
                    }
                    long batches = Math.ceilDiv(available, arguments.limit());
                    isIdle &= batches == 0 || !mayTake(index, batches, 1);
                } else {
                    isIdle &= group.pendingCount(consumer) == 0;
                    results.add(arguments.key(index), Reply.EMPTY_ARRAY);
                }
                if (!isBlocked()) {
                    group.markSeen(consumer, now);
                    isIdle &= !copy.isChanged();
                }
            }
            nextEntryMillis = nextEntry;
            return isIdle ? Optional.of(results.reply()) : Optional.empty();
        }

        /** Updates each stream. Several streams must be staged, so that their updates complete in order. */
        private void deliver(CommandCall attempt, long now) {
            ReadResults results = new ReadResults();
            IntStream.range(0, arguments.streamCount())
                    .forEach(index -> streams.update(
                            attempt,
                            arguments.firstKeyIndex() + index,
                            stream -> isForNewEntries(index)
                                    ? deliverNew(attempt, stream, index, now)
                                    : redeliver(attempt, stream, index, now),
                            entries -> {
                                results.add(arguments.key(index), entries);
                                if (index == arguments.streamCount() - 1) {
                                    attempt.reply(results.reply());
                                }
                            }));
        }

        /** Appends due entries after the delivery, because a changed stream cannot stream a large reply. */
        private Reply deliverNew(CommandCall attempt, EntryStream stream, int index, long now) {
            Reply reply = deliverExisting(attempt, stream, index, now);
            boolean hasAppended = stream.delayed().appendDue(arguments.limit(), now) > 0;
            return hasAppended && reply.equals(Reply.NIL) ? deliverExisting(attempt, stream, index, now) : reply;
        }

        private Reply deliverExisting(CommandCall attempt, EntryStream stream, int index, long now) {
            ConsumerGroup group = group(stream, index);
            if (arguments.claimsIdleEntries()) {
                return claimAndDeliverNew(attempt, arguments.key(index), stream, group, now);
            }
            long first = stream.countUpTo(group.lastDelivered());
            long count = deliverableFrom(stream, first, arguments.limit());
            Reply reply = newEntries(attempt, arguments.key(index), stream, first, count);
            group.deliver(consumer, count, arguments.needsAck(), now);
            return reply;
        }

        private static long deliverableFrom(EntryStream stream, long first, long limit) {
            return deliverable(
                    stream, Math.min(limit, stream.length() - first), entries -> stream.ids(first, first + entries));
        }

        private Reply claimAndDeliverNew(
                CommandCall attempt, byte[] key, EntryStream stream, ConsumerGroup group, long now) {
            group.indexByTime();
            List<StreamId> idle = idleIds(stream, group, now);
            List<StreamId> claimed = idle.stream().filter(stream::contains).toList();
            long first = stream.countUpTo(group.lastDelivered());
            long count =
                    deliverableFrom(stream, first, Math.min(arguments.limit(), MAX_DELIVERED_ENTRIES) - claimed.size());
            Reply reply = claimed.size() + count == 0
                    ? Reply.NIL
                    : streams.reply(attempt, key, stream, claimedAndNew(group.name(), claimed, first, count, now));
            group.claim(consumer, idle, now);
            group.deliver(consumer, count, arguments.needsAck(), now);
            return reply;
        }

        /** Returns the IDs that have been idle longest. Those of deleted entries do not count towards the limit. */
        private List<StreamId> idleIds(EntryStream stream, ConsumerGroup group, long now) {
            long idleCount = group.idleCount(arguments.minIdleMillis(), now);
            for (long wanted = Math.min(arguments.limit(), idleCount); ; wanted = Math.min(2 * wanted, idleCount)) {
                LongFunction<List<StreamId>> readIds = entries -> {
                    List<StreamId> ids = group.longestIdle(entries, now);
                    stream.prefetch(ids, false);
                    return ids;
                };
                List<StreamId> ids = readIds.apply(deliverable(stream, wanted, readIds));
                long existing = 0;
                for (int index = 0; index < ids.size(); index++) {
                    if (stream.contains(ids.get(index)) && ++existing == arguments.limit()) {
                        return ids.subList(0, index + 1);
                    }
                }
                if (ids.size() < wanted || wanted == idleCount) {
                    return ids;
                }
            }
        }

        /** Selects some pending entries, followed by {@code count} new entries from an index. */
        private static Selection<EntryStream> claimedAndNew(
                byte[] groupName, List<StreamId> claimed, long first, long count, long now) {
            int size = claimed.size();
            return new Selection<>(Math.toIntExact(size + count), (stream, from, to) -> {
                ConsumerGroup group = Objects.requireNonNull(stream.group(groupName));
                List<StreamId> ids = claimed.subList(Math.min(from, size), Math.min(to, size));
                stream.prefetch(ids, true);
                List<Reply> entries = new ArrayList<>();
                for (PendingEntry pending : group.pending(ids)) {
                    entries.add(StreamReplies.claimed(
                            Objects.requireNonNull(stream.get(pending.id())),
                            Math.max(0, now - StreamReplies.deliveredMillis(pending)),
                            pending.deliveryCount()));
                }
                stream.range(first + Math.max(0, from - size), first + Math.max(0, to - size))
                        .forEach(entry -> entries.add(StreamReplies.claimed(entry, 0, 0)));
                return new Reply.Array(entries);
            });
        }

        private Reply redeliver(CommandCall attempt, EntryStream stream, int index, long now) {
            ConsumerGroup group = group(stream, index);
            long first = group.pendingCountUpTo(consumer, StreamArguments.id(arguments.position(index)));
            long count =
                    deliverable(stream, Math.min(arguments.limit(), group.pendingCount(consumer) - first), entries -> {
                        List<StreamId> ids = group.pendingIds(consumer, first, first + entries);
                        stream.prefetch(ids, false);
                        return ids;
                    });
            Selection<EntryStream> pending = new Selection<>(
                    Math.toIntExact(count),
                    (copy, from, to) ->
                            pendingEntries(copy, group(copy, index).pendingIds(consumer, first + from, first + to)));
            Reply reply = streams.reply(attempt, arguments.key(index), stream, pending);
            group.redeliver(consumer, group.pendingIds(consumer, first, first + count), now);
            return reply;
        }

        /** Formats pending entries. A deleted one has no fields. */
        private static Reply pendingEntries(EntryStream stream, List<StreamId> ids) {
            stream.prefetch(ids, true);
            return Reply.arrayOf(
                    ids,
                    id -> StreamReplies.entry(
                            Objects.requireNonNullElseGet(stream.get(id), () -> new StreamEntry(id, List.of()))));
        }

        private boolean isForNewEntries(int index) {
            return arguments.position(index).equals(">");
        }

        private ConsumerGroup group(EntryStream stream, int index) {
            ConsumerGroup group = stream.group(arguments.group());
            if (group == null) {
                String error = StreamAccessor.noGroupError(
                        arguments.request(), arguments.firstKeyIndex() + index, arguments.groupIndex());
                throw new CommandException(error + " in XREADGROUP with GROUP option");
            }
            return group;
        }
    }
}
