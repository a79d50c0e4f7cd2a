package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.changing;
import static io.murmur.redis.command.data.HashCommands.value;
import static io.murmur.redis.command.data.HashCommands.writing;
import static io.murmur.redis.command.data.PartExpiryCommands.each;

import io.murmur.model.Cell;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.value.HashFields;
import io.murmur.redis.value.Word;
import java.util.ArrayList;
import java.util.List;

/** HEXPIRE, HTTL, HGETEX, HSETEX and the like: when fields of hashes expire. */
public final class FieldExpiryCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionKeys<HashFields> hashes;

    public FieldExpiryCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.hashes = new CollectionKeys<>(keyspace, HashFields::of);
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.HASH;
    }

    @Override
    public List<Command> commands() {
        List<Command> commands =
                new ArrayList<>(new PartExpiryCommands<>(keyspace, hashes, PartNames.FIELDS, "h", "7.4.0").commands());
        commands.add(changing("hgetdel", -5, "8.0.0", "Deletes fields and returns what they held.", this::getAndDelete)
                .with(Flag.FAST));
        commands.add(changing("hgetex", -5, "8.0.0", "Returns fields, and sets when they expire.", this::getAndExpire)
                .with(Flag.FAST));
        commands.add(writing("hsetex", -6, "8.0.0", "Sets fields, and when they expire.", this::setAndExpire)
                .with(Flag.DENYOOM, Flag.FAST));
        return commands;
    }

    private void getAndDelete(CommandCall call) {
        List<byte[]> names = PartNames.FIELDS.toTheEnd(call.request(), 2, 1);
        hashes.change(
                call,
                hash -> each(names, name -> {
                    Reply value = value(hash, name);
                    hash.remove(name);
                    return value;
                }));
    }

    private void getAndExpire(CommandCall call) {
        PartOptions options = new PartOptions(call.request(), PartNames.FIELDS, 1, keyspace);
        long now = keyspace.wallMillis();
        List<byte[]> names = options.named();
        hashes.change(
                call,
                hash -> each(names, name -> {
                    Reply value = value(hash, name);
                    if (options.isTimed()) {
                        PartExpiryCommands.expire(hash, name, options.expiresAtMillis(null), null, now);
                    }
                    return value;
                }));
    }

    private void setAndExpire(CommandCall call) {
        PartOptions options = new PartOptions(call.request(), PartNames.FIELDS, 2, keyspace);
        List<byte[]> pairs = options.named();
        List<Word> names = new ArrayList<>();
        for (int i = 0; i < pairs.size(); i += 2) {
            names.add(new Word(pairs.get(i)));
        }
        hashes.change(call, hash -> {
            if (!options.areMetBy(hash, names)) {
                return Reply.ZERO;
            }
            if (options.hasExpired()) {
                names.forEach(hash::remove);
                return Reply.ONE;
            }
            for (int i = 0; i < names.size(); i++) {
                long expiresAtMillis = options.expiresAtMillis(hash.expiresAtMillis(names.get(i)));
                hash.put(names.get(i), pairs.get(2 * i + 1), Cell.NEVER);
                if (expiresAtMillis != Cell.NEVER) {
                    hash.expireAt(names.get(i), expiresAtMillis);
                }
            }
            return Reply.ONE;
        });
    }
}
