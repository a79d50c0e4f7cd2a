package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs two nginx servers with Nchan, whose Redis connections reach different nodes through one address. */
@Tag("redis")
@Timeout(120)
@ExtendWith(SharedServers.class)
class NchanTest {

    private static String configuration(String redisAddress, int port) {
        return """
            load_module /usr/lib/nginx/modules/ngx_nchan_module.so;
            daemon off;
            pid nginx.pid;
            events {}
            http {
              access_log off;
              upstream redis { nchan_redis_server %s; nchan_redis_accurate_subscriber_count on; }
              server {
                listen 127.0.0.1:%d;
                nchan_channel_id news;
                location /pub { nchan_publisher; nchan_redis_pass redis; }
                location /sub { nchan_subscriber; nchan_redis_pass redis; }
              }
            }
            """.formatted(redisAddress, port);
    }

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void stop() {
        http.shutdownNow();
        processes.forEach(Process::destroy);
        processes.forEach(process -> process.onExit().join());
    }

    @Test
    void deliversMessagesAndCountsSubscribersAcrossServers(Servers servers, @TempDir Path folder) throws Exception {
        int[] ports =
                servers.standaloneEndpoints().stream().mapToInt(Endpoint::port).toArray();
        try (PortRelay balancer = new PortRelay(ports)) {
            String publisher = startNginx(folder.resolve("publisher"), balancer);
            String subscriber = startNginx(folder.resolve("subscriber"), balancer);

            CompletableFuture<HttpResponse<String>> received = send(request(subscriber + "/sub"));
            // Nchan stores a subscriber in two steps. Only the second sets the time, and the count that POST uses.
            Await.until(
                    "the other server counts the subscriber",
                    () -> send(request(publisher + "/pub"))
                            .join()
                            .body()
                            .matches("(?s).*last requested: \\d.*active subscribers: 1.*"));
            HttpResponse<String> published = send(request(publisher + "/pub")
                            .POST(HttpRequest.BodyPublishers.ofString("hello")))
                    .join();

            assertThat(published.statusCode())
                    .as("201 means that the message had subscribers")
                    .isEqualTo(201);
            assertThat(received.join().body()).isEqualTo("hello");
        }
    }

    /** Starts a server, waits until Nchan is ready, and returns its URL. */
    private String startNginx(Path folder, PortRelay redis) throws IOException {
        int port = FreePorts.reserve();
        Files.createDirectories(folder);
        Files.writeString(folder.resolve("nginx.conf"), configuration(redis.address(), port));
        processes.add(
                Processes.start(new ProcessBuilder("nginx", "-p", folder.toString(), "-c", "nginx.conf", "-e", "stderr")
                        .redirectError(ProcessBuilder.Redirect.appendTo(
                                Path.of("target", "nchan.log").toFile()))));
        String url = "http://127.0.0.1:" + port;
        Await.until(
                "Nchan is ready; see target/nchan.log",
                () -> send(request(url + "/pub"))
                        .handle((response, failure) -> failure == null && response.statusCode() < 500)
                        .join());
        return url;
    }

    private static HttpRequest.Builder request(String url) {
        return HttpRequest.newBuilder(URI.create(url));
    }

    private CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request) {
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
