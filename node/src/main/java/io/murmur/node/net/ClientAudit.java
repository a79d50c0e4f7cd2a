package io.murmur.node.net;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.security.User;
import io.murmur.security.audit.Actor;
import io.murmur.security.audit.AuditEvent;
import io.murmur.security.audit.AuditLog;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Records the denied and the administrative requests of one Java client in the audit log. Thread-safe. */
final class ClientAudit {

    private final AuditLog log;
    private final String address;

    ClientAudit(AuditLog log, String address) {
        this.log = log;
        this.address = address;
    }

    /** Records a rejected request if it lacks a permission. */
    void recordDenial(ClientRequest request, @Nullable User user, Authorization.Denied denied) {
        if (denied.reply() instanceof ClientReply.Many many) {
            recordDenial(
                    request,
                    user,
                    many.results().stream()
                            .<@Nullable Failure>map(ClientAudit::failure)
                            .toList());
        } else if (denied.reply() instanceof ClientReply.One one
                && failure(one.result()) instanceof Failure.Forbidden denial) {
            record(request, denied.keyIndex(), user, denial);
        }
    }

    /** Records the first key of a request that lacks a permission. {@code failures} has null for each allowed key. */
    void recordDenial(ClientRequest request, @Nullable User user, List<@Nullable Failure> failures) {
        for (int index = 0; index < failures.size(); index++) {
            if (failures.get(index) instanceof Failure.Forbidden denial) {
                record(request, index, user, denial);
                return;
            }
        }
    }

    private void record(ClientRequest request, int keyIndex, @Nullable User user, Failure.Forbidden denial) {
        List<Key> keys = request.keys();
        String cache = keys.isEmpty() ? request.cache() : keys.get(keyIndex).cache();
        String target = keys.isEmpty() ? "" : new String(keys.get(keyIndex).bytes(), StandardCharsets.UTF_8);
        log.record(actor(user).denied(action(request), cache, target, denial.detail()));
    }

    private static @Nullable Failure failure(ClientReply.Result result) {
        return result instanceof ClientReply.Failed failed ? failed.failure() : null;
    }

    /** Returns a function that returns its reply unchanged, and records the request if it is administrative. */
    Function<ClientReply, @Nullable ClientReply> recorder(ClientRequest request, @Nullable User user) {
        if (!isAdministration(request)) {
            return reply -> reply;
        }
        // The function must not retain the request's value.
        String action = action(request);
        String cache = request.cache();
        String target = request instanceof ClientRequest.ManageCache manage ? String.join(" ", manage.settings()) : "";
        return reply -> {
            Failure failure = reply instanceof ClientReply.One one ? failure(one.result()) : null;
            String error = failure == null ? null : failure.name();
            log.record(actor(user).completed(AuditEvent.Type.ADMIN, action, cache, target, error));
            return reply;
        };
    }

    private static boolean isAdministration(ClientRequest request) {
        return request instanceof ClientRequest.Clear
                || request instanceof ClientRequest.Transfer
                || (request instanceof ClientRequest.Put put && put.key().kind() == KeyKind.SCRIPT)
                || (request instanceof ClientRequest.ManageCache manage
                        && manage.action() != ClientRequest.ManageCache.Action.LIST);
    }

    private Actor actor(@Nullable User user) {
        return Actor.of(Actor.Protocol.CLUSTER, user, address);
    }

    private static String action(ClientRequest request) {
        return switch (request) {
            case ClientRequest.ManageCache manage -> manage.action().name().toLowerCase(Locale.ROOT) + "-cache";
            case ClientRequest.Clear ignored -> "clear-cache";
            case ClientRequest.Put put when put.key().kind() == KeyKind.SCRIPT -> "restore-script";
            case ClientRequest.Keyed ignored -> request.name();
            case ClientRequest.MultiKey ignored -> request.name();
            case ClientRequest.NodeWide ignored -> request.name();
            case ClientRequest.GetKeys _, ClientRequest.CountKeys _, ClientRequest.Script _ -> request.name();
            case ClientRequest.GetChanges ignored -> request.name();
            case ClientRequest.GetInvalidations ignored -> request.name();
        };
    }
}
