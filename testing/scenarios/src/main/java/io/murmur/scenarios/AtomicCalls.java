package io.murmur.scenarios;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Origin;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterAction.Clear;
import io.murmur.simulation.register.RegisterAction.Delete;
import io.murmur.simulation.register.RegisterAction.Read;
import io.murmur.simulation.register.RegisterAction.Write;
import io.murmur.simulation.register.RegisterEffect;
import io.murmur.simulation.register.RegisterEffect.Life;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import io.murmur.simulation.register.RegisterOperation.Result;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What the actions of a history are to a node. */
final class AtomicCalls {

    private final Engine engine;
    private final NodeEnvironment environment;
    private final boolean areReadsGets;

    /** @param areReadsGets whether a read is a get at SERIAL; otherwise it is an atomic operation that changes nothing, and outbids those under way */
    AtomicCalls(Engine engine, NodeEnvironment environment, boolean areReadsGets) {
        this.areReadsGets = areReadsGets;
        this.engine = engine;
        this.environment = environment;
    }

    private void request(ClientRequest request, Consumer<Result> then) {
        engine.call(
                request,
                environment.clock().monotonicNanos(),
                environment.shard(),
                reply -> then.accept(result(reply)));
    }

    /** @param origin null for what is sent once */
    void call(Key key, RegisterAction action, long deadlineNanos, @Nullable Origin origin, Consumer<Result> then) {
        switch (action) {
            case Write write
            when !write.atomic() ->
                request(
                        new ClientRequest.Put(
                                0,
                                0,
                                deadlineNanos,
                                key,
                                bytes(write.value()),
                                write.timeToLiveMillis() > 0 ? write.timeToLiveMillis() : ClientRequest.TTL_NONE,
                                Level.QUORUM,
                                false,
                                false,
                                origin),
                        then);
            case Delete delete
            when !delete.atomic() ->
                request(new ClientRequest.Delete(0, 0, deadlineNanos, key, Level.QUORUM, false, false, origin), then);
            case Read ignored
            when areReadsGets -> request(new ClientRequest.Get(0, 0, deadlineNanos, key, Level.SERIAL), then);
            case Clear ignored -> request(new ClientRequest.Clear(0, 0, deadlineNanos, key.cache(), origin), then);
            default -> {
                Consumer<CasOutcome<Optional<String>>> told = outcome -> then.accept(result(outcome));
                if (origin == null) {
                    engine.change(
                            key,
                            environment.clock().monotonicNanos(),
                            deadlineNanos,
                            new Acted(action),
                            environment.shard(),
                            told);
                } else {
                    EngineShard shard = engine.shardOf(key);
                    shard.loop()
                            .run(() -> shard.quorum().changeOnce(key, deadlineNanos, new Acted(action), origin, told));
                }
            }
        }
    }

    private record Acted(RegisterAction action) implements ChangeFunction<Optional<String>> {

        @Override
        public byte @Nullable [] kept(Optional<String> answer) {
            return answer.map(AtomicCalls::bytes).orElse(null);
        }

        @Override
        public Optional<String> recalled(byte @Nullable [] kept) {
            return kept == null ? Optional.empty() : Optional.of(new String(kept, StandardCharsets.UTF_8));
        }

        @Override
        public Step<Optional<String>> apply(Cell.@Nullable Live current, long wallMillis) {
            RegisterEffect effect = action.apply(text(current));
            return switch (effect) {
                case RegisterEffect.Keep keep -> new ChangeFunction.Step.Keep<>(Optional.ofNullable(keep.answer()));
                case RegisterEffect.Remove remove ->
                    new ChangeFunction.Step.Remove<>(Optional.ofNullable(remove.answer()));
                case RegisterEffect.Put put ->
                    new ChangeFunction.Step.Put<>(
                            bytes(put.value()),
                            expiresAtMillis(put.life(), current, wallMillis),
                            Optional.ofNullable(put.answer()));
            };
        }
    }

    private static long expiresAtMillis(Life life, Cell.@Nullable Live current, long wallMillis) {
        return switch (life) {
            case Life.AsBefore ignored -> current == null ? Cell.NEVER : current.expiresAtMillis();
            case Life.Anew anew -> anew.timeToLiveMillis() > 0 ? wallMillis + anew.timeToLiveMillis() : Cell.NEVER;
        };
    }

    private static Result result(CasOutcome<Optional<String>> outcome) {
        return switch (outcome) {
            case CasOutcome.Done<Optional<String>> done ->
                new Done(done.answer().orElse(null));
            case CasOutcome.Failed<Optional<String>> failed -> failed(failed.failure());
        };
    }

    private static Result result(ClientReply reply) {
        return switch (((ClientReply.One) reply).result()) {
            case ClientReply.Value value -> new Done(text(value.cell()));
            case ClientReply.Written ignored -> new Done(null);
            case ClientReply.Changed oddly -> throw new IllegalStateException("changed by a read or a write: " + oddly);
            case ClientReply.Keys oddly -> throw new IllegalStateException("listed by a read or a write: " + oddly);
            case ClientReply.ChangedKeys oddly ->
                throw new IllegalStateException("listed by a read or a write: " + oddly);
            case ClientReply.Failed failed -> failed(failed.failure());
        };
    }

    private static Result failed(Failure failure) {
        return failure.effect() == Effect.NONE ? new NotDone(failure.name()) : new Unknown(failure.name());
    }

    private static @Nullable String text(Cell.@Nullable Live cell) {
        return cell == null ? null : new String(cell.value(), StandardCharsets.UTF_8);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
