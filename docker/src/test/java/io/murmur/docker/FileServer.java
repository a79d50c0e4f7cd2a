package io.murmur.docker;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/** An HTTP repository in a folder. Anyone may download files, and one user may upload them. Thread-safe. */
final class FileServer implements AutoCloseable {

    private final Path folder;
    private final String authorization;
    private final HttpServer server;
    private final List<String> uploads = new CopyOnWriteArrayList<>();
    private volatile Predicate<String> failsUpload = path -> false;

    FileServer(Path folder, String user, String password) throws IOException {
        this.folder = folder;
        authorization =
                "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::handle);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Returns the paths of all successful uploads, in order. */
    List<String> uploads() {
        return List.copyOf(uploads);
    }

    /** Answers the uploads of matching paths with a server error from now on. */
    void failUploads(Predicate<String> paths) {
        failsUpload = paths;
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = exchange.getRequestURI().getPath().substring(1);
            Path file = folder.resolve(path);
            byte[] body = exchange.getRequestBody().readAllBytes();
            boolean isUpload = exchange.getRequestMethod().equals("PUT");
            String given = exchange.getRequestHeaders().getFirst("Authorization");
            if ((isUpload || given != null) && !authorization.equals(given)) {
                exchange.getResponseHeaders().set("WWW-Authenticate", "Basic realm=\"test\"");
                exchange.sendResponseHeaders(401, -1);
            } else if (isUpload && failsUpload.test(path)) {
                exchange.sendResponseHeaders(500, -1);
            } else if (isUpload) {
                Files.createDirectories(file.getParent());
                Files.write(file, body);
                uploads.add(path);
                exchange.sendResponseHeaders(201, -1);
            } else if (Files.isRegularFile(file)) {
                exchange.sendResponseHeaders(200, Files.size(file));
                Files.copy(file, exchange.getResponseBody());
            } else {
                exchange.sendResponseHeaders(404, -1);
            }
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
