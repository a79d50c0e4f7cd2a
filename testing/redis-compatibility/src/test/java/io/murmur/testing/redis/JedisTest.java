package io.murmur.testing.redis;

import java.util.List;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;

/** Runs the client contract with Jedis's standalone client. */
class JedisTest extends ClientContract {

    JedisTest(Servers servers) {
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
        return new JedisCalls(RedisClient.builder()
                .hostAndPort(new HostAndPort(server.host(), server.port()))
                .clientConfig(JedisCalls.CONFIG)
                .build());
    }
}
