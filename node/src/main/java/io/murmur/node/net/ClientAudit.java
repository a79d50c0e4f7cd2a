package io.murmur.node.net;

import com.google.common.base.CaseFormat;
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
    void recordDenial(ClientRequest request, @Nullable User user, ClientReply reply) {
        List<ClientReply.Result> results = switch (reply) {
            case ClientReply.One one -> List.of(one.result());
            case ClientReply.Many many -> many.results();
            default -> List.of();
        };
        recordDenial(
                request,
                user,
                results.stream().<@Nullable Failure>map(ClientAudit::failure).toList());
    }

    /** Records the first key of a request that lacks a permission. {@code failures} has null for each allowed key. */
    void recordDenial(ClientRequest request, @Nullable User user, List<@Nullable Failure> failures) {
        for (int index = 0; index < failures.size(); index++) {
            if (failures.get(index) instanceof Failure.Forbidden denial) {
                Key key = key(request, index);
                log.record(actor(user)
                        .denied(
                                action(request),
                                key == null ? cache(request) : key.cache(),
                                key == null ? "" : new String(key.bytes(), StandardCharsets.UTF_8),
                                denial.detail()));
                return;
            }
        }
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
        String cache = cache(request);
        String target = request instanceof ClientRequest.ManageCache manage ? String.join(" ", manage.settings()) : "";
        return reply -> {
            Failure failure = reply instanceof ClientReply.One one ? failure(one.result()) : null;
            String error = failure == null ? null : name(failure);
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
            default -> name(request);
        };
    }

    private static String name(Object message) {
        return CaseFormat.UPPER_CAMEL.to(
                CaseFormat.LOWER_HYPHEN, message.getClass().getSimpleName());
    }

    /** Returns the key to which the result with this index belongs, or null if there is no such key. */
    private static @Nullable Key key(ClientRequest request, int index) {
        return switch (request) {
            case ClientRequest.OneKey one -> one.key();
            case ClientRequest.Transfer transfer -> transfer.key();
            case ClientRequest.GetAll all -> all.keys().get(index);
            case ClientRequest.PutAll all -> all.keys().get(index);
            case ClientRequest.BulkPut all -> all.keys().get(index);
            case ClientRequest.DeleteAll all -> all.keys().get(index);
            default -> null;
        };
    }

    private static String cache(ClientRequest request) {
        return switch (request) {
            case ClientRequest.OneKey one -> one.key().cache();
            case ClientRequest.Transfer transfer -> transfer.key().cache();
            case ClientRequest.Clear clear -> clear.cache();
            case ClientRequest.ManageCache manage -> manage.cache();
            case ClientRequest.GetKeys keys -> keys.cache();
            case ClientRequest.GetChanges changes -> changes.cache();
            case ClientRequest.GetInvalidations poll -> poll.cache();
            case ClientRequest.AcquireTag tag -> tag.cache();
            default -> "";
        };
    }
}
