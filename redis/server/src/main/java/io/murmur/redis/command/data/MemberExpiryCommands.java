package io.murmur.redis.command.data;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.Objects;

/** Implements the commands for set member expiry, such as SEXPIRE, STTL and SADDEX. */
public final class MemberExpiryCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<MemberSet> sets;

    public MemberExpiryCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.sets = new CollectionAccessor<>(keyspace, MemberSet::of);
    }

    @Override
    public void register(CommandHandlers handlers) {
        new ElementExpiryCommands<>(keyspace, sets, ElementClause.MEMBERS, "s").register(handlers);
        handlers.add("saddex", this::add);
    }

    private void add(CommandCall call) {
        ElementOptions options = new ElementOptions(call, ElementClause.MEMBERS, 1, keyspace);
        List<BinaryString> members =
                options.elements().stream().map(BinaryString::new).toList();
        sets.update(call, set -> {
            set.prefetchForExpiry(members, options.expiresAtMillis(null));
            if (!options.areMetBy(set, members)) {
                return Reply.ZERO;
            }
            if (options.hasExpired()) {
                members.forEach(set::remove);
                return Reply.ONE;
            }
            for (BinaryString member : members) {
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
