package io.murmur.redis.command.data;

import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.data.ExpiryUpdates.Condition;
import io.murmur.redis.command.data.ExpiryUpdates.TtlFormat;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPositions;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Implements EXPIRE, TTL, PERSIST and their variants. */
public final class ExpiryCommands implements CommandGroup {

    private final Keyspace keyspace;

    public ExpiryCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                expireCommand("expire", "1.0.0", "Sets a key's TTL in seconds.", ExpiryOption.EX),
                expireCommand("pexpire", "2.6.0", "Sets a key's TTL in milliseconds.", ExpiryOption.PX),
                expireCommand("expireat", "1.2.0", "Sets a key's expiry as Unix time in seconds.", ExpiryOption.EXAT),
                expireCommand(
                        "pexpireat", "2.6.0", "Sets a key's expiry as Unix time in milliseconds.", ExpiryOption.PXAT),
                ttlCommand("ttl", "1.0.0", "Returns a key's TTL in seconds.", TtlFormat.SECONDS_LEFT),
                ttlCommand("pttl", "2.6.0", "Returns a key's TTL in milliseconds.", TtlFormat.MILLIS_LEFT),
                ttlCommand(
                        "expiretime", "7.0.0", "Returns a key's expiry as Unix time in seconds.", TtlFormat.AT_SECOND),
                ttlCommand(
                        "pexpiretime",
                        "7.0.0",
                        "Returns a key's expiry as Unix time in milliseconds.",
                        TtlFormat.AT_MILLI),
                Command.writing("persist", 2, KeyPositions.ONE, "2.2.0", "Removes a key's TTL.", this::persist)
                        .with(Flag.FAST));
    }

    private Command expireCommand(String name, String since, String summary, ExpiryOption expiry) {
        return Command.writing(name, -3, KeyPositions.ONE, since, summary, call -> expire(call, expiry))
                .with(Flag.FAST);
    }

    private Command ttlCommand(String name, String since, String summary, TtlFormat format) {
        return Command.reading(name, 2, KeyPositions.ONE, since, summary, call -> ttl(call, format))
                .with(Flag.FAST);
    }

    private void expire(CommandCall call, ExpiryOption expiry) {
        CommandRequest request = call.request();
        Set<Condition> conditions = conditions(request);
        Expiry lifetime = expiry.parseForExpire(request, 2, keyspace);
        keyspace.update(call, request.argument(1), ExpiryUpdates.expire(lifetime, conditions), call::reply);
    }

    private static Set<Condition> conditions(CommandRequest request) {
        Set<Condition> conditions = EnumSet.noneOf(Condition.class);
        for (int index = 3; index < request.size(); index++) {
            Condition condition = condition(request, index);
            if (condition == null) {
                throw new CommandException("ERR Unsupported option " + request.text(index));
            }
            conditions.add(condition);
        }
        if (conditions.contains(Condition.NX) && conditions.size() > 1) {
            throw new CommandException("ERR NX and XX, GT or LT options at the same time are not compatible");
        }
        if (conditions.contains(Condition.GT) && conditions.contains(Condition.LT)) {
            throw new CommandException("ERR GT and LT options at the same time are not compatible");
        }
        return conditions;
    }

    private static @Nullable Condition condition(CommandRequest request, int index) {
        for (Condition candidate : Condition.values()) {
            if (request.is(index, candidate.name())) {
                return candidate;
            }
        }
        return null;
    }

    private void persist(CommandCall call) {
        keyspace.update(call, call.request().argument(1), ExpiryUpdates.persist(), call::reply);
    }

    private void ttl(CommandCall call, TtlFormat format) {
        keyspace.get(
                call,
                call.request().argument(1),
                found -> call.reply(
                        format.of(found == null ? null : ExpiringValue.keyExpiresAtMillis(found), keyspace)));
    }
}
