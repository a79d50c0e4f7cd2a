package io.murmur.node.net;

import io.murmur.model.Key;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.security.Right;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Authorization of a client's request: what of it its user may ask for. Of a batch each key is looked at on its own, as each fails on its own. */
sealed interface Authorization {

    /** All of it. */
    record All() implements Authorization {}

    /** Nothing of it: the reply is there. */
    record Nothing(ClientReply reply) implements Authorization {}

    /**
     * Some keys of a batch.
     *
     * @param request of those
     * @param refusals for each key of the whole, null at those that are permitted
     */
    record Some(ClientRequest request, List<@Nullable Failure> refusals) implements Authorization {

        /** The reply to the whole, of the reply to the part. */
        ClientReply whole(ClientReply reply) {
            if (!(reply instanceof ClientReply.Many part)) {
                return reply;
            }
            List<ClientReply.Result> results = new ArrayList<>();
            int place = 0;
            for (Failure refusal : refusals) {
                results.add(refusal == null ? part.results().get(place++) : new ClientReply.Failed(refusal));
            }
            return new ClientReply.Many(part.id(), part.epoch(), results);
        }
    }

    All ALL = new All();

    List<Right> READ_AND_WRITE = List.of(Right.READ, Right.WRITE);

    static Authorization of(ClientRequest request, User user) {
        return switch (request) {
            case ClientRequest.GetRing ignored -> ALL;
            case ClientRequest.Get get -> single(get, get.key(), List.of(Right.READ), user);
            case ClientRequest.Put put -> single(put, put.key(), List.of(Right.WRITE), user);
            case ClientRequest.Delete delete -> single(delete, delete.key(), List.of(Right.WRITE), user);
            case ClientRequest.Clear clear -> single(clear, Key.of(clear.cache(), ""), List.of(Right.WRITE), user);
            case ClientRequest.GetKeys keys -> single(keys, Key.of(keys.cache(), ""), List.of(Right.READ), user);
            case ClientRequest.GetChanges changes ->
                single(changes, Key.of(changes.cache(), ""), List.of(Right.READ), user);
            // Settings of caches are no secret: the ring, which every user gets, has those that were made or changed.
            case ClientRequest.ManageCache list when list.action() == ClientRequest.ManageCache.Action.LIST -> ALL;
            case ClientRequest.ManageCache manage ->
                single(manage, Key.of(manage.cache(), ""), List.of(Right.ADMIN), user);
            case ClientRequest.Change change -> single(change, change.key(), rights(change.operation()), user);
            case ClientRequest.GetAll all -> batch(all, all.keys(), Right.READ, user, all::part);
            case ClientRequest.PutAll all -> batch(all, all.keys(), Right.WRITE, user, all::part);
        };
    }

    /** Who is told what a key holds, or whether it holds what one expects, reads it. */
    private static List<Right> rights(AtomicOperation operation) {
        return switch (operation) {
            case AtomicOperation.Replace ignored -> List.of(Right.WRITE);
            case AtomicOperation.PutIfAbsent ignored -> READ_AND_WRITE;
            case AtomicOperation.CompareAndSet ignored -> READ_AND_WRITE;
            case AtomicOperation.CompareAndRemove ignored -> READ_AND_WRITE;
            case AtomicOperation.GetAndPut ignored -> READ_AND_WRITE;
            case AtomicOperation.GetAndRemove ignored -> READ_AND_WRITE;
            case AtomicOperation.Increment ignored -> READ_AND_WRITE;
        };
    }

    private static @Nullable Failure refusal(Key key, Right right, User user) {
        return user.may(right, key.cache())
                ? null
                : new Failure.Forbidden("user '" + user.name() + "' may not "
                        + right.name().toLowerCase(Locale.ROOT) + " cache '" + key.cache() + "'");
    }

    private static Authorization single(ClientRequest request, Key key, List<Right> rights, User user) {
        for (Right right : rights) {
            Failure refusal = refusal(key, right, user);
            if (refusal != null) {
                return new Nothing(new ClientReply.One(request.id(), 0, new ClientReply.Failed(refusal)));
            }
        }
        return ALL;
    }

    private static Authorization batch(
            ClientRequest request,
            List<Key> keys,
            Right right,
            User user,
            Function<List<Integer>, ClientRequest> part) {
        @Nullable Failure[] refusals = new @Nullable Failure[keys.size()];
        List<Integer> permitted = new ArrayList<>();
        for (int place = 0; place < refusals.length; place++) {
            refusals[place] = refusal(keys.get(place), right, user);
            if (refusals[place] == null) {
                permitted.add(place);
            }
        }
        if (permitted.size() == keys.size()) {
            return ALL;
        }
        Some some = new Some(part.apply(permitted), Arrays.asList(refusals));
        return permitted.isEmpty() ? new Nothing(some.whole(new ClientReply.Many(request.id(), 0, List.of()))) : some;
    }
}
