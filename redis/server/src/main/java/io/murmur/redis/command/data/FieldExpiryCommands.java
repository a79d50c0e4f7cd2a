package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.value;
import static io.murmur.redis.command.data.HashCommands.words;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.model.Cell;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;

/** Implements the commands for hash field expiry, such as HEXPIRE, HTTL, HGETEX and HSETEX. */
public final class FieldExpiryCommands implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<HashFields> hashes;

    public FieldExpiryCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
        this.hashes = new CollectionAccessor<>(keyspace, HashFields::of);
    }

    @Override
    public void register(CommandHandlers handlers) {
        new ElementExpiryCommands<>(keyspace, hashes, ElementClause.FIELDS, "h").register(handlers);
        handlers.add("hgetdel", this::getAndDelete);
        handlers.add("hgetex", this::getAndExpire);
        handlers.add("hsetex", this::setAndExpire);
    }

    private void getAndDelete(CommandCall call) {
        List<BinaryString> names = words(ElementClause.FIELDS.parseTrailing(call.request(), 2, 1));
        hashes.update(call, hash -> {
            hash.prefetch(names);
            hash.prefetchForChange(names);
            return Reply.arrayOf(names, name -> {
                Reply value = value(hash, name);
                hash.remove(name);
                return value;
            });
        });
    }

    private void getAndExpire(CommandCall call) {
        ElementOptions options = new ElementOptions(call, ElementClause.FIELDS, 1, keyspace);
        long now = options.nowMillis();
        List<BinaryString> names = words(options.elements());
        hashes.update(call, hash -> {
            hash.prefetchForExpiry(names, options.expiresAtMillis(null));
            return Reply.arrayOf(names, name -> {
                Reply value = value(hash, name);
                if (options.hasExpiryOption()) {
                    ElementExpiryCommands.expire(hash, name, options.expiresAtMillis(null), null, now);
                }
                return value;
            });
        });
    }

    private void setAndExpire(CommandCall call) {
        ElementOptions options = new ElementOptions(call, ElementClause.FIELDS, 2, keyspace);
        List<byte[]> pairs = options.elements();
        List<BinaryString> names = HashCommands.namesOfPairs(pairs);
        hashes.update(call, hash -> {
            hash.prefetchForExpiry(names, options.expiresAtMillis(null));
            if (!options.areMetBy(hash, names)) {
                return Reply.ZERO;
            }

            boolean hasExpired = options.hasExpired();
            boolean setsExpiry = !hasExpired && options.expiresAtMillis(null) != Cell.NEVER;
            for (int i = 0; i < names.size(); i++) {
                long expiresAtMillis = options.expiresAtMillis(hash.expiresAtMillis(names.get(i)));
                // A new expiry time is a separate change, with its own keyspace event.
                hash.put(names.get(i), pairs.get(2 * i + 1), hasExpired || setsExpiry ? Cell.NEVER : expiresAtMillis);
                if (setsExpiry) {
                    hash.expireAt(names.get(i), expiresAtMillis);
                }
            }
            if (hasExpired) {
                // Only Valkey has NX and XX, and it reports an expiry where Redis reports a deletion.
                names.forEach(options.hasKeyCondition() ? hash::expireNow : hash::remove);
            }
            return Reply.ONE;
        });
    }
}
