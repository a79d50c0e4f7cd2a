package io.murmur.redis.command;

import io.murmur.model.CacheSettings;
import io.murmur.model.ring.Caches;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Shared helpers for command handlers: cache lookup, asynchronous results and reply construction. */
public final class CommandSupport {

    private CommandSupport() {}

    public static CacheSettings cache(String name, Caches caches) {
        CacheSettings cache = caches.getForClient(name);
        if (cache == null) {
            throw new CommandException(
                    "ERR unknown cache '" + name + "'; available caches: " + String.join(", ", caches.names()));
        }
        return cache;
    }

    /**
     * Passes a future's result to the callback on the connection's event loop, or replies with an error if it fails.
     */
    public static <T> void onResult(CompletableFuture<T> future, CommandCall call, Consumer<T> callback) {
        future.whenCompleteAsync(
                (result, failure) -> call.runStep(() -> {
                    if (failure != null) {
                        throw new CommandException(
                                "ERR the node could not complete the command: " + failure.getMessage());
                    }
                    callback.accept(result);
                }),
                call.session().loop());
    }

    /** Returns a handler that rejects a subcommand, and explains why. */
    public static Command.Handler unsupported(String reason) {
        return call -> {
            String name = call.request().name() + " " + call.request().text(1);
            call.fail("ERR " + name.toUpperCase(Locale.ROOT) + " is not supported: " + reason);
        };
    }

    public static Map.Entry<Reply, Reply> pair(String name, Reply value) {
        return Map.entry(Reply.bulk(name), value);
    }
}
