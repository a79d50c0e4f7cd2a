package io.murmur.scenarios;

import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.PaddedText;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.Clear;
import io.murmur.simulation.register.RegisterAction.Delete;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterAction.Write;
import io.murmur.simulation.register.RegisterEffect;
import io.murmur.simulation.register.RegisterEffect.Expiry;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.TransactionView;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Translates the register actions of a linearizability test into requests to a node's engine. */
final class AtomicCalls {

    private static final Requester CONNECTED_CLIENT = () -> true;

    private final Engine engine;
    private final NodeEnvironment environment;
    private final boolean usesSerialGets;
    private final Consistency serialLevel;
    private final Consistency plainLevel;

    /**
     * Creates an adapter that runs register actions on {@code engine}.
     *
     * @param usesSerialGets whether reads are gets at SERIAL. Otherwise they are atomic operations that change nothing
     *     and preempt the operations in flight
     * @param isLocal whether to use LOCAL_SERIAL and LOCAL_QUORUM instead of SERIAL and QUORUM
     */
    AtomicCalls(Engine engine, NodeEnvironment environment, boolean usesSerialGets, boolean isLocal) {
        this(
                engine,
                environment,
                usesSerialGets,
                isLocal ? Consistency.LOCAL_SERIAL : Consistency.SERIAL,
                isLocal ? Consistency.LOCAL_QUORUM : Consistency.QUORUM);
    }

    /** Creates an adapter with the given levels for atomic actions and for all others. */
    AtomicCalls(
            Engine engine,
            NodeEnvironment environment,
            boolean usesSerialGets,
            Consistency serialLevel,
            Consistency plainLevel) {
        this.serialLevel = serialLevel;
        this.plainLevel = plainLevel;
        this.usesSerialGets = usesSerialGets;
        this.engine = engine;
        this.environment = environment;
    }

    private void request(ClientRequest request, Consumer<Result> callback) {
        engine.call(
                request,
                environment.clock().monotonicNanos(),
                CONNECTED_CLIENT,
                environment.shard(),
                reply -> callback.accept(result(reply)));
    }

    /** Runs a plain read. */
    void get(Key key, long deadlineNanos, Consumer<Result> callback) {
        request(new ClientRequest.Get(0, 0, deadlineNanos, key, plainLevel), callback);
    }

    /**
     * Runs an atomic operation on a key.
     *
     * @param origin identifies the operation across retries, or null if it is never retried
     */
    void call(
            Key key,
            RegisterAction action,
            long deadlineNanos,
            @Nullable IdempotencyKey origin,
            Consumer<Result> callback) {
        switch (action) {
            case Write write
            when !write.atomic() ->
                request(
                        new ClientRequest.Put(
                                0,
                                0,
                                deadlineNanos,
                                key,
                                TypedValue.string(bytes(write.value())),
                                write.timeToLiveMillis() > 0 ? write.timeToLiveMillis() : ClientRequest.TTL_NONE,
                                plainLevel,
                                false,
                                false,
                                origin,
                                List.of()),
                        callback);
            case Delete delete
            when !delete.atomic() ->
                request(new ClientRequest.Delete(0, 0, deadlineNanos, key, plainLevel, false, false, origin), callback);
            case Read read when !read.atomic() -> get(key, deadlineNanos, callback);
            case Read ignored
            when usesSerialGets -> request(new ClientRequest.Get(0, 0, deadlineNanos, key, serialLevel), callback);
            case Clear ignored ->
                request(new ClientRequest.Clear(0, 0, deadlineNanos, key.cache(), origin, plainLevel), callback);
            default -> {
                long now = environment.clock().monotonicNanos();
                AtomicRequest<Optional<String>> request = new AtomicRequest.OneKey<>(
                        key, serialLevel, now, deadlineNanos, origin, CONNECTED_CLIENT, new ActionFunction(action));
                engine.shardOf(key).submit(request, environment.shard(), outcome -> callback.accept(result(outcome)));
            }
        }
    }

    /** Returns a transaction that runs an action. Unless that is blind, it reads a second key. */
    static TransactionFunction<Optional<String>> transaction(Key key, RegisterAction action, Clock clock) {
        return new ActionTransaction(key, action, clock);
    }

