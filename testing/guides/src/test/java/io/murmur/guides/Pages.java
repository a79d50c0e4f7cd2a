package io.murmur.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.cluster.RedisClusterClient;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.murmur.client.Cache;
import io.murmur.client.CacheLoader;
import io.murmur.client.CacheOptions;
import io.murmur.client.CacheWriter;
import io.murmur.client.Codec;
import io.murmur.client.LoadingCache;
import io.opentelemetry.api.OpenTelemetry;
import jakarta.servlet.http.HttpSession;
import java.net.URI;
import java.security.KeyStore;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import javax.cache.Caching;
import javax.cache.spi.CachingProvider;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.mock.web.MockHttpSession;

/** The imaginary application around the samples. The fixture of {@code write-behind.md} is {@code WriteBehindPage}. */
@SuppressWarnings("HidingField") // Pages use the names "client" and "cache" for different types.
public final class Pages {

    private Pages() {}

    private static String redisUri() {
        return "redis://127.0.0.1:" + GuideSamplesTest.node().redisPort();
    }

    /** A database table. */
    public static class Table<V> implements CacheWriter<String, V> {
        private final Map<String, V> rows = new ConcurrentHashMap<>();

        @Override
        public void write(String key, V value) {
            rows.put(key, value);
        }

        @Override
        public void delete(String key) {
            rows.remove(key);
        }
    }

    public static class GettingStartedPage extends Page {
        public final String[] args = {};

        @Override
        protected void verify() {
            assertThat(cache.get("greeting")).hasValue("hello");
        }
    }

    @Page.Imports({"io.murmur.client.telemetry.*", "io.murmur.testsupport.*"})
    public static class JavaClientPage extends Page {
        public final User ada = new User("42", "Ada");
        public final MeterRegistry registry = new SimpleMeterRegistry();
        public final OpenTelemetry openTelemetry = OpenTelemetry.noop();
    }

    public static class ChangeFeedsPage extends Page {
        private int polls;

        public ChangeFeedsPage() {
            client.createCache("sessions", CacheOptions.defaults());
            client.cache("sessions", Codec.string(), Codec.string()).put("1", "ada");
        }

        public boolean isRunning() {
            return polls++ == 0;
        }

        public void log(Object key, Throwable cause) {
            throw new AssertionError("cannot read " + key, cause);
        }
    }

    public static class LoadingCachesPage extends Page {
        public static class Database {
            public void update(User user) {}

            public Map<String, User> findAll(Collection<? extends String> ids) {
                return ids.stream().collect(Collectors.toMap(id -> id, id -> new User(id, "Ada")));
            }
        }

        public final String id = "42";
        public final List<String> ids = List.of("42", "43");
        public final User user = new User(id, "Ada");
        public final Database database = new Database();
        public final CacheLoader<String, User> loader = key -> Optional.of(user);
        public final CacheWriter<String, User> writer = new Table<>();
        public final Cache<String, User> cache = client.cache("default", Codec.string(), Codec.json(User.class));
        public final LoadingCache<String, User> users = cache.loading(loader);
    }

    public static class WriteBehindPage extends Page {
        public final Cache<String, Long> cache = client.cache("scores", Codec.string(), Codec.decimal());
        public final CacheWriter<String, Long> table = new Table<>();

        public WriteBehindPage() {
            client.createCache("scores", CacheOptions.defaults().eviction(CacheOptions.Eviction.WRITTEN));
        }
    }

    @Page.Imports("org.redisson.api.RFencedLock")
    public static class LocksPage extends Page {
        public static class Invoices {
            public void update(String invoice, long token) {
                assertThat(token).isPositive();
            }
        }

        public final String invoice = "42";
        public final Invoices invoices = new Invoices();
        public final RedissonClient redisson;

        public LocksPage() {
            Config config = new Config().setLazyInitialization(true).setNettyThreads(1);
            config.useSingleServer().setAddress(redisUri()).setTimeout(20_000).setConnectionMinimumIdleSize(1);
            redisson = Redisson.create(config);
            closeLater(redisson::shutdown);
        }
    }

    @Page.Imports({"java.security.KeyStore", "javax.net.ssl.*"})
    public static class SecurityPage extends Page {
        public final KeyStore keyStore = GuideSamplesTest.keyStore();
        public final KeyStore trustStore = keyStore;
        public final Map<String, String> secrets = Map.of("murmur-password", SecureNode.PASSWORD);
        public final String password = SecureNode.PASSWORD;
    }

    @Page.Imports({
        "javax.cache.*",
        "javax.cache.Cache",
        "javax.cache.configuration.*",
        "javax.cache.expiry.*",
        "javax.cache.expiry.Duration",
        "javax.cache.spi.*"
    })
    public static class JCachePage extends Page {
        private final CachingProvider provider =
                closeLater(Caching.getCachingProvider("io.murmur.jcache.MurmurCachingProvider"));

        @Override
        protected void verify() {
            URI uri = URI.create("murmur://" + GuideSamplesTest.node().address());
            assertThat(provider.getCacheManager(uri, null).getCache("stock").get("tea"))
                    .isEqualTo(2);
        }
    }

    @Page.Imports({
        "jakarta.servlet.http.*",
        "org.springframework.cache.annotation.*",
        "org.springframework.context.annotation.*",
        "org.springframework.web.bind.annotation.*"
    })
    public static class SpringPage extends Page {
        public record Product(long id, String name) {}

        public final long id = 1;
        public final String user = "ada";
        public final HttpSession session = new MockHttpSession();
        public final JdbcClient database = JdbcClient.create(
                new DriverManagerDataSource("jdbc:h2:mem:;INIT=create table product as select 1 id, 'tea' name"));
    }

    @Page.Imports({"io.lettuce.core.*", "io.lettuce.core.cluster.*", "io.lettuce.core.cluster.models.partitions.*"})
    public static class FailoverPage extends Page {
        public final RedisClusterClient client = closeLater(RedisClusterClient.create(
                "redis://127.0.0.1:" + GuideSamplesTest.node().redisClusterPort()));

        @Override
        protected void verify() {
            assertThat(client.connect().sync().ping()).isEqualTo("PONG");
        }
    }

    @Page.Imports("org.springframework.data.redis.cache.*")
    public static class RedisClientsPage extends Page {
        public final LettuceConnectionFactory connectionFactory = new LettuceConnectionFactory(
                "127.0.0.1", GuideSamplesTest.node().redisPort());

        public RedisClientsPage() {
            connectionFactory.start();
            closeLater(connectionFactory::destroy);
        }
    }
}
