package io.murmur.node.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;

/** Builds Netty's HTTP response messages. */
final class HttpResponses {

    /** Error body for a plaintext request on the HTTPS port. */
    private static final String NOT_HTTPS =
            "{\"error\": \"this port requires HTTPS; run ./murmur with --tls-trust FILE\"}\n";

    private HttpResponses() {}

    /** Returns the raw response to a plaintext request on the HTTPS port. It bypasses the TLS and HTTP codecs. */
    static ByteBuf notHttps() {
        String response =
                "HTTP/1.1 400 Bad Request\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: "
                        + NOT_HTTPS.length() + "\r\n\r\n" + NOT_HTTPS;
        return Unpooled.copiedBuffer(response, StandardCharsets.US_ASCII);
    }

    /** Returns the status line and headers of a streaming response. */
    static HttpResponse head(HttpRequest request, String contentType) {
        HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
        setCommonHeaders(response.headers(), contentType);
        boolean isHttp10 = request.protocolVersion().equals(HttpVersion.HTTP_1_0);
        HttpUtil.setTransferEncodingChunked(response, !isHttp10);
        HttpUtil.setKeepAlive(response, false);
        return response;
    }

    static FullHttpResponse full(Response response, boolean keepAlive) {
        FullHttpResponse full = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1, response.status(), Unpooled.wrappedBuffer(response.body()));
        setCommonHeaders(full.headers(), response.contentType());
        response.headers().forEach(full.headers()::set);
        HttpUtil.setContentLength(full, response.body().length);
        HttpUtil.setKeepAlive(full, keepAlive);
        return full;
    }

    private static void setCommonHeaders(HttpHeaders headers, String contentType) {
        headers.set(HttpHeaderNames.CONTENT_TYPE, contentType);
        headers.set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        headers.set("x-content-type-options", "nosniff");
    }
}
