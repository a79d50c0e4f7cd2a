package io.murmur.redis.command.data;

import static io.murmur.redis.command.data.HashCommands.words;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.model.Cell;
import io.murmur.redis.command.data.ExpiryUpdates.Condition;
import io.murmur.redis.command.data.ExpiryUpdates.TtlFormat;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Implements the expiry commands that hash fields and set members share, such as HEXPIRE and SEXPIRE.
 *
 * @param <C> the collection type
 */
final class ElementExpiryCommands<C extends ExpiringElements<?>> {

    private final Keyspace keyspace;
    private final CollectionAccessor<C> collections;
    private final ElementClause names;
    private final String prefix;
    private final String since;

    /**
     * Creates the commands for one collection type.
     *
     * @param prefix the prefix of the command names, "h" or "s"
     * @param since the Redis version that introduced the commands
     */
    ElementExpiryCommands(
            Keyspace keyspace, CollectionAccessor<C> collections, ElementClause names, String prefix, String since) {
        this.keyspace = keyspace;
        this.collections = collections;
        this.names = names;
        this.prefix = prefix;
        this.since = since;
    }

    List<Command> commands() {
        String noun = names.name().toLowerCase(Locale.ROOT);
        return List.of(
                expireCommand("expire", "Sets the TTL of " + noun + " in seconds.", ExpiryOption.EX),
                expireCommand("pexpire", "Sets the TTL of " + noun + " in milliseconds.", ExpiryOption.PX),
                expireCommand(
                        "expireat", "Sets the expiry of " + noun + " as Unix time in seconds.", ExpiryOption.EXAT),
                expireCommand(
                        "pexpireat",
                        "Sets the expiry of " + noun + " as Unix time in milliseconds.",
                        ExpiryOption.PXAT),
                ttlCommand("ttl", "Returns the TTL of " + noun + " in seconds.", TtlFormat.SECONDS_LEFT),
                ttlCommand("pttl", "Returns the TTL of " + noun + " in milliseconds.", TtlFormat.MILLIS_LEFT),
                ttlCommand(
                        "expiretime",
                        "Returns the expiry of " + noun + " as Unix time in seconds.",
                        TtlFormat.AT_SECOND),
                ttlCommand(
                        "pexpiretime",
                        "Returns the expiry of " + noun + " as Unix time in milliseconds.",
                        TtlFormat.AT_MILLI),
                HashCommands.writing(prefix + "persist", -5, since, "Removes the TTL of " + noun + ".", this::persist)
                        .with(Flag.FAST));
    }

    private Command expireCommand(String name, String summary, ExpiryOption expiry) {
        return HashCommands.writing(prefix + name, -6, since, summary, call -> expire(call, expiry))
                .with(Flag.FAST);
    }

    private Command ttlCommand(String name, String summary, TtlFormat format) {
        return HashCommands.reading(prefix + name, -5, since, summary, call -> ttl(call, format))
                .with(Flag.FAST);
    }

    private void expire(CommandCall call, ExpiryOption expiry) {
        CommandRequest request = call.request();
        long next = expiry.parseForElement(request, 2, keyspace);
        @Nullable Condition[] condition = {null};
        String countError = "ERR Parameter `num" + names.name().charAt(0)
                + names.name().substring(1).toLowerCase(Locale.ROOT) + "` should be greater than 0";
        List<BinaryString> elements = words(names.parseWithOptions(request, 3, 1, countError, index -> {
            for (Condition candidate : Condition.values()) {
                if (request.is(index, candidate.name())) {
                    if (condition[0] != null) {
                        throw new CommandException("ERR Multiple condition flags specified");
                    }
                    condition[0] = candidate;
                    return index;
                }
            }
            return -1;
        }));
        collections.update(call, collection -> {
            collection.prefetchForExpiry(elements, next);
            return Reply.arrayOf(elements, name -> expire(collection, name, next, condition[0], keyspace.wallMillis()));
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
            return Reply.arrayOf(elements, name -> format.of(collection.expiresAtMillis(name), keyspace));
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
