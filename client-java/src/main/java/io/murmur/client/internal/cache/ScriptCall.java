package io.murmur.client.internal.cache;

import static io.murmur.client.internal.connection.CallOptions.EXPENSIVE_RETRY;
import static io.murmur.client.internal.connection.CallOptions.RETRY_UNTIL_DEADLINE;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.Codec;
import io.murmur.client.ScriptResult;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.client.internal.result.DefaultScriptResult;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.model.Units;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.wire.ScriptValue;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One call of a Lua script. */
public final class ScriptCall<K> {

    private final CacheRequests requests;
    private final CacheCodec<K, ?> codec;
    private final byte[] source;
    private final List<K> keys;
    private final List<byte[]> arguments;

    /** Throws {@link IllegalArgumentException} for an argument of an unsupported type. */
    public ScriptCall(
            CacheRequests requests, CacheCodec<K, ?> codec, String script, List<? extends K> keys, List<?> arguments) {
        this.requests = requests;
        this.codec = codec;
        this.source = Codec.string().encode(Objects.requireNonNull(script, "script"));
        this.keys = Objects.requireNonNull(keys, "keys").stream()
                .<K>map(key -> Objects.requireNonNull(key, "key"))
                .toList();
        this.arguments = Objects.requireNonNull(arguments, "arguments").stream()
                .map(ScriptCall::encode)
                .toList();
    }

    private static byte[] encode(Object argument) {
        return switch (Objects.requireNonNull(argument, "argument")) {
            case byte[] bytes -> bytes.clone();
            case String text -> Codec.string().encode(text);
            case Number number -> Codec.string().encode(number.toString());
            default ->
                throw new IllegalArgumentException("an argument of a script must be a String, a Number or a byte[],"
                        + " not a " + argument.getClass().getName() + "; encode it with a codec");
        };
    }

    public CompletableFuture<ScriptResult> runReadOnly(DefaultRequestOptions options) {
        return requests.submit("evalReadOnly", () -> call(null, options), (result, _) -> decode(result));
    }

    public CompletableFuture<ScriptResult> run(CommitSessions sessions, DefaultRequestOptions options) {
        CommitId commitId = sessions.acquire();
        return requests.submit("eval", () -> call(commitId, options), (result, _) -> {
            sessions.release(commitId);
            return decode(result);
        });
    }

    private PendingCall call(@Nullable CommitId commitId, DefaultRequestOptions given) {
        DefaultRequestOptions options = requests.withSerialLevel(given);
        Consistency level = Objects.requireNonNull(options.wireLevel());
        List<Key> wireKeys = keys.stream().map(codec::key).toList();
        List<byte[]> names = wireKeys.stream().map(Key::bytes).toList();
        checkSize(names);
        String cache = requests.cacheName();
        return requests.call(
                wireKeys.isEmpty() ? Key.of(cache, "") : wireKeys.getFirst(),
                (id, epoch, deadline, origin) -> new ClientRequest.Script(
                        id, epoch, deadline, cache, source, names, arguments, level, commitId, origin),
                // The scripts of a busy key form batches at one node.
                EXPENSIVE_RETRY.withIf(
                        commitId != null, WRITE.with(RETRY_UNTIL_DEADLINE).with(SHARE_COORDINATOR)),
                options);
    }

    private void checkSize(List<byte[]> names) {
        if (Math.max(names.size(), arguments.size()) > ClientRequest.Script.MAX_ARGUMENTS) {
            throw CacheCodec.badRequest(
                    "a script may have " + ClientRequest.Script.MAX_ARGUMENTS + " keys, and as many arguments", null);
        }
        long bytes = source.length
                + Stream.concat(names.stream(), arguments.stream())
                        .mapToLong(part -> part.length)
                        .sum();
        if (bytes > Limits.VALUE_CEILING_BYTES) {
            throw CacheCodec.badRequest(
                    "a script, its keys and its arguments may total " + Units.bytes(Limits.VALUE_CEILING_BYTES)
                            + ", but have " + Units.exactBytes(bytes),
                    null);
        }
    }

    private static ScriptResult decode(ClientReply.Result result) {
        TypedValue returned = Objects.requireNonNull(CacheCodec.changed(result).value());
        return new DefaultScriptResult(ScriptValue.decode(returned.bytes()));
    }
}
