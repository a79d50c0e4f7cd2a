package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.words;
import static io.murmur.redis.resp.CommandException.check;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.model.Cell;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.data.ExpiryUpdates.Condition;
import io.murmur.redis.command.data.ExpiryUpdates.TtlFormat;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Implements the expiry commands that hash fields and set members share, such as HEXPIRE and SEXPIRE.
 *
 * @param <C> the collection type
 */
final class ElementExpiryCommands<C extends ExpiringElements<?>> implements CommandGroup {

    private final Keyspace keyspace;
    private final CollectionAccessor<C> collections;
    private final ElementClause names;

    /** The prefix of the command names, "h" or "s". */
    private final String prefix;

    ElementExpiryCommands(Keyspace keyspace, CollectionAccessor<C> collections, ElementClause names, String prefix) {
        this.keyspace = keyspace;
        this.collections = collections;
        this.names = names;
        this.prefix = prefix;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add(prefix + "expire", call -> expire(call, ExpiryOption.EX));
        handlers.add(prefix + "pexpire", call -> expire(call, ExpiryOption.PX));
        handlers.add(prefix + "expireat", call -> expire(call, ExpiryOption.EXAT));
        handlers.add(prefix + "pexpireat", call -> expire(call, ExpiryOption.PXAT));
        handlers.add(prefix + "ttl", call -> ttl(call, TtlFormat.SECONDS_LEFT));
        handlers.add(prefix + "pttl", call -> ttl(call, TtlFormat.MILLIS_LEFT));
        handlers.add(prefix + "expiretime", call -> ttl(call, TtlFormat.AT_SECOND));
        handlers.add(prefix + "pexpiretime", call -> ttl(call, TtlFormat.AT_MILLI));
        handlers.add(prefix + "persist", this::persist);
    }

    private void expire(CommandCall call, ExpiryOption expiry) {
        CommandRequest request = call.request();
        long now = keyspace.wallMillis(call);
        long next = expiry.parseForElement(call, 2, keyspace, now);
        @Nullable Condition[] condition = {null};
        String countError = "ERR Parameter `num" + names.name().charAt(0)
                + names.name().substring(1).toLowerCase(Locale.ROOT) + "` should be greater than 0";
        List<BinaryString> elements = words(names.parseWithOptions(request, 3, 1, countError, index -> {
            Condition given = request.option(index, Condition.values());
            if (given == null) {
                return -1;
            }
            check(condition[0] == null, "ERR Multiple condition flags specified");
            condition[0] = given;
            return index;
        }));
        collections.update(call, collection -> {
            collection.prefetchForExpiry(elements, next);
            return Reply.arrayOf(elements, name -> expire(collection, name, next, condition[0], now));
        });
    }

    /**
     * Sets an element's expiry. Replies as HEXPIRE does: -2 if absent, 0 if the condition fails, 1 if set, 2 if
     * deleted.
     */
    static Reply expire(
            ExpiringElements<?> collection,
            BinaryString name,
            long nextMillis,
            @Nullable Condition condition,
            long nowMillis) {
        Long previous = collection.expiresAtMillis(name);
        if (previous == null) {
            return Reply.number(-2);
        }
        if (condition != null && !condition.isMetBy(previous, nextMillis)) {
            return Reply.ZERO;
        }
        if (nextMillis <= nowMillis) {
            collection.remove(name);
            return Reply.number(2);
        }
        // Setting the same time again is a write, which WATCH detects.
        if (nextMillis != Cell.NEVER || previous != Cell.NEVER) {
            collection.expireAt(name, nextMillis);
        }
        return Reply.ONE;
    }

    private void ttl(CommandCall call, TtlFormat format) {
        List<BinaryString> elements = words(names.parseTrailing(call.request(), 2, 1));
        collections.read(call, collection -> {
            collection.prefetchNames(elements);
            long now = keyspace.wallMillis(call);
            return Reply.arrayOf(elements, name -> format.of(collection.expiresAtMillis(name), keyspace, now));
        });
    }

    private void persist(CommandCall call) {
        List<BinaryString> elements = words(names.parseTrailing(call.request(), 2, 1));
        collections.update(call, collection -> {
            collection.prefetchForChange(elements);
            return Reply.arrayOf(elements, name -> {
                Long previous = collection.expiresAtMillis(name);
                if (previous == null || previous == Cell.NEVER) {
                    return Reply.number(previous == null ? -2 : -1);
                }
                collection.expireAt(name, Cell.NEVER);
                return Reply.ONE;
            });
        });
    }
}
