package io.murmur.redis.command.stream;

import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;

/** Defines the stream commands of Redis 8 and Valkey 9. */
public final class StreamCommands implements CommandGroup {

    private final EntryCommands entries;
    private final DeleteCommands deletions;
    private final ReadCommands reads;
    private final GroupCommands groups;
    private final PendingCommands pending;
    private final ClaimCommands claims;
    private final InfoCommands info;

    /**
     * Creates the commands.
     *
     * @param maxBytes the maximum size of an entry
     */
    public StreamCommands(Keyspace keyspace, KeyWaiters waiters, int maxBytes) {
        StreamAccessor streams = new StreamAccessor(keyspace);
        this.entries = new EntryCommands(streams, maxBytes);
        this.deletions = new DeleteCommands(streams);
        this.reads = new ReadCommands(keyspace, streams, waiters);
        this.groups = new GroupCommands(streams);
        this.pending = new PendingCommands(streams);
        this.claims = new ClaimCommands(streams);
        this.info = new InfoCommands(streams);
    }

    @Override
    public void register(CommandHandlers handlers) {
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
