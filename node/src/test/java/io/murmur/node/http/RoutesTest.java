package io.murmur.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.codec.http.HttpMethod;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoutesTest {

    private static final HttpEndpoint ENDPOINT = (request, responder) -> {};

    private final Routes routes = new Routes()
            .get("/", ENDPOINT)
            .get("/ring", ENDPOINT)
            .get("/ring/{key}", ENDPOINT, "cache")
            .get("/keys/{cache}/{key}", ENDPOINT)
            .get("/keys/{cache}/{key}/history", ENDPOINT)
            .get("/log-levels", ENDPOINT)
            .put("/log-levels", ENDPOINT)
            .post("/ring/changes", ENDPOINT);

    private String found(HttpMethod method, String path) {
        return switch (routes.find(method, path)) {
            case Routes.Lookup.Match match ->
                match.route().path() + (match.variables().isEmpty() ? "" : " " + match.variables());
            case Routes.Lookup.NoMatch noMatch -> noMatch.response().status().code() + "";
        };
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "/ | /",
                "/ring | /ring",
                "/ring/ | '/ring/{key} {key=}'",
                "/ring/a/b | '/ring/{key} {key=a/b}'",
                "/keys/default/user:1 | '/keys/{cache}/{key} {cache=default, key=user:1}'",
                "/keys/default/ | '/keys/{cache}/{key} {cache=default, key=}'",
                "/keys/default/a//b/ | '/keys/{cache}/{key} {cache=default, key=a//b/}'",
                "/keys/default/k/history | '/keys/{cache}/{key}/history {cache=default, key=k}'",
                "/keys/default | 404",
                "/keys//k | 404",
                "/Ring | 404",
                "/rings | 404",
                "'' | 404"
            })
    void mostSpecificRouteWins(String path, String route) {
        assertThat(found(HttpMethod.GET, path)).isEqualTo(route);
        assertThat(found(HttpMethod.HEAD, path)).isEqualTo(route);
    }

    /** A more specific route for one method does not shadow the routes of another method. */
    @Test
    void matchesMethodBeforeSpecificity() {
        assertThat(found(HttpMethod.POST, "/ring/changes")).isEqualTo("/ring/changes");
        assertThat(found(HttpMethod.GET, "/ring/changes")).isEqualTo("/ring/{key} {key=changes}");
    }

    private Response errorFor(HttpMethod method, String path) {
        return switch (routes.find(method, path)) {
            case Routes.Lookup.Match match -> throw new AssertionError(match);
            case Routes.Lookup.NoMatch noMatch -> noMatch.response();
        };
    }

    @Test
    void unsupportedMethodReturns405WithAllowHeader() {
        Response response = errorFor(HttpMethod.DELETE, "/log-levels");

        assertThat(response.status().code()).isEqualTo(405);
        assertThat(response.headers()).isEqualTo(Map.of("allow", "GET, HEAD, PUT"));
    }

    @Test
    void notFoundListsAllRoutes() {
        assertThat(new String(errorFor(HttpMethod.GET, "/nothing").body(), StandardCharsets.UTF_8))
                .contains("GET /ring, GET /ring/{key}?cache, ", "PUT /log-levels, POST /ring/changes");
    }

    @Test
    void rejectsDuplicateRoute() {
        assertThatThrownBy(() -> routes.get("/ring", ENDPOINT))
                .hasMessageContaining("route GET /ring is already registered");
    }
}
