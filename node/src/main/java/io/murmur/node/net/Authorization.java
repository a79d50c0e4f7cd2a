package io.murmur.node.net;

import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.node.transfer.TransferRequest;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewOperation;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking a client request against its user's permissions. Each key of a batch is allowed or denied
 * individually.
 */
sealed interface Authorization {

    /** The whole request is allowed. */
    record Allowed() implements Authorization {}

    /** The whole request is denied with the given reply. */
    record Denied(ClientReply reply) implements Authorization {}

    /**
     * Only some keys of a batch are allowed.
     *
     * @param request the request reduced to the allowed keys
     * @param denials the failure for each key of the original batch, or null where the key is allowed
     */
    record PartlyAllowed(ClientRequest request, List<@Nullable Failure> denials) implements Authorization {

        /** Builds the reply to the original batch by inserting the failures of the denied keys. */
        ClientReply mergeReply(ClientReply reply) {
            if (!(reply instanceof ClientReply.Many part)) {
                return reply;
            }
            List<ClientReply.Result> results = new ArrayList<>();
            int index = 0;
            for (Failure denial : denials) {
                results.add(denial == null ? part.results().get(index++) : new ClientReply.Failed(denial));
            }
            return new ClientReply.Many(part.id(), part.epoch(), results);
        }
    }

    Allowed ALLOWED = new Allowed();

    List<Permission> READ_AND_WRITE = List.of(Permission.READ, Permission.WRITE);

    static Authorization of(ClientRequest request, User user) {
        return switch (request) {
            case ClientRequest.GetRing ignored -> ALLOWED;
            case ClientRequest.Get get -> single(get, get.key(), List.of(Permission.READ), user);
            case ClientRequest.Put put -> single(put, put.key(), List.of(writePermission(put.value())), user);
            case ClientRequest.Delete delete -> single(delete, delete.key(), List.of(Permission.WRITE), user);
            case ClientRequest.Clear clear -> single(clear, Key.of(clear.cache(), ""), List.of(Permission.WRITE), user);
            case ClientRequest.AcquireTag tag -> single(tag, tag.key(), List.of(Permission.WRITE), user);
            case ClientRequest.GetKeys keys -> single(keys, Key.of(keys.cache(), ""), List.of(Permission.READ), user);
            case ClientRequest.GetChanges changes ->
                single(changes, Key.of(changes.cache(), ""), List.of(Permission.READ), user);
            case ClientRequest.GetInvalidations poll ->
                single(poll, Key.of(poll.cache(), ""), List.of(Permission.READ), user);
            // Cache settings are not secret: every user receives the ring, which contains them.
            case ClientRequest.ManageCache list when list.action() == ClientRequest.ManageCache.Action.LIST -> ALLOWED;
            case ClientRequest.ManageCache manage ->
                single(manage, Key.of(manage.cache(), ""), List.of(Permission.ADMIN), user);
            case ClientRequest.AtomicUpdate change
            when TransferRequest.isKey(change.key()) -> single(change, change.key(), List.of(Permission.ADMIN), user);
            case ClientRequest.AtomicUpdate change ->
                single(change, change.key(), requiredPermissions(change.operation()), user);
            case ClientRequest.View view -> single(view, view.key(), requiredPermissions(view.operation()), user);
            case ClientRequest.GetAll all -> batch(all, all.keys(), Permission.READ, user, all::subset);
            case ClientRequest.DeleteAll all -> batch(all, all.keys(), Permission.WRITE, user, all::subset);
            case ClientRequest.PutAll all
            when all.entries().stream().anyMatch(entry -> entry.value().isCollection()) ->
                batch(all, all.keys(), Permission.ADMIN, user, all::subset);
            case ClientRequest.PutAll all -> batch(all, all.keys(), Permission.WRITE, user, all::subset);
        };
    }

    /**
     * Returns the permissions that an operation requires. Returning or comparing the current value counts as a read.
     */
    private static List<Permission> requiredPermissions(AtomicOperation operation) {
        return switch (operation) {
            case AtomicOperation.PermitOperation ignored -> List.of(Permission.WRITE);
            case AtomicOperation.Replace it -> List.of(writePermission(it.value()));
            case AtomicOperation.Expire ignored -> List.of(Permission.WRITE);
            case AtomicOperation.GetAndTouch ignored -> READ_AND_WRITE;
            case AtomicOperation.PutIfAbsent it -> List.of(Permission.READ, writePermission(it.value()));
            case AtomicOperation.CompareAndSet it -> List.of(Permission.READ, writePermission(it.value()));
            case AtomicOperation.CompareAndRemove ignored -> READ_AND_WRITE;
            case AtomicOperation.GetAndPut it -> List.of(Permission.READ, writePermission(it.value()));
            case AtomicOperation.GetAndRemove ignored -> READ_AND_WRITE;
            case AtomicOperation.Increment ignored -> READ_AND_WRITE;
        };
    }

    /** Returns the permission to store a value. Nodes trust the encoding of a collection, so only admins supply one. */
    private static Permission writePermission(TypedValue value) {
        return value.isCollection() ? Permission.ADMIN : Permission.WRITE;
    }

    private static List<Permission> requiredPermissions(ViewOperation operation) {
        return switch (operation.type().access()) {
            case READ -> List.of(Permission.READ);
            case WRITE -> List.of(Permission.WRITE);
            case READ_WRITE -> READ_AND_WRITE;
        };
    }

    private static @Nullable Failure denial(Key key, Permission permission, User user) {
        return user.hasPermission(permission, key.cache())
                ? null
                : new Failure.Forbidden("user '" + user.name() + "' may not "
                        + permission.name().toLowerCase(Locale.ROOT) + " cache '" + key.cache() + "'");
    }

    private static Authorization single(
            ClientRequest request, Key key, List<Permission> requiredPermissions, User user) {
        for (Permission permission : requiredPermissions) {
            Failure denial = denial(key, permission, user);
            if (denial != null) {
                return new Denied(new ClientReply.One(request.id(), 0, new ClientReply.Failed(denial)));
            }
        }
        return ALLOWED;
    }

    private static Authorization batch(
            ClientRequest request,
            List<Key> keys,
            Permission permission,
            User user,
            Function<List<Integer>, ClientRequest> part) {
        @Nullable Failure[] denials = new @Nullable Failure[keys.size()];
        List<Integer> permitted = new ArrayList<>();
        for (int index = 0; index < denials.length; index++) {
            denials[index] = denial(keys.get(index), permission, user);
            if (denials[index] == null) {
                permitted.add(index);
            }
        }
        if (permitted.size() == keys.size()) {
            return ALLOWED;
        }
        PartlyAllowed partial = new PartlyAllowed(part.apply(permitted), Arrays.asList(denials));
        return permitted.isEmpty()
                ? new Denied(partial.mergeReply(new ClientReply.Many(request.id(), 0, List.of())))
                : partial;
    }
}
