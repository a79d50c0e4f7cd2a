package io.murmur.redis.command.stream;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.stream.ConsumerGroup;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Cell;
import io.murmur.redis.keyspace.BlockingCall;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Implements XREAD and XREADGROUP, which read several streams and can block. */
final class ReadCommands {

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
        new GroupRead(call, ReadArguments.of(call.request(), true)).start();
    }

    /** An XREAD in progress. It takes nothing from other readers, so it has a wait queue of its own. */
    private final class Read extends BlockingCall {
        private final ReadArguments arguments;

        /** The ID after which each stream is read. The first attempt determines them. */
        private final StreamId[] positions;

        Read(CommandCall call, ReadArguments arguments) {
            super(call, waiters, new Object(), arguments.keys(), 1, arguments.timeoutMillis(), Reply.NIL_ARRAY);
            this.arguments = arguments;
            this.positions = new StreamId[arguments.streamCount()];
        }

        @Override
        protected void poll(CommandCall attempt) {
            keyspace.readAll(attempt, arguments.keys(), cells -> collect(attempt, cells), attempt::reply);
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
                results.add(
                        arguments.key(index),
                        ReadResults.entriesOrNil(stream.after(positions[index], arguments.limit())));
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

    /** Returns whether an XREADGROUP asks for pending entries, in which case it never blocks. */
    private static boolean readsHistory(ReadArguments arguments) {
        return IntStream.range(0, arguments.streamCount())
                .anyMatch(index -> !arguments.position(index).equals(">"));
    }

    /** An XREADGROUP in progress. Each attempt starts with a plain read, so that polling an idle stream writes nothing. */
    private final class GroupRead extends BlockingCall {
        private final ReadArguments arguments;
        private final byte[] consumer;

        GroupRead(CommandCall call, ReadArguments arguments) {
            super(
                    call,
                    waiters,
                    new BinaryString(arguments.group()),
                    arguments.keys(),
                    1,
                    readsHistory(arguments) ? 0 : arguments.timeoutMillis(),
                    Reply.NIL_ARRAY);
            this.arguments = arguments;
            this.consumer = StreamArguments.name(call.request(), arguments.groupIndex() + 1);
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
            for (int index = 0; index < cells.size(); index++) {
                EntryStream copy = streams.decode(attempt, arguments.key(index), cells.get(index));
                ConsumerGroup group = group(copy, index);
                if (isForNewEntries(index)) {
                    long batches = Math.ceilDiv(group.undeliveredCount(), arguments.limit());
                    isIdle &= batches == 0 || !mayTake(index, batches);
                } else {
                    isIdle &= group.pendingCount(consumer) == 0;
                    results.add(arguments.key(index), Reply.EMPTY_ARRAY);
                }
                if (!isBlocked()) {
                    group.markSeen(consumer, now);
                    isIdle &= !copy.isChanged();
                }
            }
            return isIdle ? Optional.of(results.reply()) : Optional.empty();
        }

        /** Updates each stream. Several streams must be staged, so that their updates complete in order. */
        private void deliver(CommandCall attempt, long now) {
            ReadResults results = new ReadResults();
            IntStream.range(0, arguments.streamCount())
                    .forEach(index -> streams.update(
                            attempt,
                            arguments.firstKeyIndex() + index,
                            stream -> deliver(stream, index, now),
                            entries -> {
                                results.add(arguments.key(index), entries);
                                if (index == arguments.streamCount() - 1) {
                                    attempt.reply(results.reply());
                                }
                            }));
        }

        private Reply deliver(EntryStream stream, int index, long now) {
            ConsumerGroup group = group(stream, index);
            if (isForNewEntries(index)) {
                return ReadResults.entriesOrNil(group.deliver(consumer, arguments.limit(), arguments.needsAck(), now));
            }
            StreamId after = StreamArguments.id(arguments.position(index));
            return StreamReplies.entries(group.redeliver(consumer, after, arguments.limit(), now));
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
