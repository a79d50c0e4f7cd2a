package io.murmur.simulation;

import static io.murmur.protocol.ClientRequest.TTL_NONE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import java.util.List;

/** Translates register actions into the requests of the Java client, and its replies into results. */
record RegisterRequests(Consistency plainLevel, Consistency serialLevel) {

    ClientLibrary.RequestFactory of(Key key, RegisterAction action) {
        return (id, epoch, deadline, origin) -> switch (action) {
            case RegisterAction.Read read -> new ClientRequest.Get(id, epoch, deadline, key, level(read.atomic()));
            case RegisterAction.Write write ->
                new ClientRequest.Put(
                        id,
                        epoch,
                        deadline,
                        key,
                        value(write.value()),
                        ttl(write.timeToLiveMillis()),
                        level(write.atomic()),
                        false,
                        false,
                        origin,
                        List.of());
            case RegisterAction.Delete delete ->
                new ClientRequest.Delete(id, epoch, deadline, key, level(delete.atomic()), false, false, origin);
            case RegisterAction.Clear ignored ->
                new ClientRequest.Clear(id, epoch, deadline, key.cache(), origin, plainLevel);
            default ->
                new ClientRequest.AtomicUpdate(
                        id, epoch, deadline, key, operationOf(action), false, origin, List.of(), serialLevel);
        };
    }

    private Consistency level(boolean isAtomic) {
        return isAtomic ? serialLevel : plainLevel;
    }

    private static AtomicOperation operationOf(RegisterAction action) {
        return switch (action) {
            case RegisterAction.Increment it -> new AtomicOperation.Increment(it.by(), TTL_NONE);
            case RegisterAction.CompareAndSet it ->
                it.expected() == null
                        ? new AtomicOperation.PutIfAbsent(value(it.replacement()), TTL_NONE)
                        : new AtomicOperation.CompareAndSet(value(it.expected()), value(it.replacement()), TTL_NONE);
            case RegisterAction.PutIfAbsent it ->
                new AtomicOperation.PutIfAbsent(value(it.value()), ttl(it.timeToLiveMillis()));
            case RegisterAction.GetAndSet it ->
                new AtomicOperation.GetAndPut(value(it.value()), ttl(it.timeToLiveMillis()));
            case RegisterAction.Remove ignored -> new AtomicOperation.GetAndRemove();
            default -> throw new IllegalArgumentException("the Java client has no such operation: " + action);
        };
    }

    static Result resultOf(RegisterAction action, ClientLibrary.Outcome outcome) {
        ClientReply.Result result = ClientProcess.resultOf(outcome.reply());
        return switch (result) {
            case null -> failed("no reply", outcome.effectOf(null));
            case ClientReply.Failed it -> failed(it.failure().name(), outcome.effectOf(it.failure()));
            case ClientReply.Value it -> new Done(SimulatedClient.read(it).value());
            case ClientReply.Written ignored -> new Done(null);
            case ClientReply.Changed it
            when it.applied() && action instanceof RegisterAction.CompareAndSet set -> new Done(set.expected());
            case ClientReply.Changed it ->
                new Done(it.value() == null ? null : new String(it.value().bytes(), UTF_8));
            default -> throw new IllegalStateException("not a reply to " + action + ": " + result);
        };
    }

    private static Result failed(String reason, Failure.Effect effect) {
        return effect == Failure.Effect.NONE ? new NotDone(reason) : new Unknown(reason);
    }

    private static TypedValue value(String text) {
        return TypedValue.string(text.getBytes(UTF_8));
    }

    private static long ttl(long millis) {
        return millis == RegisterAction.FOREVER ? TTL_NONE : millis;
    }
}
