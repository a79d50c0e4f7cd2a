package io.murmur.redis.command.data;

import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.model.CacheSettings;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;

/**
 * Implements DBSIZE, FLUSHDB and FLUSHALL, which apply to whole databases on all nodes. A cluster client sends DBSIZE
 * to every master, so for such a client it counts only the slots of this node.
 */
record DatabaseCommands(Keyspace keyspace, Databases databases) implements CommandGroup {

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("dbsize", this::count);
        handlers.add("flushall", call -> flush(call, databases.allWritable(call)));
        handlers.add("flushdb", call -> flush(call, List.of(call.cache())));
    }

    private void count(CommandCall call) {
        FullKeyScan.FirstReply reply = new FullKeyScan.FirstReply(call);
        FullKeyScan.count(keyspace, reply, call.session().visibleSlots(), count -> reply.send(Reply.number(count)));
    }

    private void flush(CommandCall call, List<CacheSettings> caches) {
        CommandRequest request = call.request();
        checkSyntax(request.size() < 2 || (request.size() == 2 && (request.is(1, "ASYNC") || request.is(1, "SYNC"))));
        if (caches.isEmpty()) {
            call.reply(Reply.OK);
        } else {
            keyspace.clear(call.child(caches.getFirst(), call::reply), caches, () -> call.reply(Reply.OK));
        }
    }
}
