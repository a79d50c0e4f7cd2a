package io.murmur.node;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** Builds client requests and sends them over a raw connection, so that a test can choose the coordinator. */
public final class Requests {

    private Requests() {}

    public static long inFiveSeconds() {
        return System.nanoTime() + Duration.ofSeconds(5).toNanos();
    }

    public static ClientRequest.Get get(long id, String key, Consistency level) {
        return new ClientRequest.Get(id, 1, inFiveSeconds(), Key.of("default", key), level);
    }

    public static ClientRequest.Put put(long id, String key, byte[] value, Consistency level) {
        return new ClientRequest.Put(
                id,
                1,
                inFiveSeconds(),
                Key.of("default", key),
                TypedValue.string(value),
                ClientRequest.TTL_CACHE_DEFAULT,
                level);
    }

    /** Returns a write at ALL whose deadline no test reaches. */
    public static ClientRequest.Put putWithoutDeadline(long id, String key) {
        long deadline = System.nanoTime() + Duration.ofMinutes(10).toNanos();
        return new ClientRequest.Put(
                id,
                1,
                deadline,
                Key.of("default", key),
                TypedValue.string(new byte[] {1}),
                ClientRequest.TTL_CACHE_DEFAULT,
                Consistency.ALL);
    }

    /** Reads a key at QUORUM. Returns an empty string if the key is absent. */
    public static String get(RawConnection connection, String key) throws IOException {
        return get(connection, key, Consistency.QUORUM);
    }

    public static String get(RawConnection connection, String key, Consistency level) throws IOException {
        connection.send(get(7, key, level));
        Message reply = connection.receive();
        if (reply instanceof ClientReply.One one) {
            return text(one.result());
        }
        throw new AssertionError("not the reply to a get: " + reply);
    }

    public static List<String> getAll(RawConnection connection, List<String> keys) throws IOException {
        List<Key> requested = keys.stream().map(key -> Key.of("default", key)).toList();
        connection.send(new ClientRequest.GetAll(8, 1, inFiveSeconds(), requested, Consistency.QUORUM));
        Message reply = connection.receive();
        if (reply instanceof ClientReply.Many many) {
            return many.results().stream().map(Requests::text).toList();
        }
        throw new AssertionError("not the reply to a get of many: " + reply);
    }

    public static String text(Result result) {
        return switch (result) {
            case ClientReply.Value value ->
                value.cell() == null ? "" : new String(value.cell().bytes(), StandardCharsets.UTF_8);
            case ClientReply.Written written -> "written at " + written.acknowledged();
            case ClientReply.Changed changed -> changed.applied() ? "changed" : "unchanged";
            case ClientReply.Keys keys -> keys.live().size() + " keys";
            case ClientReply.ChangedKeys changed -> changed.keys().size() + " changed keys";
            case ClientReply.Elements it -> it.elements().size() + " elements";
            case ClientReply.Committed committed -> committed.toString();
            case ClientReply.Conflict conflict -> conflict.toString();
            case ClientReply.PubSubResult pubSub -> pubSub.toString();
            case ClientReply.Invalidations changed -> changed.versions().size() + " invalidations";
            case ClientReply.Failed failed -> failed.failure().name();
        };
    }
}
