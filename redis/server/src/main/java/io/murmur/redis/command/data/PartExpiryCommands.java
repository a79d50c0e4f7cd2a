package io.murmur.redis.command.data;

import io.murmur.model.Cell;
import io.murmur.redis.command.data.ExpiryChanges.Condition;
import io.murmur.redis.command.data.ExpiryChanges.Form;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.value.TimedParts;
import io.murmur.redis.value.Word;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * HEXPIRE, HTTL, HPERSIST and the like, and the same for members of sets: when parts of a collection expire.
 *
 * @param <C> the collection
 */
final class PartExpiryCommands<C extends TimedParts<?>> {

    private final Keyspace keyspace;
    private final CollectionKeys<C> collections;
    private final PartNames names;
    private final String letter;
    private final String since;

    /**
     * @param letter that all names of commands begin with
     * @param since the version of Redis that had them first
     */
    PartExpiryCommands(Keyspace keyspace, CollectionKeys<C> collections, PartNames names, String letter, String since) {
        this.keyspace = keyspace;
        this.collections = collections;
        this.names = names;
        this.letter = letter;
        this.since = since;
    }

    List<Command> commands() {
        String parts = names.name().toLowerCase(Locale.ROOT);
        return List.of(
                expiring("expire", "Sets in how many seconds " + parts + " expire.", Expiry.EX),
                expiring("pexpire", "Sets in how many milliseconds " + parts + " expire.", Expiry.PX),
                expiring("expireat", "Sets at which second " + parts + " expire.", Expiry.EXAT),
                expiring("pexpireat", "Sets at which millisecond " + parts + " expire.", Expiry.PXAT),
                telling("ttl", "Returns in how many seconds " + parts + " expire.", Form.SECONDS_LEFT),
                telling("pttl", "Returns in how many milliseconds " + parts + " expire.", Form.MILLIS_LEFT),
                telling("expiretime", "Returns at which second " + parts + " expire.", Form.AT_SECOND),
                telling("pexpiretime", "Returns at which millisecond " + parts + " expire.", Form.AT_MILLI),
                HashCommands.writing(letter + "persist", -5, since, "Has " + parts + " never expire.", this::persist)
                        .with(Flag.FAST));
    }

    private Command expiring(String name, String summary, Expiry expiry) {
        return HashCommands.writing(letter + name, -6, since, summary, call -> expire(call, expiry))
                .with(Flag.FAST);
    }

    private Command telling(String name, String summary, Form form) {
        return HashCommands.reading(letter + name, -5, since, summary, call -> tell(call, form))
                .with(Flag.FAST);
    }

    /** Returns the answers for each part that is named. */
    static Reply each(List<byte[]> names, Function<Word, Reply> told) {
        return new Reply.Items(
                names.stream().map(name -> told.apply(new Word(name))).toList());
    }

    private void expire(CommandCall call, Expiry expiry) {
        CommandRequest request = call.request();
        long next = expiry.ofPart(request, 2, keyspace);
        @Nullable Condition[] condition = {null};
        String noCount = "ERR Parameter `num" + names.name().charAt(0)
                + names.name().substring(1).toLowerCase(Locale.ROOT) + "` should be greater than 0";
        List<byte[]> named = names.among(request, 3, 1, noCount, place -> {
            for (Condition one : Condition.values()) {
                if (request.is(place, one.name())) {
                    if (condition[0] != null) {
                        throw new CommandRefusal("ERR Multiple condition flags specified");
                    }
                    condition[0] = one;
                    return place;
                }
            }
            return -1;
        });
        collections.change(
                call,
                collection -> each(named, name -> expire(collection, name, next, condition[0], keyspace.wallMillis())));
    }

    /** Has a part expire, and returns what became of it, as HEXPIRE tells it. */
    static Reply expire(
            TimedParts<?> collection, Word name, long nextMillis, @Nullable Condition condition, long nowMillis) {
        Long former = collection.expiresAtMillis(name);
        if (former == null) {
            return Reply.number(-2);
        }
        if (condition != null && !condition.isMetBy(former, nextMillis)) {
            return Reply.ZERO;
        }
        if (nextMillis <= nowMillis) {
            collection.remove(name);
            return Reply.number(2);
        }
        // Setting the same time again is a write, which WATCH detects.
        if (nextMillis != Cell.NEVER || former != Cell.NEVER) {
            collection.expireAt(name, nextMillis);
        }
        return Reply.ONE;
    }

    private void tell(CommandCall call, Form form) {
        List<byte[]> named = names.toTheEnd(call.request(), 2, 1);
        collections.read(call, collection -> each(named, name -> form.of(collection.expiresAtMillis(name), keyspace)));
    }

    private void persist(CommandCall call) {
        List<byte[]> named = names.toTheEnd(call.request(), 2, 1);
        collections.change(
                call,
                collection -> each(named, name -> {
                    Long former = collection.expiresAtMillis(name);
                    if (former == null || former == Cell.NEVER) {
                        return Reply.number(former == null ? -2 : -1);
                    }
                    collection.expireAt(name, Cell.NEVER);
                    return Reply.ONE;
                }));
    }
}
