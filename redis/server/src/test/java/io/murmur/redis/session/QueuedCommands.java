package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.function.Consumer;

/** What a connection does with commands between MULTI and EXEC. */
public final class QueuedCommands {

    private static final Transaction.Room ROOM = new Transaction.Room(Long.MAX_VALUE);

    private QueuedCommands() {}

    /** Queues a command if it is to be, and returns whether it was. */
    public static boolean take(ClientSession session, Command command, CommandRequest request, Consumer<Reply> then) {
        Transaction transaction = session.transaction();
        if (!transaction.takes(command)) {
            return false;
        }
        ResolvedCommand resolved = new ResolvedCommand(command, request, Levels.OF_CACHE, session.cache(), new int[0]);
        then.accept(transaction.queue(resolved, ROOM));
        return true;
    }
}
