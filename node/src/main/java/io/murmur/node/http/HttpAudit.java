package io.murmur.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Suppliers;
import io.murmur.security.Users;
import io.murmur.security.audit.Actor;
import io.murmur.security.audit.AuditEvent;
import io.murmur.security.audit.AuditLog;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Supplier;

/**
 * Records one HTTP request in the audit log. The route's access level and the response's status decide the event, so
 * endpoints need no code for it. Thread-safe.
 */
final class HttpAudit {

    private static final Supplier<ObjectMapper> JSON = Suppliers.memoize(ObjectMapper::new);

    private final AuditLog log;
    private final Routes.Lookup.Match match;
    private final byte[] body;
    private final Actor actor;

    HttpAudit(AuditLog log, Routes.Lookup.Match match, byte[] body, Actor actor) {
        this.log = log;
        this.match = match;
        this.body = body;
        this.actor = actor;
    }

    /** Records the request if it was denied or is administrative. A failed login is recorded by {@link HttpAccess}. */
    void onResponse(HttpResponseStatus status) {
        Route route = match.route();
        String action = route.method() + " " + route.path();
        Map<String, String> variables = match.variables();
        String cache = EndpointRequest.asText(variables.getOrDefault("cache", ""));
        // The file of a snapshot is omitted, so that the requests of a download are merged.
        String target = EndpointRequest.asText(variables.getOrDefault("key", variables.getOrDefault("id", "")));
        String error = status.code() < HttpResponseStatus.BAD_REQUEST.code() ? null : status.toString();
        if (status.equals(HttpResponseStatus.UNAUTHORIZED)
                || status.equals(HttpResponseStatus.FORBIDDEN)
                || status.equals(HttpResponseStatus.MISDIRECTED_REQUEST)) {
            log.record(actor.denied(action, cache, target, status.toString()));
        } else if (route.accessLevel() == Route.AccessLevel.PROCESS) {
            log.record(actor.completed(AuditEvent.Type.INSPECTION, action, cache, target, error));
        } else if (route.accessLevel().isAdministration()) {
            // A body that the endpoint has not understood may contain anything.
            JsonNode fields =
                    status.equals(HttpResponseStatus.BAD_REQUEST) ? JSON.get().missingNode() : parseBody();
            log.record(actor.completed(
                    AuditEvent.Type.ADMIN,
                    action,
                    fields.path("cache").asText(cache),
                    target.isEmpty() ? describe(fields) : target,
                    error));
        }
    }

    private JsonNode parseBody() {
        try {
            return JSON.get().readTree(body);
        } catch (IOException e) {
            return JSON.get().missingNode();
        }
    }

    /** Returns the fields of a request as {@code name=value} pairs, except hashes. No endpoint takes a cache value. */
    private static String describe(JsonNode fields) {
        StringJoiner text = new StringJoiner(" ");
        for (Map.Entry<String, JsonNode> field : fields.properties()) {
            JsonNode value = field.getValue();
            if (!field.getKey().equals("cache") && !Users.SECRETS.contains(field.getKey())) {
                text.add(field.getKey() + "=" + (value.isTextual() ? value.asText() : value));
            }
        }
        return text.toString();
    }
}
