package io.murmur.node.http.endpoints;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.inspect.KeyNames;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves {@code /caches/{cache}/keys}: one page of the keys with a prefix. */
final class KeyListEndpoint implements HttpEndpointGroup {

    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 1000;

    /** A page ends after this time even if it is not full, so that a scan for a rare prefix makes visible progress. */
    private static final Duration MAX_SCAN = Duration.ofSeconds(1);

    private final NodeView node;

    KeyListEndpoint(NodeView node) {
        this.node = node;
    }

    @Override
    public void addTo(Routes routes) {
        routes.getKey("/caches/{cache}/keys", this::serve, "prefix", "limit", "cursor");
    }

    private void serve(EndpointRequest request, HttpResponder responder) throws HttpStatusException {
        String cache =
                RepairRequest.cache(node.caches(), request.variable("cache")).name();
        KeyNames names = KeyNames.visibleTo(request.user());
        // A cursor may name any key of the cache.
        if (!names.mayRead(cache)) {
            throw new HttpStatusException(
                    HttpResponseStatus.FORBIDDEN, "the user may not read all keys of cache '" + cache + "'");
        }
        byte[] prefix = KeyNames.parse(Objects.requireNonNullElse(request.parameter("prefix"), ""));
        int limit = (int) request.parameter("limit", DEFAULT_LIMIT, 1, MAX_LIMIT);
        Cursor start = Cursor.parse(cache, Objects.requireNonNullElse(request.parameter("cursor"), "0"));
        responder.respondAsync(new Page(cache, prefix, limit, names).fillFrom(start));
    }

    /** A position in a listing; see {@link ClientRequest.GetKeys}. */
    private record Cursor(int slot, @Nullable Key after) {

        static Cursor parse(String cache, String text) throws HttpStatusException {
            List<String> parts = Splitter.on('.').limit(2).splitToList(text);
            try {
                int slot = Objects.checkIndex(Integer.parseInt(parts.getFirst()), Slots.COUNT);
                return new Cursor(
                        slot,
                        parts.size() == 1
                                ? null
                                : new Key(cache, Base64.getUrlDecoder().decode(parts.getLast())));
            } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                throw HttpStatusException.badRequest("the cursor is invalid; pass that of the previous page");
            }
        }

        String text() {
            return after == null
                    ? Integer.toString(slot)
                    : slot + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(after.bytes());
        }
    }

    /** Collects the keys of one response. Confined to the HTTP event loop. */
    private final class Page {

        private final String cache;
        private final byte[] prefix;
        private final int limit;
        private final KeyNames names;
        private final long endNanos = node.clock().monotonicNanos() + MAX_SCAN.toNanos();
        private final ObjectNode json = ApiJson.object();
        private final ArrayNode keys = json.putArray("keys");

        Page(String cache, byte[] prefix, int limit, KeyNames names) {
            this.cache = cache;
            this.prefix = prefix;
            this.limit = limit;
            this.names = names;
        }

        CompletableFuture<Response> fillFrom(Cursor cursor) {
            return EndpointCalls.call(
                            node,
                            deadline -> new ClientRequest.GetKeys(
                                    0,
                                    0,
                                    deadline,
                                    cache,
                                    cursor.slot(),
                                    cursor.after(),
                                    MAX_LIMIT,
                                    null,
                                    0,
                                    prefix,
                                    true))
                    .thenCompose(results -> results.getFirst() instanceof ClientReply.Failed failed
                            ? CompletableFuture.completedFuture(Response.error(
                                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                                    failed.failure().message()))
                            : add((ClientReply.Keys) results.getFirst()));
        }

        private CompletableFuture<Response> add(ClientReply.Keys listed) {
            for (Key key : listed.live().stream().sorted().toList()) {
                names.write(keys.addObject(), key);
                if (keys.size() == limit) {
                    return end(new Cursor(key.slot(), key));
                }
            }
            if (listed.nextSlot() == ClientReply.Keys.NO_SLOT) {
                return end(null);
            }
            Cursor next = new Cursor(listed.nextSlot(), listed.after());
            return node.clock().monotonicNanos() - endNanos < 0 ? fillFrom(next) : end(next);
        }

        private CompletableFuture<Response> end(@Nullable Cursor next) {
            return CompletableFuture.completedFuture(
                    Response.json(json.put("cursor", next == null ? null : next.text())));
        }
    }
}
