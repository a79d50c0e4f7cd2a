package io.murmur.redis.command;

import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Texts that several of these commands read and say. */
public final class ServerWords {

    private ServerWords() {}

    public static CacheSettings cache(String name, Caches caches) {
        CacheSettings cache = caches.get(name);
        if (cache == null) {
            throw new CommandRefusal(
                    "ERR no cache is called '" + name + "'; there are " + String.join(", ", caches.names()));
        }
        return cache;
    }

    /** Goes on, on the connection's loop, when the answer of another loop is there. */
    public static <T> void when(CompletableFuture<T> asked, CommandCall call, Consumer<T> then) {
        asked.whenCompleteAsync(
                (answer, failure) -> call.goOn(() -> {
                    if (failure != null) {
                        throw new CommandRefusal("ERR the node could not tell: " + failure.getMessage());
                    }
                    then.accept(answer);
                }),
                call.session().loop());
    }

    public static Reply.Items items(List<? extends Reply> items) {
        return new Reply.Items(items);
    }

    public static Reply bulk(String text) {
        return Reply.bulk(text);
    }

    public static Map.Entry<Reply, Reply> pair(String name, Reply value) {
        return Map.entry(Reply.bulk(name), value);
    }
}
