package io.murmur.testing.redis;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.util.List;

/** Runs the client contract with Lettuce's standalone client. */
class LettuceTest extends ClientContract {

    LettuceTest(Servers servers) {
        super(servers);
    }

    @Override
    boolean isClusterClient() {
        return false;
    }

    @Override
    List<Endpoint> endpoints() {
        return servers.standaloneEndpoints();
    }

    @Override
    RedisClientAdapter connect(Endpoint server) {
        RedisClient client = RedisClient.create(RedisURI.create(server.host(), server.port()));
        return new LettuceCalls(client.connect().sync(), client::shutdown);
    }
}
