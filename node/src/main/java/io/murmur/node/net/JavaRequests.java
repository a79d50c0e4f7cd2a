package io.murmur.node.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CaseFormat;
import com.google.common.collect.Iterables;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.monitor.SlowRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Describes the requests of Java clients for the slow log. A description has no values. */
final class JavaRequests {

    private JavaRequests() {}

    /** Returns whether a request only waits for events on this node, so that its duration means nothing. */
    static boolean isLongPoll(ClientRequest request) {
        return request instanceof ClientRequest.GetInvalidations || request instanceof ClientRequest.GetMessages;
    }

    /** Returns a description that {@code SLOWLOG GET} shows like {@code java:map-put CACHE KEY}. */
    static SlowRequest describe(ClientRequest request, SlowRequest.Client client) {
        String command = nameOf(request);
        Key key = firstKey(request);
        String cache = key == null ? cacheOf(request) : key.cache();
        byte[] entryKey = key != null && key.isEntry() ? key.bytes() : null;
        List<byte[]> arguments = new ArrayList<>();
        arguments.add(("java:" + command).getBytes(UTF_8));
        if (cache != null) {
            arguments.add(cache.getBytes(UTF_8));
        }
        if (entryKey != null) {
            arguments.add(entryKey);
        }
        return new SlowRequest(SlowRequest.Protocol.JAVA, command, false, arguments, cache, entryKey, client);
    }

    private static String nameOf(ClientRequest request) {
        if (request instanceof ClientRequest.View view) {
            return CaseFormat.UPPER_UNDERSCORE.to(
                    CaseFormat.LOWER_HYPHEN, view.operation().type().name());
        }
        Object named = request instanceof ClientRequest.AtomicUpdate update ? update.operation() : request;
        return CaseFormat.UPPER_CAMEL.to(
                CaseFormat.LOWER_HYPHEN, named.getClass().getSimpleName());
    }

    private static @Nullable Key firstKey(ClientRequest request) {
        return switch (request) {
            case ClientRequest.AcquireTag tag -> tag.key();
            case ClientRequest.Transfer transfer -> transfer.key();
            case ClientRequest.PubSub ignored -> null;
            default -> Iterables.getFirst(request.orderingKeys(), null);
        };
    }

    /** Returns the cache of a request without keys, unless the client has sent an invalid name. */
    private static @Nullable String cacheOf(ClientRequest request) {
        String name = switch (request) {
            case ClientRequest.Clear clear -> clear.cache();
            case ClientRequest.GetKeys keys -> keys.cache();
            case ClientRequest.GetChanges changes -> changes.cache();
            case ClientRequest.ManageCache manage -> manage.cache();
            default -> null;
        };
        return name != null && CacheSettings.isValidName(name) ? name : null;
    }
}
