package io.murmur.node.redis.command;

import static io.murmur.node.redis.command.HashCommands.writing;

import io.murmur.node.redis.Command;
import io.murmur.node.redis.Command.Flag;
import io.murmur.node.redis.CommandCall;
import io.murmur.node.redis.CommandFamily;
import io.murmur.node.redis.CommandGroup;
import io.murmur.node.redis.Keyspace;
import io.murmur.node.redis.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** SEXPIRE, STTL, SADDEX and the like: when members of sets expire. */
public final class MemberExpiryCommands implements CommandGroup {

    private static final String SINCE = "8.12.0";

    private final Keyspace keyspace;
    private final CollectionKeys<MemberSet> sets;

    public MemberExpiryCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.sets = new CollectionKeys<>(keyspace, MemberSet::of);
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SET;
    }

    @Override
    public List<Command> commands() {
        List<Command> commands =
                new ArrayList<>(new PartExpiryCommands<>(keyspace, sets, PartNames.MEMBERS, "s", SINCE).commands());
        commands.add(writing("saddex", -5, SINCE, "Adds members, and sets when they expire.", this::add)
                .with(Flag.DENYOOM, Flag.FAST));
        return commands;
    }

    private void add(CommandCall call) {
        PartOptions options = new PartOptions(call.request(), PartNames.MEMBERS, 1, keyspace.wallMillis());
        List<Word> members = options.named().stream().map(Word::new).toList();
        sets.change(call, set -> {
            if (!options.areMetBy(set, members)) {
                return Reply.ZERO;
            }
            if (options.hasExpired()) {
                members.forEach(set::remove);
                return Reply.ONE;
            }
            for (Word member : members) {
                long next = options.expiresAtMillis(set.expiresAtMillis(member));
                set.add(member);
                if (next != (long) Objects.requireNonNull(set.expiresAtMillis(member))) {
                    set.expireAt(member, next);
                }
            }
            return Reply.ONE;
        });
    }
}
