package io.murmur.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Codec;
import io.murmur.client.FencedLock;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueView;
import io.murmur.fixtures.Await;
import io.murmur.testsupport.MurmurExtension;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import jakarta.annotation.PreDestroy;
import java.io.IOException;
import java.io.Serializable;
import java.net.CookieManager;
import java.net.HttpCookie;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.annotation.SessionScope;

/** Runs two instances of the application in one JVM, against a real database and three nodes. */
@Timeout(120)
@Tag("slow")
class ShopTest {

    @RegisterExtension
    static final MurmurExtension MURMUR = new MurmurExtension(3);

    private static final Deque<AutoCloseable> RESOURCES = new ArrayDeque<>();

    private static ConfigurableApplicationContext one;
    private static ConfigurableApplicationContext other;

    private final CookieManager cookies = new CookieManager();

    @AutoClose
    private final HttpClient browser =
            HttpClient.newBuilder().cookieHandler(cookies).build();

    @BeforeAll
    static void start() throws IOException {
        String seeds = String.join(",", MURMUR.cluster().seeds());
        EmbeddedPostgres database = EmbeddedPostgres.start();
        RESOURCES.push(database);
        one = application(database, seeds);
        other = application(database, seeds);
    }

    @AfterAll
    static void stop() throws Exception {
        while (!RESOURCES.isEmpty()) {
            RESOURCES.pop().close();
        }
    }

    private static ConfigurableApplicationContext application(EmbeddedPostgres database, String seeds) {
        ConfigurableApplicationContext application = new SpringApplicationBuilder(ShopApplication.class)
                .run(
                        "--server.port=0",
                        "--shop.supplier-period=5h",
                        "--spring.datasource.url=" + database.getJdbcUrl("postgres", "postgres"),
                        "--spring.datasource.username=postgres",
                        "--spring.murmur.seeds=" + seeds,
                        "--spring.murmur.timeout=20s");
        RESOURCES.push(application);
        return application;
    }

