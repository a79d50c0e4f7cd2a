package io.murmur.node.http.dashboard;

import io.murmur.node.http.EndpointRequest;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.HttpResponder;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.zip.CRC32C;

/** Serves the dashboard's HTML at {@code /}, and its static assets. */
public final class DashboardFiles implements HttpEndpointGroup {

    /** Content Security Policy that allows only same-origin resources and no inline scripts. */
    private static final String POLICY =
            "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

    private static final String SCRIPT = "text/javascript; charset=utf-8";

    @Override
    public void addTo(Routes routes) {
        File page = File.read("index.html", "text/html; charset=utf-8");
        routes.get("/", page::serve);
        routes.get("/static/style.css", File.read("style.css", "text/css; charset=utf-8")::serve);
        routes.get("/static/icon.svg", File.read("icon.svg", "image/svg+xml")::serve);
        for (String script : List.of("common.js", "key.js", "history.js", "picture.js", "data.js")) {
            routes.get("/static/" + script, File.read(script, SCRIPT)::serve);
        }
    }

    /** A static file loaded from the jar, with its ETag. */
    private record File(Response fullResponse, String etag) {

        static File read(String name, String type) {
            try (InputStream in = DashboardEventsEndpoint.class.getResourceAsStream("picture/" + name)) {
                byte[] bytes = Objects.requireNonNull(in, name).readAllBytes();
                CRC32C checksum = new CRC32C();
                checksum.update(bytes);
                String etag = String.format(Locale.ROOT, "\"%x-%08x\"", bytes.length, checksum.getValue());
                return new File(withHeaders(Response.bytes(type, bytes), etag), etag);
            } catch (IOException e) {
                throw new UncheckedIOException("the jar is damaged", e);
            }
        }

        private static Response withHeaders(Response response, String etag) {
            return response.withHeader("etag", etag)
                    .withHeader("cache-control", "no-cache")
                    .withHeader("content-security-policy", POLICY)
                    .withHeader("referrer-policy", "no-referrer");
        }

        void serve(EndpointRequest request, HttpResponder responder) {
            boolean isCached = etag.equals(request.headers().get(HttpHeaderNames.IF_NONE_MATCH));
            responder.respond(
                    isCached
                            ? new Response(
                                    HttpResponseStatus.NOT_MODIFIED,
                                    fullResponse.contentType(),
                                    new byte[0],
                                    fullResponse.headers())
                            : fullResponse);
        }
    }
}
