package io.murmur.redis.command.connection;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.Backoff;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.SessionWrites;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Implements WAIT, which waits until enough replicas store this connection's writes. Redis does not count the master,
 * so the result excludes one replica: with three replicas, 2 means all of them.
 *
 * <p>Acknowledgements received before a write's reply are already counted. If these are too few, or an atomic command
 * does not report them, the replicas are polled. A replica with the written version or a newer one counts, because
 * visible data is durable.
 *
 * <p>Also implements WAITAOF, which reports the excluded replica as the local one. It needs no further waiting, because
 * it accepts only caches whose replicas fsync a write before they acknowledge it.
 */
public final class WaitCommand implements CommandGroup {

    private static final Backoff BACKOFF = Backoff.doubling(Duration.ofMillis(10), Duration.ofMillis(500));

    /** Queries which replicas store a write. */
    @FunctionalInterface
    public interface ReplicaCounter {

        /** Counts the replicas of a key that store this version or a newer one. May complete on any event loop. */
        CompletableFuture<Integer> count(Key key, Version version);
    }

    private final ReplicaCounter replicaCounter;
    private final IntFunction<CompletableFuture<Integer>> liveReplicas;
    private final Predicate<String> isFsynced;

    /**
     * Creates the commands.
     *
     * @param liveReplicas returns the replicas that {@code INFO} reports for a cache with a replication factor
     * @param isFsynced tests whether the cache with a name fsyncs each write
     */
    public WaitCommand(
            ReplicaCounter replicaCounter,
            IntFunction<CompletableFuture<Integer>> liveReplicas,
            Predicate<String> isFsynced) {
        this.liveReplicas = liveReplicas;
        this.replicaCounter = replicaCounter;
        this.isFsynced = isFsynced;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("wait", this::run);
        handlers.add("waitaof", this::waitForFsync);
    }

    private void run(CommandCall call) {
        long requiredReplicas = call.request().integer(1);
        new PendingWait(call, requiredReplicas, timeout(call, 2), WaitCommand::otherReplicas).start();
    }

    private void waitForFsync(CommandCall call) {
        long local = call.request().integer(1);
        check(local == 0 || local == 1, "ERR value is out of range, value must between 0 and 1");
        String error = "ERR value is out of range, must be positive";
        long others = CommandRequest.integer(call.request().argument(2), error);
        check(others >= 0, error);
        long timeout = timeout(call, 3);
        checkFsynced(call.cache().name());
        call.session()
                .writes()
                .latest()
                .forEach(write -> checkFsynced(write.key().cache()));
        long requiredReplicas = local == 0 && others == 0 ? -1 : others;
        IntFunction<Reply> toReply = count -> Reply.array(Reply.number(Math.min(1, count)), otherReplicas(count));
        new PendingWait(call, requiredReplicas, timeout, toReply).start();
    }

    private void checkFsynced(String cache) {
        if (!isFsynced.test(cache)) {
            throw new CommandException("ERR WAITAOF cannot be used with cache '" + cache
                    + "', which does not fsync each write; set its durability to fsync, or use WAIT");
        }
    }

    private static Reply otherReplicas(int count) {
        return Reply.number(Math.max(0, count - 1));
    }

    private static long timeout(CommandCall call, int index) {
        long timeout =
                CommandRequest.integer(call.request().argument(index), "ERR timeout is not an integer or out of range");
        check(timeout >= 0, "ERR timeout is negative");
        return timeout;
    }

    /** A command in progress. Confined to the connection's event loop. */
    private final class PendingWait {

        private final CommandCall call;
        private final SessionWrites writes;
        private final long requiredReplicas;
        private final long timeoutMillis;
        private final IntFunction<Reply> toReply;
        private final List<SessionWrites.Write> recentWrites;
        private final int minAcksOfOlderWrites;
        /** The number of confirmed replicas for each recent write. */
        private final int[] confirmedReplicas;

        private int pendingQueries;
        private int pauses;
        private @Nullable Future<?> timer;

