package io.murmur.redis.command.stream;

import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.KeyPositions;
import java.util.List;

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
    public List<Command> commands() {
        KeyPositions key = KeyPositions.ONE;
        return List.of(
                Command.writing("xadd", -5, key, "5.0.0", "Appends an entry to a stream.", entries::add)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.writing("xtrim", -4, key, "5.0.0", "Removes the oldest entries.", entries::trim),
                Command.writing("xdel", -3, key, "5.0.0", "Deletes entries by ID.", deletions::delete)
                        .with(Flag.FAST),
                Command.writing(
                                "xdelex",
                                -5,
                                key,
                                "8.2.0",
                                "Deletes entries by ID, with a policy for those that groups still need.",
                                deletions::deleteWithPolicy)
                        .with(Flag.FAST),
                Command.writing(
                                "xackdel",
                                -6,
                                key,
                                "8.2.0",
                                "Acknowledges pending entries and deletes them.",
                                deletions::acknowledgeAndDelete)
                        .with(Flag.FAST),
                Command.writing("xsetid", -3, key, "5.0.0", "Sets a stream's last ID.", entries::setId)
                        .with(Flag.DENYOOM, Flag.FAST),
                Command.reading("xlen", 2, key, "5.0.0", "Returns the number of entries.", entries::length)
                        .with(Flag.FAST),
                Command.reading(
                        "xrange",
                        -4,
                        key,
                        "5.0.0",
                        "Returns the entries in a range of IDs.",
                        call -> entries.range(call, false)),
                Command.reading(
                        "xrevrange",
                        -4,
                        key,
                        "5.0.0",
                        "Returns the entries in a range of IDs, newest first.",
                        call -> entries.range(call, true)),
                Command.reading(
                                "xread",
                                -4,
                                KeyPositions.STREAMS,
                                "5.0.0",
                                "Returns the entries after an ID, optionally blocking until one exists.",
                                reads::read)
                        .with(Flag.BLOCKING, Flag.MOVABLEKEYS),
                Command.readWrite(
                                "xreadgroup",
                                -7,
                                KeyPositions.STREAMS,
                                "5.0.0",
                                "Delivers new or pending entries to a consumer, optionally blocking.",
                                reads::readGroup)
                        .with(Flag.BLOCKING, Flag.MOVABLEKEYS),
                Command.writing("xack", -4, key, "5.0.0", "Acknowledges pending entries.", pending::acknowledge)
                        .with(Flag.FAST),
                Command.writing("xnack", -7, key, "8.8.0", "Releases pending entries for redelivery.", pending::release)
                        .with(Flag.FAST),
                Command.reading("xpending", -3, key, "5.0.0", "Reports a group's pending entries.", pending::report),
                Command.readWrite("xclaim", -6, key, "5.0.0", "Transfers pending entries by ID.", claims::claim)
                        .with(Flag.FAST),
                Command.readWrite("xautoclaim", -6, key, "6.2.0", "Transfers idle pending entries.", claims::autoClaim)
                        .with(Flag.FAST),
                Command.container("xgroup", "5.0.0", "Manages consumer groups.", groupSubcommands()),
                Command.container("xinfo", "5.0.0", "Describes streams and their groups.", infoSubcommands()));
    }

    private List<Command> groupSubcommands() {
        KeyPositions key = KeyPositions.AFTER_SUBCOMMAND;
        return List.of(
                Command.writing("xgroup|create", -5, key, "5.0.0", "Creates a consumer group.", groups::create)
                        .with(Flag.DENYOOM),
                Command.writing("xgroup|setid", -5, key, "5.0.0", "Sets a group's last delivered ID.", groups::setId),
                Command.writing("xgroup|destroy", 4, key, "5.0.0", "Deletes a consumer group.", groups::destroy),
                Command.writing("xgroup|createconsumer", 5, key, "6.2.0", "Creates a consumer.", groups::createConsumer)
                        .with(Flag.DENYOOM),
                Command.writing("xgroup|delconsumer", 5, key, "5.0.0", "Deletes a consumer.", groups::deleteConsumer),
                Command.help(
                        "xgroup",
                        "5.0.0",
                        "CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
                        "    Create a group that receives the entries after the ID. MKSTREAM creates a missing stream.",
                        "SETID <key> <group> <id|$> [ENTRIESREAD <count>]",
                        "    Continue the group's deliveries after the ID.",
                        "DESTROY <key> <group>",
                        "    Delete the group with its consumers and pending entries.",
                        "CREATECONSUMER <key> <group> <consumer>",
                        "    Add a consumer to the group.",
                        "DELCONSUMER <key> <group> <consumer>",
                        "    Delete the consumer with its pending entries."));
    }

    private List<Command> infoSubcommands() {
        KeyPositions key = KeyPositions.AFTER_SUBCOMMAND;
        return List.of(
                Command.reading("xinfo|stream", -3, key, "5.0.0", "Describes a stream.", info::stream),
                Command.reading("xinfo|groups", 3, key, "5.0.0", "Lists a stream's consumer groups.", info::groups),
                Command.reading("xinfo|consumers", 4, key, "5.0.0", "Lists a group's consumers.", info::consumers),
                Command.help(
                        "xinfo",
                        "5.0.0",
                        "STREAM <key> [FULL [COUNT <count>]]",
                        "    Describe the stream. FULL adds entries, groups, consumers and pending entries.",
                        "GROUPS <key>",
                        "    List the stream's consumer groups.",
                        "CONSUMERS <key> <group>",
                        "    List the group's consumers."));
    }
}
