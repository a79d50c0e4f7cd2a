package io.murmur.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.testsupport.EmbeddedMurmur;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Runs two instances of the application in one JVM, against a real database and a real node. */
@Timeout(120)
class ShopTest {

    private static ConfigurableApplicationContext application(EmbeddedPostgres database, EmbeddedMurmur murmur) {
        return new SpringApplicationBuilder(ShopApplication.class)
                .run(
                        "--server.port=0",
                        "--spring.datasource.url=" + database.getJdbcUrl("postgres", "postgres"),
                        "--spring.datasource.username=postgres",
                        "--spring.murmur.seeds=" + murmur.address(),
                        "--spring.murmur.timeout=10s");
    }

    private static String tea(ConfigurableApplicationContext application) throws Exception {
        URI uri = URI.create(
                "http://localhost:" + application.getEnvironment().getProperty("local.server.port") + "/products/1");
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    @Test
    void cachesProductUntilItIsUpdated() throws Exception {
        try (EmbeddedPostgres database = EmbeddedPostgres.start();
                EmbeddedMurmur murmur = EmbeddedMurmur.start();
                ConfigurableApplicationContext one = application(database, murmur);
                ConfigurableApplicationContext other = application(database, murmur)) {
            assertThat(tea(one)).contains("\"name\":\"tea\"");
            one.getBean(JdbcClient.class)
                    .sql("update product set name = 'old tea'")
                    .update();
            assertThat(tea(other))
                    .as("a direct SQL update does not invalidate the cache")
                    .contains("\"name\":\"tea\"");

            other.getBean(Products.class).change(new Product(1, "green tea", 420));

            assertThat(tea(one)).contains("\"name\":\"green tea\"");
        }
    }

    @Test
    void guideMatchesExampleSource() throws IOException {
        String page = Files.readString(Path.of("../../docs/guides/spring.md")).split("```(java\n)?")[1];

        assertThat(Files.readString(Path.of("src/main/java/io/murmur/examples/shop/Products.java")))
                .contains(page);
    }
}
