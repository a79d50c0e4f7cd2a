package io.murmur.migration.progress;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;

/** Serves a migration's metrics at {@code /metrics}. They contain no keys or values, and need no login. */
public final class MigrationMetricsServer implements AutoCloseable {
    private final HttpServer server;

    /** Starts listening. */
    public MigrationMetricsServer(InetSocketAddress address, ProgressReporter progress) throws IOException {
        try {
            server = HttpServer.create(address, 0);
        } catch (IOException e) {
            throw new IOException(
                    "cannot serve metrics on " + address + ": " + e.getMessage() + "; choose another --metrics-port",
                    e);
        }
        server.createContext("/metrics", exchange -> {
            try (exchange) {
                byte[] body = progress.metrics().getBytes(UTF_8);
                exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
                exchange.sendResponseHeaders(200, body.length);
                exchange.getResponseBody().write(body);
            }
        });
        server.start();
    }

    public int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
