package io.murmur.redis.command.data;

import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.data.ExpiryUpdates.Condition;
import io.murmur.redis.command.data.ExpiryUpdates.TtlFormat;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandCall;
import java.util.EnumSet;
import java.util.Set;

/** Implements EXPIRE, TTL, PERSIST and their variants. */
public final class ExpiryCommands implements CommandGroup {

    private final Keyspace keyspace;

    public ExpiryCommands(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("expire", call -> expire(call, ExpiryOption.EX));
        handlers.add("pexpire", call -> expire(call, ExpiryOption.PX));
        handlers.add("expireat", call -> expire(call, ExpiryOption.EXAT));
        handlers.add("pexpireat", call -> expire(call, ExpiryOption.PXAT));
        handlers.add("ttl", call -> ttl(call, TtlFormat.SECONDS_LEFT));
        handlers.add("pttl", call -> ttl(call, TtlFormat.MILLIS_LEFT));
        handlers.add("expiretime", call -> ttl(call, TtlFormat.AT_SECOND));
        handlers.add("pexpiretime", call -> ttl(call, TtlFormat.AT_MILLI));
        handlers.add("persist", this::persist);
    }

    private void expire(CommandCall call, ExpiryOption expiry) {
        CommandRequest request = call.request();
        Set<Condition> conditions = conditions(request);
        Expiry lifetime = expiry.parseForExpire(call, 2, keyspace);
        keyspace.update(call, request.argument(1), ExpiryUpdates.expire(lifetime, conditions), call::reply);
    }

    private static Set<Condition> conditions(CommandRequest request) {
        Set<Condition> conditions = EnumSet.noneOf(Condition.class);
        for (int index = 3; index < request.size(); index++) {
            Condition condition = request.option(index, Condition.values());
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

    private void persist(CommandCall call) {
        keyspace.update(call, call.request().argument(1), ExpiryUpdates.persist(), call::reply);
    }

    private void ttl(CommandCall call, TtlFormat format) {
        keyspace.get(
                call,
                call.request().argument(1),
                found -> call.reply(format.of(
                        found == null ? null : ExpiringValue.keyExpiresAtMillis(found),
                        keyspace,
                        keyspace.wallMillis(call))));
    }
}
