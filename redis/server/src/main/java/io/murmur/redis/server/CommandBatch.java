package io.murmur.redis.server;

import io.murmur.cluster.Requester;
import io.murmur.datatypes.collection.BinaryString;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.monitor.RequestTimer;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.MemoryWait;
import io.murmur.redis.session.ResolvedCommand;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;

/**
 * Commands of one connection that run in order, and share a transaction as far as its time limit allows. Each gets its
 * own reply. If the transaction fails without effect, its commands run again one by one, so that only the responsible
 * command fails. Confined to the connection's event loop.
 */
final class CommandBatch {

    static final int MAX_COMMANDS = 128;

    /** Maximum total size of the requests. Larger ones gain little from a shared commit. */
    private static final long MAX_BYTES = 512 << 10;

    /** The number of reads and plain writes from which a transaction is cheaper than running them one by one. */
    static final int MIN_PLAIN_COMMANDS = 8;

    /** Time after which a transaction starts no further command, because it blocks a shard's event loop. */
    private static final long MAX_RUN_NANOS = Duration.ofMillis(25).toNanos();

    /** The limit for later runs. Dropping a command then wastes its earlier runs and the locks on its keys. */
    private static final long MAX_RERUN_NANOS = Duration.ofMillis(50).toNanos();

    private static final Reply ABANDONED =
            Reply.error("TIMEOUT the client disconnected, or the node was cut off, while the command was waiting;"
                    + " the command had no effect");

    private record Member(ResolvedCommand command, PendingCommand pending, CommandCall call) {}

    private final Keyspace keyspace;
    private final ClientSession session;
    private final CommandPipeline pipeline;
    private final LongSupplier nanoTime;
    private final long createdNanos;

    /** The commands that have no reply yet. */
    private final Deque<Member> members = new ArrayDeque<>(2);

    private long bytes;
    private boolean isExclusive;
    private boolean hasAtomicCommand;

    /** The number of commands at the front that were part of a failed transaction. */
    private int unbatched;

    CommandBatch(Keyspace keyspace, ClientSession session, CommandPipeline pipeline, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.createdNanos = nanoTime.getAsLong();
        this.keyspace = keyspace;
        this.session = session;
        this.pipeline = pipeline;
    }

    /** Returns whether a command uses the serial level even when it runs alone. */
    static boolean isAtomic(Command command) {
        return command.isScript() || (!command.isReadOnly() && !command.has(Command.Flag.PLAIN_WRITE));
    }

    /** Returns whether the batch may access any key. */
    boolean isExclusive() {
        return isExclusive;
    }

    /** Returns whether a command fits into the batch, and has the same cache and consistency levels. */
    boolean accepts(ResolvedCommand next) {
        ResolvedCommand first = members.getFirst().command();
        return members.size() < MAX_COMMANDS
                && bytes + next.request().bytes() <= MAX_BYTES
                && next.cache().name().equals(first.cache().name())
                && next.levels().equals(first.levels());
    }

    void add(ResolvedCommand command, PendingCommand pending) {
        pending.markBatched();
        members.add(new Member(command, pending, new CommandCall(command, session, pending).recordWaitsIn(pending)));
        bytes += command.request().bytes();
        isExclusive |= command.isExclusive();
        hasAtomicCommand |= isAtomic(command.command());
    }

    void forEachKeyHash(IntConsumer action) {
        for (Member member : members) {
            for (int key : member.command().keyHashes()) {
                action.accept(key);
            }
        }
    }

    /** Returns whether a running command conflicts with the batch. */
    boolean mustWait() {
        for (Member member : members) {
            if (pipeline.mustWait(member.command(), true)) {
                return true;
            }
        }
        return false;
    }

    void start() {
        members.forEach(member -> pipeline.onStarted(member.pending()));
        runNext();
    }

