package io.murmur.testing.redis;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.RedisClientType;
import io.vertx.redis.client.RedisCluster;
import io.vertx.redis.client.RedisOptions;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;

/** Runs the client contract with the cluster client of Vert.x. */
class VertxClusterTest extends ClientContract {

    private static final Vertx VERTX = Vertx.vertx();

    VertxClusterTest(Servers servers) {
        super(servers);
    }

    @AfterAll
    static void stop() {
        join(VERTX.close());
    }

    private static <T extends @Nullable Object> T join(Future<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    @Override
    RedisClientAdapter connect(Endpoint server) {
        return new VertxCalls(Redis.createClient(
                VERTX, new RedisOptions().setType(RedisClientType.CLUSTER).addConnectionString("redis://" + server)));
    }

    /** Vert.x fails the commands in flight, and then all commands until its cached slot map expires. */
    @Override
    boolean isUnavoidableClientError(Throwable error) {
        String message = String.valueOf(error.getMessage());
        return Stream.of(
                        "CONNECTION_CLOSED",
                        "Connection reset",
                        "ClosedChannelException",
                        "Failed to connect to all nodes of the cluster")
                .anyMatch(message::contains);
    }

    /** Vert.x checks the number of arguments itself. */
    @Override
    String asReported(String serverError) {
        return serverError.contains("wrong number of arguments")
                ? "Command is not valid, check https://redis.io/commands/getrange/: *2"
                : serverError;
    }

    private static final class VertxCalls extends GenericCalls {
        private final Redis redis;

        VertxCalls(Redis redis) {
            this.redis = redis;
        }

        @Override
        @Nullable
        Object call(String... words) {
            Request request = Request.cmd(Command.create(words[0]));
            Arrays.stream(words).skip(1).forEach(request::arg);
            Response reply = join(redis.send(request));
            if (reply == null || reply.type() != ResponseType.MULTI) {
                return reply;
            }
            List<Response> items = new ArrayList<>();
            reply.forEach(items::add);
            return items;
        }

        /** Uses {@code KEYS}, because the cluster client rejects {@code SCAN}. */
        @Override
        public List<String> scan(String pattern) {
            return keys(pattern);
        }

        @Override
        public String clientInfo() {
            return join(RedisCluster.create(redis).onAllMasterNodes(Request.cmd(Command.CLIENT, "INFO")))
                    .getFirst()
                    .toString();
        }

        @Override
        public void close() {
            join(redis.close());
        }
    }
}
