package io.murmur.redis.server;

import io.murmur.redis.monitor.CommandWatch;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ResolvedCommand;
import org.jspecify.annotations.Nullable;

/**
 * Clock of a connection's commands. Those of one kind that come one after another in a turn of the loop, and are answered at once, are timed together:
 * such a row costs one look at the system's clock. On the connection's loop.
 */
final class CommandClock {

    private final Statistics statistics;
    private final CommandWatch watch;
    private final ClientSession session;
    private long lastNanos = System.nanoTime();
    /** The last command of the row; null when none has begun. */
    private @Nullable ResolvedCommand row;

    private int rowCalls;
    private int rowFailures;
    /** Calls that are timed together, at most: their deadlines are reckoned from when the row began. */
    private int longestRow = 1;

    private long turn;
    /** Whether somebody wants to know of each command. */
    private boolean isWatched;

    /** Of the last command and its answer, while somebody wants to know. */
    private long netBytes;

    private boolean isQueued;

    CommandClock(Statistics statistics, ClientSession session) {
        this.statistics = statistics;
        this.watch = statistics.watch();
        this.session = session;
    }

    /** Returns the time as of the last look, by {@link System#nanoTime}. */
    long lastNanos() {
        return lastNanos;
    }

    /** The loop turns to the connection. */
    void beginTurn() {
        look();
        isWatched = watch.wantsAll();
        longestRow = isWatched ? 1 : watch.longestRow();
        turn = watch.turn();
    }

    private void look() {
        lastNanos = System.nanoTime();
    }

    /** A command is about to run, or to be queued; returns since when that counts. */
    long begins(ResolvedCommand next) {
        if (row != null && !next.command().equals(row.command())) {
            endRow();
        }
        isQueued = session.transaction().takes(next.command());
        if (isWatched && !isQueued) {
            show(next, false);
        }
        return lastNanos;
    }

    /** A command has its answer. */
    void ended(PendingCommand command, Reply reply) {
        int failures = 0;
        if (reply instanceof Reply.Failed failed) {
            failures = 1;
            statistics.failed(failed.text());
        }
        ResolvedCommand resolved = command.resolved();
        if (resolved == null) {
            return;
        }
        if (isWatched) {
            netBytes = resolved.request().wireBytes() + ReplyWriter.wireBytesOf(reply);
        }
        if (!command.isInHandler()) {
            look();
            ran(resolved, 1, lastNanos - command.beganNanos() - session.takeWaitedNanos(), failures);
        } else if (!isQueued) {
            row = resolved;
            rowCalls++;
            rowFailures += failures;
            if (rowCalls >= longestRow || watch.turn() != turn) {
                endRow();
            }
        }
    }

    void endRow() {
        ResolvedCommand last = row;
        if (last == null) {
            return;
        }
        long beganNanos = lastNanos;
        look();
        ran(last, rowCalls, lastNanos - beganNanos, rowFailures);
        row = null;
        rowCalls = 0;
        rowFailures = 0;
        turn = watch.turn();
    }

    private void ran(ResolvedCommand last, int calls, long tookNanos, int failures) {
        statistics.of(last.command()).ran(calls, tookNanos, failures);
        watch.ended(last, session, tookNanos);
        if (isWatched) {
            watch.hotKeys().add(last, tookNanos, netBytes);
            show(last, true);
        }
    }

    /** EXEC is shown behind the commands that it has carried out, as in Redis, and all others before they begin. */
    private void show(ResolvedCommand command, boolean hasEnded) {
        if (command.command().name().equals("exec") == hasEnded) {
            watch.monitors().show(command, session.line().address());
        }
    }
}