    private record ActionTransaction(Key key, RegisterAction action, Clock clock)
            implements TransactionFunction<Optional<String>> {
        @Override
        public boolean isBlind() {
            return action instanceof Write || action instanceof Delete;
        }

        @Override
        public CompletableFuture<Optional<String>> run(TransactionView view) {
            Cell.Live current = null;
            if (!isBlind()) {
                view.get(Key.of(key.cache(), "unchanged"));
                current = view.get(key) instanceof Cell.Live live ? live : null;
            }
            UpdateFunction.Update<Optional<String>> update =
                    new ActionFunction(action).apply(current, clock.wallMillis());
            switch (update) {
                case UpdateFunction.Update.Keep<?> ignored -> {}
                case UpdateFunction.Update.Remove<?> ignored -> view.put(key, new Cell.Tombstone(Version.ZERO));
                case UpdateFunction.Update.Put<?> put ->
                    view.put(key, new Cell.Live(Version.ZERO, put.expiresAtMillis(), put.value()));
            }
            if (isBlind()) {
                view.dropTags(key);
            }
            return CompletableFuture.completedFuture(update.result());
        }
    }

    private record ActionFunction(RegisterAction action) implements UpdateFunction<Optional<String>> {

        @Override
        public boolean isDeletion() {
            return action instanceof Delete || action instanceof RegisterAction.Remove;
        }

        @Override
        public byte @Nullable [] encodeResult(Optional<String> result) {
            return result.map(AtomicCalls::bytes).orElse(null);
        }

        @Override
        public Optional<String> decodeResult(byte @Nullable [] encoded) {
            return encoded == null ? Optional.empty() : Optional.of(new String(encoded, StandardCharsets.UTF_8));
        }

        @Override
        public Update<Optional<String>> apply(Cell.@Nullable Live current, long wallMillis) {
            RegisterEffect effect = action.apply(text(current));
            return switch (effect) {
                case RegisterEffect.Keep keep ->
                    new UpdateFunction.Update.Keep<>(Optional.ofNullable(keep.returnValue()));
                case RegisterEffect.Remove remove ->
                    new UpdateFunction.Update.Remove<>(Optional.ofNullable(remove.returnValue()));
                case RegisterEffect.Put put ->
                    new UpdateFunction.Update.Put<>(
                            TypedValue.string(bytes(put.value())),
                            expiresAtMillis(put.expiry(), current, wallMillis),
                            Optional.ofNullable(put.returnValue()));
            };
        }
    }

    private static long expiresAtMillis(Expiry expiry, Cell.@Nullable Live current, long wallMillis) {
        return switch (expiry) {
            case Expiry.KeepTtl ignored -> current == null ? Cell.NEVER : current.expiresAtMillis();
            case Expiry.SetTtl ttl -> ttl.timeToLiveMillis() > 0 ? wallMillis + ttl.timeToLiveMillis() : Cell.NEVER;
        };
    }

    static Result result(CasOutcome<Optional<String>> outcome) {
        return switch (outcome) {
            case CasOutcome.Done<Optional<String>> done ->
                new Done(done.result().orElse(null));
            case CasOutcome.Failed<Optional<String>> failed -> failed(failed.failure());
        };
    }

    private static Result result(ClientReply reply) {
        return switch (((ClientReply.One) reply).result()) {
            case ClientReply.Value value -> new Done(text(value.cell()));
            case ClientReply.Written ignored -> new Done(null);
            case ClientReply.Changed unexpected -> throw new IllegalStateException("unexpected reply: " + unexpected);
            case ClientReply.Keys unexpected -> throw new IllegalStateException("unexpected reply: " + unexpected);
            case ClientReply.ChangedKeys unexpected ->
                throw new IllegalStateException("unexpected reply: " + unexpected);
            case ClientReply.Elements ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.Committed ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.Conflict ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.PubSubResult ignored -> throw new IllegalStateException("not used in this simulation");
            case ClientReply.Invalidations unexpected ->
                throw new IllegalStateException("unexpected reply: " + unexpected);
            case ClientReply.Failed failed -> failed(failed.failure());
        };
    }

    private static Result failed(Failure failure) {
        return failure.effect() == Effect.NONE ? new NotDone(failure.name()) : new Unknown(failure.name());
    }

    private static @Nullable String text(Cell.@Nullable Live cell) {
        return cell == null ? null : PaddedText.decode(cell.bytes());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
