package io.murmur.redis.server;

import io.murmur.datatypes.operation.ScriptRecord;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.Failure;
import io.murmur.protocol.wire.ScriptValue;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.StagedKeyspace;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.spi.timing.WaitRecorder;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a {@link EvalRequest} in one transaction with its {@link ScriptRecord}. An error discards its writes. */
final class ScriptTransaction implements Keyspace.TransactionBody<Result> {

    /** The limit for a script that may write, because its result is stored outside the size limits of caches. */
    private static final int MAX_STORED_RESULT_BYTES = 1 << 20;

    private static final Result IN_DOUBT = new ClientReply.Failed(
            Failure.Timeout.of(Failure.Timeout.Cause.COMMIT).withEffect(Failure.Effect.UNKNOWN));

    private final ResolvedCommand command;
    private final ClientSession session;
    private final @Nullable ScriptRecord record;
    private final Consumer<Result> callback;

    ScriptTransaction(
            ResolvedCommand command, ClientSession session, @Nullable ScriptRecord record, Consumer<Result> callback) {
        this.command = command;
        this.session = session;
        this.record = record;
        this.callback = callback;
    }

    void start(Keyspace keyspace, WaitRecorder waits) {
        CommandCall outer = new CommandCall(command, session, _ -> {}).recordWaitsIn(waits);
        // An error after the commit must not claim that the script had no effect.
        CommandCall call = outer.child(error -> callback.accept(outer.hasChanged() ? IN_DOUBT : failure(error)));
        call.runStep(() -> keyspace.transact(call, command.keyArguments(), this, callback));
    }

    @Override
    public Set<Key> watchedKeys() {
        return record == null ? Set.of() : record.keys();
    }

    @Override
    public Result run(StagedKeyspace staged) {
        Result earlier = record == null ? null : record.earlierResult(staged.transactionRun());
        if (earlier != null) {
            return earlier;
        }
        byte[] encoded = valueOf(command.runOn(staged, session, false)).encode();
        int maxBytes = record == null ? Limits.VALUE_CEILING_BYTES : MAX_STORED_RESULT_BYTES;
        if (encoded.length > maxBytes) {
            throw new CommandException("ERR the script's result exceeds " + Units.bytes(maxBytes));
        }
        staged.reserve(encoded.length);
        TypedValue returned = TypedValue.string(encoded);
        if (record != null) {
            record.store(staged.transactionRun(), returned);
        }
        return new ClientReply.Changed(true, returned, null);
    }

    @Override
    public boolean handleFailure(Failure failure) {
        callback.accept(new ClientReply.Failed(failure));
        return true;
    }

    /** Converts the error reply of a script that has changed nothing. */
    static Result failure(Reply error) {
        String text = ((Reply.Failed) error).text();
        if (ClusterErrors.isClusterFault(error) && ClusterErrors.isTransientWithoutEffect(error)) {
            return new ClientReply.Failed(new Failure.Overloaded(text));
        }
        return new ClientReply.Failed(
                text.startsWith("NOPERM ") ? new Failure.Forbidden(text) : new Failure.BadRequest(text));
    }

    /** Converts a reply as RESP2 does. Throws a {@link CommandException} if it is an error, or contains one. */
    private static ScriptValue valueOf(Reply reply) {
        return switch (reply) {
            case Reply.Failed failed -> throw new CommandException(failed.text());
            case Reply.Nil _, Reply.NilArray _, Reply.NoReply _ -> new ScriptValue.Nil();
            case Reply.Int(long number) -> new ScriptValue.Int(number);
            case Reply.Bool(boolean isTrue) -> new ScriptValue.Int(isTrue ? 1 : 0);
            case Reply.Bulk(byte[] bytes) -> new ScriptValue.Bytes(bytes);
            case Reply.Simple(String text) -> valueOf(Reply.bulk(text));
            case Reply.BigNumber(String text) -> valueOf(Reply.bulk(text));
            case Reply.Verbatim verbatim -> valueOf(Reply.bulk(verbatim.text()));
            case Reply.Real(double number) -> valueOf(Reply.bulk(Reply.Real.text(number)));
            case Reply.Array array -> itemsOf(array.items().stream());
            case Reply.Distinct set -> itemsOf(set.items().stream());
            case Reply.Pairs map ->
                itemsOf(map.pairs().stream().flatMap(pair -> Stream.of(pair.getKey(), pair.getValue())));
            case Reply.Decimal _, Reply.NestedPairs _, Reply.Rows _, Reply.Push _, Reply.Series _, Reply.Streamed _ ->
                throw new IllegalStateException("Lua has no such value: " + reply);
        };
    }

    private static ScriptValue itemsOf(Stream<? extends Reply> items) {
        return new ScriptValue.Items(items.map(ScriptTransaction::valueOf).toList());
    }
}
