package io.murmur.redis.server;

import io.murmur.datatypes.operation.ScriptRecord;
import io.murmur.model.CacheSettings;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.security.User;
import io.murmur.spi.timing.WaitRecorder;
import io.netty.channel.Channel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A script that a Java client has sent.
 *
 * @param record null if the script must not write
 * @param user null if the client needs no login
 */
public record EvalRequest(
        ClientRequest.Script request,
        CacheSettings cache,
        @Nullable ScriptRecord record,
        @Nullable User user,
        Channel channel,
        WaitRecorder waits) {

    /** Returns the equivalent {@code EVAL} or {@code EVAL_RO} command. */
    CommandRequest command() {
        List<byte[]> words = new ArrayList<>();
        words.add((record == null ? "eval_ro" : "eval").getBytes(StandardCharsets.US_ASCII));
        words.add(request.source());
        words.add(Integer.toString(request.keyNames().size()).getBytes(StandardCharsets.US_ASCII));
        words.addAll(request.keyNames());
        words.addAll(request.arguments());
        return new CommandRequest(words.toArray(byte[][]::new));
    }
}
