package io.murmur.cli.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/** A relay in front of a {@link TestBucket} that answers chosen requests with an error of Amazon S3. Thread-safe. */
public final class BucketFaults implements AutoCloseable {

    private static final Set<String> CONNECTION_HEADERS = Set.of("connection", "content-length", "transfer-encoding");

    private final URI target = URI.create(System.getProperty("aws.endpointUrlS3"));
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final AtomicReference<Fault> fault = new AtomicReference<>(new Fault(_ -> false, 0, ""));

    private record Fault(Predicate<String> requests, int status, String code) {}

    public BucketFaults(TestBucket bucket) throws IOException {
        server.createContext("/", this::serve);
        server.start();
        bucket.set(
                "aws.endpointUrlS3", "http://localhost:" + server.getAddress().getPort());
    }

    /** From now on, fails only the requests whose text, such as {@code GET /bucket/key}, matches. */
    public void fail(Predicate<String> requests, int status, String code) {
        fault.set(new Fault(requests, status, code));
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            Fault current = Objects.requireNonNull(fault.get());
            if (current.requests().test(exchange.getRequestMethod() + " " + exchange.getRequestURI())) {
                String error = "<Error><Code>" + current.code() + "</Code><Message>the test says so</Message></Error>";
                reply(exchange, current.status(), error.getBytes(UTF_8));
            } else {
                relay(exchange, body);
            }
        }
    }

    /** Uses a socket, because the signature covers the Host header, which HTTP clients replace. */
    private void relay(HttpExchange exchange, byte[] body) throws IOException {
        StringBuilder head =
                new StringBuilder(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " HTTP/1.0\r\n");
        exchange.getRequestHeaders().forEach((name, values) -> {
            if (!name.equalsIgnoreCase("connection")) {
                head.append(name + ": " + values.getFirst() + "\r\n");
            }
        });
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), target.getPort())) {
            socket.getOutputStream().write(Bytes.concat((head + "\r\n").getBytes(ISO_8859_1), body));
            String[] response = new String(socket.getInputStream().readAllBytes(), ISO_8859_1).split("\r\n\r\n", 2);
            response[0]
                    .lines()
                    .skip(1)
                    .map(line -> line.split(": ?", 2))
                    .filter(header -> !CONNECTION_HEADERS.contains(header[0].toLowerCase(Locale.ROOT)))
                    .forEach(header -> exchange.getResponseHeaders().add(header[0], header[1]));
            reply(exchange, Integer.parseInt(response[0].split(" ", 3)[1]), response[1].getBytes(ISO_8859_1));
        }
    }

    private static void reply(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
