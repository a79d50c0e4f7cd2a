package io.murmur.node.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NameFormat;
import io.murmur.model.SystemCache;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.lock.Permits;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking a client request against its user's permissions. Each key of a batch is allowed or denied
 * individually, and so is each subscription. Listings and feeds omit the keys that the user may not read.
 *
 * <p>Key rules also apply to the names of tags, locks and {@linkplain ConsumerGroupAccess consumer groups}.
 *
 * <p>This check also keeps clients away from the nodes' own data, with or without security. Reads and writes reach only
 * {@linkplain KeyKind#isClientData client data} outside the internal caches. There are three exceptions: a permit
 * operation uses the cache of locks, a deletion invalidates a tag, and an administrator's put restores a script.
 */
sealed interface Authorization {

    /** The whole request is allowed. */
    record Allowed() implements Authorization {}

    /**
     * The whole request is denied with the given reply.
     *
     * @param keyIndex the position in {@link ClientRequest#keys} of the key that has caused a single failure
     */
    record Denied(ClientReply reply, int keyIndex) implements Authorization {
        Denied(ClientReply reply) {
            this(reply, 0);
        }
    }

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

    /**
     * The given request replaces the client's, and its result is changed by a function.
     *
     * @param denials the parts of the client's request that are omitted, for the audit log
     */
    record Filtered(ClientRequest request, UnaryOperator<ClientReply.Result> filter, List<@Nullable Failure> denials)
            implements Authorization {

        ClientReply filterReply(ClientReply reply) {
            return reply instanceof ClientReply.One one
                    ? new ClientReply.One(one.id(), one.epoch(), filter.apply(one.result()), one.trace())
                    : reply;
        }
    }

    /** The client's request is restricted to readable keys, and may need {@linkplain ReadableKeys#continuation further ones}. */
    record FilteredListing(ClientRequest.GetKeys original, ReadableKeys readable) implements Authorization {

        ClientRequest.GetKeys request() {
            return readable.restrict(original);
        }

        ClientReply filterReply(ClientReply reply) {
            return reply instanceof ClientReply.One one && one.result() instanceof ClientReply.Keys page
                    ? new ClientReply.One(one.id(), one.epoch(), readable.filter(page, original.prefix()))
                    : reply;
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
            case ClientRequest.Get get
            when user != null && isGroupRecordOfLimitedUser(get.key(), READ, user) ->
                groupRecord(get, new ConsumerGroupAccess(user, get.key()).mayRead(), user);
            case ClientRequest.Get get -> single(get, denial(get.key(), READ, user));
            case ClientRequest.Put put
            when put.key().kind() == KeyKind.SCRIPT ->
                single(put, permissionDenial(SystemCache.parentOf(put.key().cache()), ADMIN, user));
            case ClientRequest.Put put -> single(put, denial(put.key(), toStore(put.value(), WRITE), put.tags(), user));
            case ClientRequest.Delete delete
            when TagRecord.isKey(delete.key()) ->
                single(delete, tagDenial(delete.key().cache(), delete.key().bytes(), user));
            case ClientRequest.Delete delete -> single(delete, denial(delete.key(), WRITE, user));
            case ClientRequest.AtomicUpdate update
            when isOnPermits(update) ->
                single(
                        update,
                        nameDenial(
                                Caches.LOCKS,
                                "name",
                                Permits.nameOf(update.key().bytes()),
                                WRITE,
                                user));
            case ClientRequest.AtomicUpdate update
            when user != null && isGroupRecordOfLimitedUser(update.key(), READ_AND_WRITE, user) ->
                groupRecord(update, new ConsumerGroupAccess(user, update.key()).mayApply(update), user);
            case ClientRequest.AtomicUpdate update ->
                single(update, denial(update.key(), requiredPermissions(update.operation()), update.tags(), user));
            case ClientRequest.View view -> single(view, viewDenial(view, user));
            case ClientRequest.Commit commit -> all(commit, commit.requests(), user);
            case ClientRequest.Preview preview -> all(preview, preview.requests(), user);
            case ClientRequest.Transfer transfer -> single(transfer, collectionDenial(transfer.key(), ADMIN, user));
            // A change archive includes tag records.
            case ClientRequest.GetAll all ->
                batch(
                        all,
                        key -> TagRecord.isKey(key) && !all.countsAsAccess()
                                ? denial(key.cache(), READ, user)
                                : denial(key, READ, user));
            case ClientRequest.DeleteAll all -> batch(all, key -> denial(key, WRITE, user));
            case ClientRequest.PutAll all
            when all.entries().stream().anyMatch(entry -> entry.value().isCollection()) ->
                batch(all, key -> denial(key, ADMIN, user));
            case ClientRequest.PutAll all -> batch(all, key -> denial(key, WRITE, all.tags(), user));
            case ClientRequest.BulkPut all -> bulkPut(all, user);
            case ClientRequest.Clear clear
            when !clear.otherCaches().isEmpty() ->
                single(clear, new Failure.BadRequest("a request can clear only one cache"));
            case ClientRequest.Clear clear -> single(clear, denial(clear.cache(), WRITE, user));
            case ClientRequest.AcquireTag tag ->
                single(tag, tagDenial(tag.cache(), tag.tag().getBytes(UTF_8), user));
            case ClientRequest.Script script -> single(script, scriptDenial(script, user));
            case ClientRequest.CountKeys count -> single(count, denial(count.cache(), READ, user));
            case ClientRequest.GetKeys keys -> listing(keys, user, readable -> new FilteredListing(keys, readable));
            case ClientRequest.GetChanges changes ->
                listing(changes, user, readable -> new Filtered(changes, readable::filterFeed, List.of()));
            case ClientRequest.GetInvalidations poll ->
                listing(
                        poll,
                        user,
                        readable -> new Filtered(readable.toNodeLog(poll), readable::filterFeed, List.of()));
            case ClientRequest.Publish publish -> user == null ? ALLOWED : publish(publish, user);
            case ClientRequest.Subscribe subscribe -> user == null ? ALLOWED : subscribe(subscribe, user);
            // The session checks its subscriptions when the user changes, and the key of each keyspace notification.
            case ClientRequest.GetMessages ignored -> ALLOWED;
            case ClientRequest.GetRing ignored -> ALLOWED;
            // Cache settings are not secret: every user receives the ring, which contains them.
            case ClientRequest.ManageCache list when list.action() == ClientRequest.ManageCache.Action.LIST -> ALLOWED;
            case ClientRequest.ManageCache manage -> single(manage, permissionDenial(manage.cache(), ADMIN, user));
        };
    }

    private static boolean isGroupRecordOfLimitedUser(Key key, List<Permission> required, User user) {
        return key.kind() == KeyKind.CONSUMER_STATE
                && !Caches.isInternal(key.cache())
                && !user.keyRules().forCache(key.cache()).isEmpty()
                && permissionDenial(key.cache(), required, user) != null;
    }

    private static Authorization groupRecord(ClientRequest.OneKey request, boolean isAllowed, User user) {
        if (isAllowed) {
            return ALLOWED;
        }
        String record = NameFormat.quote(request.key().bytes());
        return single(
                request,
                forbidden(
                        user,
                        "use the record " + record + " of cache '"
                                + request.key().cache()
                                + "'; name each consumer group like a key that the user may write, and use at most "
                                + ConsumerGroupAccess.MAX_GROUPS_PER_USER + " groups"));
    }

    /**
     * Keeps a user who may write no key from storing a completion record. The script's keys and commands are checked
     * when it runs.
     */
    private static @Nullable Failure scriptDenial(ClientRequest.Script script, @Nullable User user) {
        Permission required = script.isWrite() ? Permission.WRITE : Permission.READ;
        boolean hasKeys = user != null && user.hasPermissionOnSomeKeys(required, script.cache());
        return denial(script.cache(), hasKeys ? List.of() : List.of(required), user);
    }

    /** Checks a request whose reply names keys. */
    private static Authorization listing(
            ClientRequest.CacheWide request, @Nullable User user, Function<ReadableKeys, Authorization> filtered) {
        String cache = request.cache();
        return user != null
                        && !user.hasPermission(Permission.READ, cache)
                        && user.hasPermissionOnSomeKeys(Permission.READ, cache)
                        && !Caches.isInternal(cache)
                ? filtered.apply(new ReadableKeys(user, cache))
                : single(request, denial(cache, READ, user));
    }

    /** Denies all messages if one is not permitted, because a gap in their numbers would be reported as a loss. */
    private static Authorization publish(ClientRequest.Publish request, User user) {
        for (TopicMessage message : request.messages()) {
            if (!user.mayPublish(message.channel())) {
                return single(request, forbidden(user, "publish on channel " + NameFormat.quote(message.channel())));
            }
        }
        return ALLOWED;
    }

    private static Authorization subscribe(ClientRequest.Subscribe request, User user) {
        List<ChannelFilter> allowed = new ArrayList<>();
        List<Long> denied = new ArrayList<>();
        List<@Nullable Failure> denials = new ArrayList<>();
        for (ChannelFilter filter : request.added()) {
            if (user.channels().allows(filter)) {
                allowed.add(filter);
            } else {
                denied.add(filter.id());
                denials.add(forbidden(user, "subscribe to " + NameFormat.quote(filter.name())));
            }
        }
        if (denied.isEmpty()) {
            return ALLOWED;
        }
        return new Filtered(
                new ClientRequest.Subscribe(
                        request.id(),
                        request.epoch(),
                        request.deadlineNanos(),
                        request.session(),
                        request.removed(),
                        allowed),
                result -> result instanceof ClientReply.Deliveries session ? session.withDenied(denied) : result,
                denials);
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
            case AtomicOperation.IncrementWithin ignored -> READ_AND_WRITE;
        };
    }

    /**
     * Returns the permissions to store a value. Nodes trust the encoding of a collection, so only admins supply one.
     */
    private static List<Permission> toStore(TypedValue value, List<Permission> usual) {
        return value.isCollection() ? ADMIN : usual;
    }

    /** Key rules do not cover the root of a paged string, because the client's request decides the names of its pages. */
    private static Authorization bulkPut(ClientRequest.BulkPut request, @Nullable User user) {
        List<Permission> required =
                request.entries().stream().anyMatch(entry -> entry.value().isCollection()) ? ADMIN : WRITE;
        boolean hasRoot =
                request.entries().stream().anyMatch(entry -> entry.value().isPaged());
        return batch(
                request,
                key -> hasRoot && key.isEntry() ? denial(key.cache(), required, user) : denial(key, required, user));
    }

    private static List<Permission> requiredPermissions(ViewOperation operation) {
        return switch (operation.type().access()) {
            case READ -> READ;
            case WRITE -> WRITE;
            case READ_WRITE -> READ_AND_WRITE;
        };
    }

    private static @Nullable Failure collectionDenial(Key key, List<Permission> required, @Nullable User user) {
        return key.isEntry() ? denial(key, required, user) : internal(key);
    }

    /** Checks the key of a view, and the other keys that its operation names. */
    private static @Nullable Failure viewDenial(ClientRequest.View view, @Nullable User user) {
        ViewOperation operation = view.operation();
        Failure denial = collectionDenial(view.key(), requiredPermissions(operation), user);
        List<ViewElement> otherKeys = operation.otherKeys();
        for (int index = 0; denial == null && index < otherKeys.size(); index++) {
            List<Permission> required = operation.type().isCombination() ? READ : WRITE;
            denial = nameDenial(view.key().cache(), "key", otherKeys.get(index).name(), required, user);
        }
        return denial;
    }

    private static @Nullable Failure denial(
            Key key, List<Permission> required, List<TagGeneration> tags, @Nullable User user) {
        Failure denial = denial(key, required, user);
        for (int index = 0; denial == null && user != null && index < tags.size(); index++) {
            denial = tagDenial(key.cache(), tags.get(index).tag().getBytes(UTF_8), user);
        }
        return denial;
    }

    private static @Nullable Failure tagDenial(String cache, byte[] tag, @Nullable User user) {
        return Caches.isInternal(cache)
                ? QuorumFailures.unknownCache(cache)
                : nameDenial(cache, "tag", tag, WRITE, user);
    }

    private static @Nullable Failure denial(Key key, List<Permission> required, @Nullable User user) {
        if (!key.kind().isClientData()) {
            return internal(key);
        }
        // A refresh lease has the bytes of its entry's key.
        return key.kind() == KeyKind.CONSUMER_STATE || Caches.isInternal(key.cache())
                ? denial(key.cache(), required, user)
                : nameDenial(key.cache(), "key", key.bytes(), required, user);
    }

    /** Checks a name to which key rules apply. */
    private static @Nullable Failure nameDenial(
            String cache, String noun, byte[] name, List<Permission> required, @Nullable User user) {
        if (user == null || user.hasPermissions(required, cache, name)) {
            return null;
        }
        if (required.equals(ADMIN) || user.keyRules().forCache(cache).isEmpty()) {
            return permissionDenial(cache, required, user);
        }
        String action = required.stream().map(Authorization::verb).collect(Collectors.joining(" and "));
        return forbidden(user, action + " " + noun + " " + NameFormat.quote(name) + " of cache '" + cache + "'");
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
                return forbidden(user, verb(permission) + " cache '" + cache + "'");
            }
        }
        return null;
    }

    private static String verb(Permission permission) {
        return permission.name().toLowerCase(Locale.ROOT);
    }

    private static Failure forbidden(User user, String action) {
        return new Failure.Forbidden("user '" + user.name() + "' may not " + action);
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
            if (of(operation, user) instanceof Denied denied && denied.reply() instanceof ClientReply.One reply) {
                return new Denied(
                        new ClientReply.One(request.id(), 0, reply.result()),
                        request.keys().indexOf(operation.key()));
            }
        }
        return ALLOWED;
    }

    private static Authorization batch(ClientRequest.Batch request, Function<Key, @Nullable Failure> check) {
        List<Key> keys = request.keys();
        if (keys.stream().allMatch(key -> check.apply(key) == null)) {
            return ALLOWED;
        }
        @Nullable Failure[] denials = new @Nullable Failure[keys.size()];
        List<Integer> permitted = new ArrayList<>();
        for (int index = 0; index < denials.length; index++) {
            denials[index] = check.apply(keys.get(index));
            if (denials[index] == null) {
                permitted.add(index);
            }
        }
        PartlyAllowed partial = new PartlyAllowed(request.subset(permitted), Arrays.asList(denials));
        return permitted.isEmpty()
                ? new Denied(partial.mergeReply(new ClientReply.Many(request.id(), 0, List.of())))
                : partial;
    }
}
