package io.murmur.redis.pubsub;

import io.murmur.model.Key;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Changed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.ClientRequest;
import java.util.List;

/** Writes of clients that do not speak Redis' protocol, as commands of Redis that would have done the same. */
public final class ClientWrites {

    private ClientWrites() {}

    /** Told of each key that has been written. */
    public interface Each {
        void written(Key key, String command, KeyChange change);
    }

    /** Tells what a request has written, by its reply. */
    public static void each(ClientRequest request, ClientReply reply, Each each) {
        switch (request) {
            case ClientRequest.Put put
            when one(reply) instanceof Written ->
                each.written(put.key(), "set", KeyChange.overwritten(put.timeToLiveMillis()));
            case ClientRequest.Delete delete
            when one(reply) instanceof Written -> each.written(delete.key(), "del", KeyChange.DELETED);
            case ClientRequest.Change change
            when one(reply) instanceof Changed changed && changed.applied() ->
                changed(change.key(), change.operation(), changed.value() != null, each);
            case ClientRequest.PutAll all
            when reply instanceof ClientReply.Many many -> {
                List<Key> keys = all.keys();
                for (int i = 0; i < keys.size(); i++) {
                    if (many.results().get(i) instanceof Written) {
                        each.written(keys.get(i), "set", KeyChange.overwritten(all.timeToLiveMillis()));
                    }
                }
            }
            default -> {}
        }
    }

    private static Result one(ClientReply reply) {
        return reply instanceof ClientReply.One one ? one.result() : NOTHING;
    }

    private static final Result NOTHING = new Changed(false, null, null);

    /** @param isTold whether the operation tells a value */
    private static void changed(Key key, AtomicOperation operation, boolean isTold, Each each) {
        switch (operation) {
            case AtomicOperation.PutIfAbsent put ->
                each.written(key, "set", KeyChange.made(false, put.timeToLiveMillis()));
            case AtomicOperation.Replace put -> each.written(key, "set", KeyChange.made(true, put.timeToLiveMillis()));
            case AtomicOperation.CompareAndSet put ->
                each.written(key, "set", KeyChange.made(true, put.timeToLiveMillis()));
            case AtomicOperation.GetAndPut put ->
                each.written(key, "set", KeyChange.made(isTold, put.timeToLiveMillis()));
            case AtomicOperation.CompareAndRemove ignored -> each.written(key, "del", KeyChange.DELETED);
            case AtomicOperation.GetAndRemove ignored -> {
                if (isTold) {
                    each.written(key, "del", KeyChange.DELETED);
                }
            }
            case AtomicOperation.Increment ignored -> each.written(key, "incrby", KeyChange.overwritten(0));
        }
    }
}
