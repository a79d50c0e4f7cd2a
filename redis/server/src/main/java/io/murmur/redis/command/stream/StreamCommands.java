package io.murmur.redis.command.stream;

import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;

/** Defines the stream commands of Redis 8 and Valkey 9. */
public final class StreamCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final KeyWaiters waiters;

    /** The maximum size of an entry. */
    private final int maxBytes;

    public StreamCommands(Keyspace keyspace, KeyWaiters waiters, int maxBytes) {
        this.keyspace = keyspace;
        this.waiters = waiters;
        this.maxBytes = maxBytes;
    }

    @Override
    public void register(CommandHandlers handlers) {
        StreamAccessor streams = new StreamAccessor(keyspace);
        EntryCommands entries = new EntryCommands(streams, maxBytes);
        DeleteCommands deletions = new DeleteCommands(streams);
        ReadCommands reads = new ReadCommands(keyspace, streams, waiters);
        GroupCommands groups = new GroupCommands(streams);
        PendingCommands pending = new PendingCommands(streams);
        ClaimCommands claims = new ClaimCommands(streams);
        InfoCommands info = new InfoCommands(streams);

        handlers.add("xadd", entries::add);
        handlers.add("xtrim", entries::trim);
        handlers.add("xdel", deletions::delete);
        handlers.add("xdelex", deletions::deleteWithPolicy);
        handlers.add("xackdel", deletions::acknowledgeAndDelete);
        handlers.add("xsetid", entries::setId);
        handlers.add("xlen", entries::length);
        handlers.add("xrange", call -> entries.range(call, false));
        handlers.add("xrevrange", call -> entries.range(call, true));
        handlers.add("xread", reads::read);
        handlers.add("xreadgroup", reads::readGroup);
        handlers.add("xack", pending::acknowledge);
        handlers.add("xnack", pending::release);
        handlers.add("xpending", pending::report);
        handlers.add("xclaim", claims::claim);
        handlers.add("xautoclaim", claims::autoClaim);
        handlers.add("xgroup|create", groups::create);
        handlers.add("xgroup|setid", groups::setId);
        handlers.add("xgroup|destroy", groups::destroy);
        handlers.add("xgroup|createconsumer", groups::createConsumer);
        handlers.add("xgroup|delconsumer", groups::deleteConsumer);
        handlers.add("xinfo|stream", info::stream);
        handlers.add("xinfo|groups", info::groups);
        handlers.add("xinfo|consumers", info::consumers);
    }
}
