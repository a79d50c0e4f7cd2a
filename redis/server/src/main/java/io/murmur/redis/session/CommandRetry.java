package io.murmur.redis.session;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Repeats a command that has failed without effect, for up to {@code timeouts.write}: if the node had no memory for it,
 * or if the cluster had a fault and the client {@linkplain ClientSession.Connection#isFireAndForget will not retry}.
 * The command holds no pages or locks meanwhile, so waiting cannot cause a deadlock.
 */
public final class CommandRetry {

    private static final int MIN_PAUSE_MILLIS = 10;
    private static final int MAX_PAUSE_MILLIS = 200;

    /** The errors of commands that lacked memory and had no effect. */
    private static final Set<String> ERRORS = Set.of(
            SessionErrors.REPLY_BUDGET_EXCEEDED,
            ClusterErrors.reply(MemoryQuota.COMMANDS_EXHAUSTED, false).text(),
            ClusterErrors.reply(AtomicExecutor.BUDGET_EXHAUSTED, false).text());

    private CommandRetry() {}

    /**
     * Returns whether a command should run again instead of sending this reply.
     *
     * @param startNanos when its first attempt started, from {@link SessionEnvironment#nanoTime}
     */
    public static boolean shouldRetry(ClientSession session, Reply reply, long startNanos) {
        return reply instanceof Reply.Failed failed
                && (ERRORS.contains(failed.text())
                        || (session.connection().isFireAndForget()
                                && ClusterErrors.isClusterFault(failed)
                                && ClusterErrors.isTransientWithoutEffect(failed)))
                && session.nanoTime() - startNanos < session.connection().writeTimeoutNanos()
                && !session.connection().mayHaveMissedDisconnect(startNanos)
                && !hasLeft(session.connection());
    }

    private static boolean hasLeft(ClientSession.Connection connection) {
        return connection.isInputClosed() && !connection.isFireAndForget();
    }

    /** Runs {@code retry} on the event loop after a random pause, or {@code giveUp} if the client has left by then. */
    public static void schedule(ClientSession session, WaitRecorder waits, Runnable retry, Runnable giveUp) {
        session.loop()
                .schedule(
                        waits.afterWait(
                                WaitCause.QUEUE,
                                session::nanoTime,
                                () -> (hasLeft(session.connection()) ? giveUp : retry).run()),
                        session.connection().environment().random().nextInt(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS),
                        TimeUnit.MILLISECONDS);
    }
}