    private void runNext() {
        if (!session.connection().isOpen()) {
            complete(Collections.nCopies(members.size(), Reply.NO_REPLY));
            return;
        }
        // The cluster would treat the commands as new, although their client may have written newer data since.
        if (nanoTime.getAsLong() - createdNanos > Requester.MIN_CLIENT_TIMEOUT_NANOS
                && (!session.connection().isClientConnected()
                        || session.connection().mayHaveMissedDisconnect(createdNanos))) {
            complete(Collections.nCopies(members.size(), ABANDONED));
            return;
        }
        long nowNanos = nanoTime.getAsLong();
        if (unbatched == 0 && members.size() >= (hasAtomicCommand ? 2 : MIN_PLAIN_COMMANDS)) {
            RequestTimer timer = new RequestTimer(nowNanos);
            members.forEach(member -> member.pending().startInBatch(nowNanos, timer));
            new SharedTransaction(List.copyOf(members), timer).start();
            return;
        }
        unbatched = Math.max(0, unbatched - 1);
        Member first = members.getFirst();
        first.pending().startInBatch(nowNanos, null);
        runAlone(first);
    }

    private void runAlone(Member member) {
        CommandCall call = member.call().child(reply -> {
            if (MemoryWait.shouldRetry(session, reply, member.pending().startNanos())) {
                MemoryWait.schedule(session, member.pending(), () -> runAlone(member), () -> complete(List.of(reply)));
            } else {
                complete(List.of(reply));
            }
        });
        call.run(member.command().handler());
    }

    /** Sends the replies of the first commands, and continues with the others. */
    private void complete(List<Reply> replies) {
        replies.forEach(reply -> members.remove().call().reply(reply));
        if (!members.isEmpty()) {
            session.loop().execute(this::runNext);
        }
    }

    /** One transaction for the first commands of the batch. */
    private final class SharedTransaction implements Keyspace.TransactionBody<List<Reply>> {

        private final List<Member> candidates;
        private final CommandCall call;

        /** The number of commands that fit in the time limit. It never grows, because more commands need more keys. */
        private volatile int size;

        private volatile long limitNanos = MAX_RUN_NANOS;
        private volatile boolean hasUndeclaredKey;

        SharedTransaction(List<Member> candidates, RequestTimer timer) {
            this.candidates = candidates;
            this.size = candidates.size();
            this.call = new CommandCall(candidates.getFirst().command(), session, this::onFailure).recordWaitsIn(timer);
        }

        void start() {
            Set<BinaryString> keys = new HashSet<>();
            for (Member member : candidates) {
                member.command().keyArguments().forEach(key -> keys.add(new BinaryString(key)));
            }
            call.runStep(() -> keyspace.transact(
                    call, keys.stream().map(BinaryString::bytes).toList(), this, this::onCommit));
        }

        @Override
        public List<Reply> run(StagedKeyspace staged) {
            long startNanos = nanoTime.getAsLong();
            List<Reply> replies = new ArrayList<>();
            for (Member member : candidates.subList(0, size)) {
                replies.add(run(member, staged));
                if (nanoTime.getAsLong() - startNanos > limitNanos) {
                    break;
                }
            }
            size = replies.size();
            limitNanos = MAX_RERUN_NANOS;
            return replies;
        }

        private Reply run(Member member, StagedKeyspace staged) {
            long writesBefore = staged.writeCount();
            try {
                return member.call().runStaged(staged, member.command().handler());
            } catch (CommandException e) {
                if (staged.writeCount() != writesBefore) {
                    // Alone, the command would have no effect.
                    throw e;
                }
                return e.reply();
            }
        }

        @Override
        public void onUndeclaredKey() {
            hasUndeclaredKey = true;
        }

        private void onCommit(List<Reply> replies) {
            if (hasUndeclaredKey && !isExclusive) {
                // Any of the scripts may be responsible. The others recover when they next run alone.
                candidates.stream()
                        .map(Member::command)
                        .filter(command -> command.command().isScript())
                        .forEach(script -> session.scripts().update(script.request(), false));
            }
            complete(replies);
        }

        private void onFailure(Reply error) {
            if (call.hasChanged() || ClusterErrors.isOutcomeUnknown(error)) {
                complete(Collections.nCopies(candidates.size(), error));
            } else {
                unbatched = candidates.size();
                runNext();
            }
        }
    }
}
