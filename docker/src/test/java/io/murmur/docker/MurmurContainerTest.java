package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.model.Ports;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.spring.MurmurAutoConfiguration;
import io.murmur.testsupport.MurmurContainer;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.boot.testcontainers.service.connection.ServiceConnectionAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.testcontainers.junit.jupiter.Testcontainers;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/** Tests the Testcontainers module with clients that cannot resolve container names. */
@Tag("docker")
@Testcontainers(disabledWithoutDocker = true)
class MurmurContainerTest {

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({ServiceConnectionAutoConfiguration.class, MurmurAutoConfiguration.class})
    static class Application {

        @Bean
        @ServiceConnection
        MurmurContainer murmur() {
            return new MurmurContainer("murmur:local");
        }
    }

    @Test
    void springConnectsToServiceConnection() {
        try (ConfigurableApplicationContext application = SpringApplication.run(Application.class);
                MurmurClient direct = application.getBean(MurmurContainer.class).client()) {
            MurmurClient injected = application.getBean(MurmurClient.class);
            injected.cache("default", Codec.string(), Codec.string()).put("spring", "1");

            assertThat(direct.cache("default", Codec.string(), Codec.string()).get("spring"))
                    .contains("1");
        }
    }

    @Test
    void hostClientsReachAdvertisedAddress() {
        // Makes localhost the only name that this JVM can resolve.
        var _ = new HostsFile();
        try (MurmurContainer murmur = new MurmurContainer("murmur:local")) {
            murmur.start();
            assertThat(murmur.getContainerInfo().getNetworkSettings().getPorts().getBindings().values().stream()
                            .filter(Objects::nonNull)
                            .flatMap(Arrays::stream))
                    .extracting(Ports.Binding::getHostIp)
                    .hasSize(5)
                    .containsOnly("127.0.0.1");
            try (MurmurClient client = murmur.client();
                    RedisClusterClient redis =
                            RedisClusterClient.create(new HostAndPort(murmur.getHost(), murmur.redisClusterPort()))) {
                Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());

                cache.put("java", "1");
                redis.set("redis", "2");

                assertThat(redis.get("java")).isEqualTo("1");
                assertThat(cache.get("redis")).contains("2");
            }
        }
    }
}
