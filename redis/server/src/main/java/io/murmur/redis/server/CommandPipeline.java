package io.murmur.redis.server;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Commands of one connection that have begun, in the order in which they came, and their answers until those may leave. It has bounds on all of that,
 * and says which command has to wait for which. On the connection's loop.
 */
final class CommandPipeline {

    /** Commands under way, at most. */
    private static final int MAX_UNDER_WAY = 1024;

    /** What the answers to all that is under way may come to, judged by the largest of late. */
    private static final long ANSWER_BYTES = 16 << 20;

    /** What requests whose answers have not left, and answers that wait for those before them, may come to before no more begin. */
    private static final long HELD_BYTES = 16 << 20;

    /** What answers are taken to be in the beginning: 16 commands are under way until they have shown to be smaller. */
    private static final int FIRST_GUESS = 1 << 20;

    /** Who has more messages waiting behind a long command is closed, as who does not read them. */
    private static final int MOST_WAITING = 100_000;

    /** For so long does a message wait for a command that waits itself. */
    private static final int BLOCKED_MILLIS = 200;

    private final Deque<PendingCommand> pending = new ArrayDeque<>();
    private final KeysUnderWay keys = new KeysUnderWay();
    private int underWay;
    private long commands;
    private int writesUnderWay;
    private long heldBytes;
    private boolean isAlone;
    private int largestAnswer = FIRST_GUESS;

    /** While a command is alone the next is not even looked at: who may do what, and at which levels, may depend on it. */
    boolean hasRoom() {
        return !isAlone
                && underWay < MAX_UNDER_WAY
                && (underWay == 0 || (long) underWay * largestAnswer < ANSWER_BYTES)
                && pending.size() < MAX_UNDER_WAY
                && heldBytes < HELD_BYTES;
    }

    /** Returns how many commands have begun since the connection was opened. */
    long commands() {
        return commands;
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    /** Whether a command must not begin before one that is under way has ended, or it would take too long to find out. */
    boolean mustWait(ResolvedCommand next) {
        if (underWay == 0) {
            return false;
        }
        if (next.isAlone()) {
            return true;
        }
        boolean writes = !next.command().isReadOnly();
        return (writes || writesUnderWay > 0) && keys.meet(next.keys(), writes);
    }

    /** A command begins. */
    void begin(PendingCommand command, ResolvedCommand resolved) {
        pending.add(command);
        hold(command, resolved.request().bytes());
        keys.begun(command);
        underWay++;
        commands++;
        isAlone |= resolved.isAlone();
        writesUnderWay += command.isWrite() ? 1 : 0;
    }

    /** What has been refused is answered in its turn. */
    void addRefused(PendingCommand refused) {
        pending.add(refused);
    }

    /** Runs this once all that is under way has been answered; soon, when that waits for others. */
    void runAfter(Runnable task, ClientSession session) {
        if (pending.isEmpty()) {
            task.run();
        } else if (session.isBlocked()) {
            // It may be about to end: then its answer comes first.
            session.loop()
                    .schedule(
                            () -> {
                                if (session.isBlocked()) {
                                    task.run();
                                } else {
                                    runAfter(task, session);
                                }
                            },
                            BLOCKED_MILLIS,
                            TimeUnit.MILLISECONDS);
        } else {
            pending.add(new PendingCommand(task));
            if (pending.size() > MOST_WAITING) {
                session.line().kill();
            }
        }
    }

    /** A command that had begun has its answer. */
    void ended(PendingCommand command) {
        keys.ended(command);
        underWay--;
        isAlone = false;
        writesUnderWay -= command.isWrite() ? 1 : 0;
    }

    /** Counts what is kept on a command's account until its answer leaves. */
    private void hold(PendingCommand command, long bytes) {
        command.hold(bytes);
        heldBytes += bytes;
    }

    /** Writes the answers that are there, up to the first that is not; the newest may have to wait for it. */
    void writeAnswered(PendingCommand newest, Reply answer, ReplyStream answers, ClientSession session) {
        if (pending.peek() != newest) {
            hold(newest, ReplyWriter.bytesOf(answer));
            return;
        }
        while (!pending.isEmpty()) {
            PendingCommand first = pending.peek();
            if (!first.isComplete()) {
                return;
            }
            pending.remove();
            heldBytes -= first.heldBytes();
            Reply reply = first.deliver();
            if (reply != null) {
                long before = answers.bytes();
                answers.write(reply, session.protocol());
                long size = answers.bytes() - before;
                largestAnswer =
                        (int) Math.min(Integer.MAX_VALUE, Math.max(size, largestAnswer - (largestAnswer >>> 3)));
            }
        }
    }

    /** Returns how many bytes the commands are in RESP that are not answered. */
    long unansweredBytes() {
        long bytes = 0;
        for (PendingCommand each : pending) {
            bytes += each.isComplete() ? 0 : each.wireBytes();
        }
        return bytes;
    }

    /** Returns the bytes of long requests that will not be answered, since the client has gone. */
    long unansweredRoomBytes() {
        return pending.stream()
                .filter(each -> !each.isComplete())
                .mapToLong(PendingCommand::roomBytes)
                .sum();
    }
}