        /**
         * Captures the connection's recent writes.
         *
         * @param timeoutMillis the timeout, or 0 to wait indefinitely
         * @param toReply formats the number of replicas that store all writes
         */
        PendingWait(CommandCall call, long requiredReplicas, long timeoutMillis, IntFunction<Reply> toReply) {
            this.call = call;
            this.writes = call.session().writes();
            this.requiredReplicas = requiredReplicas;
            this.timeoutMillis = timeoutMillis;
            this.toReply = toReply;
            this.recentWrites = writes.latest();
            this.minAcksOfOlderWrites = writes.minEvictedAcks();
            this.confirmedReplicas = recentWrites.stream()
                    .mapToInt(SessionWrites.Write::acknowledged)
                    .toArray();
        }

        void start() {
            if (recentWrites.isEmpty()) {
                // Without writes, all live replicas are up to date, as in Redis. Redisson fails a lock's script if
                // INFO has replicas and this reply has none, even if the script has changed nothing.
                CommandSupport.onResult(
                        liveReplicas.apply(call.cache().replicas()),
                        call,
                        others -> call.reply(toReply.apply(others + 1)));
                return;
            }
            if (timeoutMillis > 0) {
                // Use a separate timer, because a query to an unresponsive replica may outlast the timeout.
                timer = call.session().loop().schedule(this::replyWithCount, timeoutMillis, TimeUnit.MILLISECONDS);
            }
            call.session().block(this::unblock);
            poll();
        }

        private void unblock(boolean isError) {
            if (isError) {
                complete(Reply.error(SessionErrors.UNBLOCKED));
            } else {
                replyWithCount();
            }
        }

        private void complete(Reply reply) {
            if (call.hasReplied()) {
                return;
            }
            if (timer != null) {
                timer.cancel(false);
            }
            call.session().block(null);
            call.reply(reply);
        }

        private void poll() {
            List<Integer> indexes = IntStream.range(0, confirmedReplicas.length)
                    .filter(index -> !hasEnoughReplicas(confirmedReplicas[index]))
                    .boxed()
                    .toList();
            // Queries may complete synchronously, so add one count that is released after the loop.
            pendingQueries = indexes.size() + 1;
            for (int index : indexes) {
                SessionWrites.Write write = recentWrites.get(index);
                CommandSupport.onResult(
                        replicaCounter.count(write.key(), write.version()), call.child(this::complete), count -> {
                            confirmedReplicas[index] = Math.max(confirmedReplicas[index], count);
                            writes.updateAcks(write, count);
                            onQueryDone();
                        });
            }
            onQueryDone();
        }

        /**
         * Returns whether a write with {@code count} confirmed replicas needs no more polling. That is so if WAIT's
         * target is met, or if an older write, which can no longer be polled, limits the reply to this count anyway.
         */
        private boolean hasEnoughReplicas(int count) {
            return count > requiredReplicas || count >= minAcksOfOlderWrites;
        }

        private void onQueryDone() {
            pendingQueries--;
            if (call.hasReplied()) {
                return;
            }
            if (Arrays.stream(confirmedReplicas).allMatch(this::hasEnoughReplicas)
                    || !call.session().connection().isOpen()) {
                replyWithCount();
            } else if (pendingQueries == 0) {
                call.session()
                        .loop()
                        .schedule(
                                () -> call.runStep(this::pollAgain),
                                BACKOFF.after(pauses++).toMillis(),
                                TimeUnit.MILLISECONDS);
            }
        }

        private void pollAgain() {
            if (!call.hasReplied()) {
                poll();
            }
        }

        private void replyWithCount() {
            if (call.hasReplied()) {
                return;
            }
            if (minAcksOfOlderWrites <= requiredReplicas) {
                writes.clearEvicted();
            }
            int min = Math.min(
                    minAcksOfOlderWrites, Arrays.stream(confirmedReplicas).min().orElse(0));
            complete(toReply.apply(min));
        }
    }
}