    private CompletableFuture<HttpResponse<String>> send(
            ConfigurableApplicationContext application, String method, String path) {
        URI uri =
                URI.create("http://127.0.0.1:" + application.getEnvironment().getProperty("local.server.port") + path);
        return browser.sendAsync(
                HttpRequest.newBuilder(uri)
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private String get(ConfigurableApplicationContext application, String path) {
        return send(application, "GET", path).join().body();
    }

    private static JdbcClient.StatementSpec sql(String statement) {
        return one.getBean(JdbcClient.class).sql(statement);
    }

    @Test
    void cachesProductUntilItIsUpdated() {
        assertThat(get(one, "/products/1")).contains("\"name\":\"tea\"");
        sql("update product set name = 'old tea' where id = 1").update();
        assertThat(get(other, "/products/1"))
                .as("a direct SQL update does not invalidate the cache")
                .contains("\"name\":\"tea\"");

        other.getBean(Products.class).change(new Product(1, "green tea", 420));

        assertThat(get(one, "/products/1")).contains("\"name\":\"green tea\"");
    }

    @Test
    void cartKeepsConcurrentChangesOfBothInstancesWhileNodeStops() {
        sql("insert into product select id, 'spice', 100 from generate_series(100, 119) id")
                .update();
        assertThat(get(one, "/cart")).isEqualTo("[]");

        List<CompletableFuture<HttpResponse<String>>> responses = IntStream.range(100, 120)
                .mapToObj(id -> send(id % 2 == 0 ? one : other, "PUT", "/cart/" + id + "?quantity=1"))
                .toList();
        MURMUR.cluster().stop(0);

        assertThat(responses)
                .extracting(response -> response.join().statusCode())
                .containsOnly(200);
        assertThat(get(other, "/cart"))
                .contains(
                        IntStream.range(100, 120).mapToObj(id -> "\"id\":" + id).toList());
    }

    @Test
    void saleSellsEachUnitOnceWhileNodeIsKilled() {
        assertThat(send(one, "POST", "/sale/1/stock?units=270").join().body()).isEqualTo("270");
        assertThat(send(other, "POST", "/sale/1/stock?units=-271").join().statusCode())
                .isEqualTo(409);
        List<CompletableFuture<HttpResponse<String>>> responses = new ArrayList<>();
        // Each node is killed once, so that one of them coordinates the orders at that time.
        for (int node = 0; node < MURMUR.cluster().size(); node++) {
            List<CompletableFuture<HttpResponse<String>>> wave = IntStream.range(0, 100)
                    .mapToObj(buyer -> send(buyer % 2 == 0 ? one : other, "POST", "/sale/1/orders"))
                    .toList();
            CompletableFuture.anyOf(wave.toArray(CompletableFuture<?>[]::new)).join();
            MURMUR.cluster().kill(node);
            wave.forEach(CompletableFuture::join);
            responses.addAll(wave);
            MURMUR.cluster().restartStopped();
        }

        Map<Integer, List<String>> bodies = responses.stream()
                .map(CompletableFuture::join)
                .collect(Collectors.groupingBy(
                        HttpResponse::statusCode, Collectors.mapping(HttpResponse::body, Collectors.toList())));
        assertThat(bodies).containsOnlyKeys(200, 410);
        assertThat(bodies.get(200)).hasSize(270);
        assertThat(get(other, "/sale")).isEqualTo("{\"1\":0}");
        QueueView<String> queue =
                MURMUR.client().cache("sale", Codec.string(), Codec.string()).queueView("orders", Codec.string());
        Await.until("all orders are stored", Duration.ofSeconds(60), () -> queue.size() == 0);
        assertThat(sql("select id from sale_order").query(String.class).list())
                .containsExactlyInAnyOrderElementsOf(bodies.get(200));
    }

    @Test
    void cookieOfInvalidatedSessionIsUselessOnOtherInstance() {
        HttpResponse<String> response = send(one, "PUT", "/cart/2?quantity=3").join();
        assertThat(response.headers().firstValue("Set-Cookie").orElseThrow()).contains("SameSite=Strict");
        assertThat(get(other, "/cart")).contains("coffee", "\"quantity\":3");
        HttpCookie stolen = cookies.getCookieStore().getCookies().getFirst();

        send(one, "DELETE", "/cart").join();
        cookies.getCookieStore().add(response.uri(), stolen);

        assertThat(get(other, "/cart")).isEqualTo("[]");
    }

    @Test
    void repricingIsExclusiveFencedAndLimitedAcrossInstances() {
        String path = "/products/2/reprice";
        assertThat(send(one, "POST", "/products/9/reprice").join().statusCode()).isEqualTo(404);

        FencedLock lock = one.getBean(MurmurClient.class).lock("price:2");
        long oldToken;
        lock.lock();
        try {
            oldToken = lock.fencingToken();
            assertThat(send(other, "POST", path).join().statusCode()).isEqualTo(409);
        } finally {
            lock.unlock();
        }

        for (ConfigurableApplicationContext instance : List.of(one, other, one, other, one)) {
            String repriced = send(instance, "POST", path).join().body();
            assertThat(get(other, "/products/2")).isEqualTo(repriced);
        }
        assertThat(one.getBean(Products.class).setPrice(2, 1, oldToken)).isFalse();

        HttpResponse<String> limited = send(other, "POST", path).join();
        assertThat(limited.statusCode()).isEqualTo(429);
        assertThat(limited.headers().firstValueAsLong("Retry-After").orElseThrow())
                .isBetween(1L, 3601L);
    }

    @RestController
    @SessionScope
    static class Visits implements Serializable {
        private int count;

        @GetMapping("/visits")
        int next() {
            return ++count;
        }

        /** Makes Spring store a callback in the session, whose classes must be on the allow-list. */
        @PreDestroy
        void destroy() {}
    }

    @Test
    void instancesShareSessionScopedBean() {
        assertThat(Stream.of(one, other, one).map(instance -> get(instance, "/visits")))
                .containsExactly("1", "2", "3");
    }
}
