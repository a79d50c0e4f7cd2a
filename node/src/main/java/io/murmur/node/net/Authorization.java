package io.murmur.node.net;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.SystemCache;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewOperation;
import io.murmur.quorum.common.QuorumFailures;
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
 *
 * <p>This check also keeps clients away from the nodes' own data, with or without security. Reads and writes reach only
 * {@linkplain KeyKind#isClientData client data} outside the internal caches. There are three exceptions: a permit
 * operation uses the cache of locks, a deletion invalidates a tag, and an administrator's put restores a script.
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

    List<Permission> READ = List.of(Permission.READ);
    List<Permission> WRITE = List.of(Permission.WRITE);
    List<Permission> ADMIN = List.of(Permission.ADMIN);
    List<Permission> READ_AND_WRITE = List.of(Permission.READ, Permission.WRITE);

    /**
     * Checks a request.
     *
     * @param user null if security is disabled, which grants all permissions
     */
    static Authorization of(ClientRequest request, @Nullable User user) {
        return switch (request) {
            case ClientRequest.Get get -> single(get, denial(get.key(), READ, user));
            case ClientRequest.Put put
            when put.key().kind() == KeyKind.SCRIPT && !SystemCache.is(put.key().cache()) ->
                single(put, permissionDenial(put.key().cache(), ADMIN, user));
            case ClientRequest.Put put -> single(put, denial(put.key(), toStore(put.value(), WRITE), user));
            case ClientRequest.Delete delete
            when TagRecord.isKey(delete.key()) ->
                single(delete, denial(delete.key().cache(), WRITE, user));
            case ClientRequest.Delete delete -> single(delete, denial(delete.key(), WRITE, user));
            case ClientRequest.AtomicUpdate update
            when isOnPermits(update) -> single(update, permissionDenial(Caches.LOCKS, WRITE, user));
            case ClientRequest.AtomicUpdate update ->
                single(update, denial(update.key(), requiredPermissions(update.operation()), user));
            case ClientRequest.View view ->
                single(view, collectionDenial(view.key(), requiredPermissions(view.operation()), user));
            case ClientRequest.Commit commit -> all(commit, commit.requests(), user);
            case ClientRequest.Preview preview -> all(preview, preview.requests(), user);
            case ClientRequest.Transfer transfer -> single(transfer, collectionDenial(transfer.key(), ADMIN, user));
            case ClientRequest.GetAll all -> batch(all, all.keys(), READ, user, all::subset);
            case ClientRequest.DeleteAll all -> batch(all, all.keys(), WRITE, user, all::subset);
            case ClientRequest.PutAll all
            when all.entries().stream().anyMatch(entry -> entry.value().isCollection()) ->
                batch(all, all.keys(), ADMIN, user, all::subset);
            case ClientRequest.PutAll all -> batch(all, all.keys(), WRITE, user, all::subset);
            case ClientRequest.BulkPut all -> batch(all, all.keys(), requiredPermissions(all), user, all::subset);
            case ClientRequest.Clear clear -> single(clear, denial(clear.cache(), WRITE, user));
            case ClientRequest.AcquireTag tag -> single(tag, denial(tag.cache(), WRITE, user));
            case ClientRequest.GetKeys keys -> single(keys, denial(keys.cache(), READ, user));
            case ClientRequest.GetChanges changes -> single(changes, denial(changes.cache(), READ, user));
            case ClientRequest.GetInvalidations poll -> single(poll, denial(poll.cache(), READ, user));
            // As for Redis clients, channels need no permission. Each keyspace notification is checked on delivery.
            case ClientRequest.PubSub ignored -> ALLOWED;
            case ClientRequest.GetRing ignored -> ALLOWED;
            // Cache settings are not secret: every user receives the ring, which contains them.
            case ClientRequest.ManageCache list when list.action() == ClientRequest.ManageCache.Action.LIST -> ALLOWED;
            case ClientRequest.ManageCache manage -> single(manage, permissionDenial(manage.cache(), ADMIN, user));
        };
    }

    private static boolean isOnPermits(ClientRequest.AtomicUpdate update) {
        return update.operation() instanceof AtomicOperation.PermitOperation
                && update.key().isEntryOf(Caches.LOCKS);
    }

    /**
     * Returns the permissions that an operation requires. Returning or comparing the current value counts as a read.
     */
    private static List<Permission> requiredPermissions(AtomicOperation operation) {
        return switch (operation) {
            case AtomicOperation.PermitOperation ignored -> WRITE;
            case AtomicOperation.Replace it -> toStore(it.value(), WRITE);
            case AtomicOperation.Expire ignored -> WRITE;
            case AtomicOperation.GetAndTouch ignored -> READ_AND_WRITE;
            case AtomicOperation.PutIfAbsent it -> toStore(it.value(), READ_AND_WRITE);
            case AtomicOperation.CompareAndSet it -> toStore(it.value(), READ_AND_WRITE);
            case AtomicOperation.CompareAndRemove ignored -> READ_AND_WRITE;
            case AtomicOperation.GetAndPut it -> toStore(it.value(), READ_AND_WRITE);
            case AtomicOperation.GetAndRemove ignored -> READ_AND_WRITE;
            case AtomicOperation.Increment ignored -> READ_AND_WRITE;
        };
    }

    /**
     * Returns the permissions to store a value. Nodes trust the encoding of a collection, so only admins supply one.
     */
    private static List<Permission> toStore(TypedValue value, List<Permission> usual) {
        return value.isCollection() ? ADMIN : usual;
    }

    private static List<Permission> requiredPermissions(ClientRequest.BulkPut request) {
        return request.entries().stream().anyMatch(entry -> entry.value().isCollection()) ? ADMIN : WRITE;
    }

    private static List<Permission> requiredPermissions(ViewOperation operation) {
        return switch (operation.type().access()) {
            case READ -> READ;
            case WRITE -> WRITE;
            case READ_WRITE -> READ_AND_WRITE;
        };
    }

    private static @Nullable Failure collectionDenial(Key key, List<Permission> required, @Nullable User user) {
        return key.isEntry() ? denial(key.cache(), required, user) : internal(key);
    }

    private static @Nullable Failure denial(Key key, List<Permission> required, @Nullable User user) {
        return key.kind().isClientData() ? denial(key.cache(), required, user) : internal(key);
    }

    private static Failure internal(Key key) {
        return new Failure.BadRequest("this request cannot access internal records of kind " + key.kind());
    }

    private static @Nullable Failure denial(String cache, List<Permission> required, @Nullable User user) {
        return Caches.isInternal(cache) ? QuorumFailures.unknownCache(cache) : permissionDenial(cache, required, user);
    }

    private static @Nullable Failure permissionDenial(String cache, List<Permission> required, @Nullable User user) {
        if (user == null) {
            return null;
        }
        for (Permission permission : required) {
            if (!user.hasPermission(permission, cache)) {
                return new Failure.Forbidden("user '" + user.name() + "' may not "
                        + permission.name().toLowerCase(Locale.ROOT) + " cache '" + cache + "'");
            }
        }
        return null;
    }

    private static Authorization single(ClientRequest request, @Nullable Failure denial) {
        return denial == null
                ? ALLOWED
                : new Denied(new ClientReply.One(request.id(), 0, new ClientReply.Failed(denial)));
    }

    /** Allows a transaction's request only if each of its operations is allowed, and uses an application's key. */
    private static Authorization all(
            ClientRequest request, List<ClientRequest.OneKey> operations, @Nullable User user) {
        for (ClientRequest.OneKey operation : operations) {
            Failure denial = collectionDenial(operation.key(), List.of(), user);
            if (denial != null) {
                return single(request, denial);
            }
            if (of(operation, user) instanceof Denied(ClientReply.One reply)) {
                return new Denied(new ClientReply.One(request.id(), 0, reply.result()));
            }
        }
        return ALLOWED;
    }

    private static Authorization batch(
            ClientRequest request,
            List<Key> keys,
            List<Permission> required,
            @Nullable User user,
            Function<List<Integer>, ClientRequest> part) {
        if (keys.stream().allMatch(key -> denial(key, required, user) == null)) {
            return ALLOWED;
        }
        @Nullable Failure[] denials = new @Nullable Failure[keys.size()];
        List<Integer> permitted = new ArrayList<>();
        for (int index = 0; index < denials.length; index++) {
            denials[index] = denial(keys.get(index), required, user);
            if (denials[index] == null) {
                permitted.add(index);
            }
        }
        PartlyAllowed partial = new PartlyAllowed(part.apply(permitted), Arrays.asList(denials));
        return permitted.isEmpty()
                ? new Denied(partial.mergeReply(new ClientReply.Many(request.id(), 0, List.of())))
                : partial;
    }
}
