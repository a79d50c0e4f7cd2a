package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.gossip.LivenessState;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.AllowedHosts;
import io.murmur.node.http.HttpAccess;
import io.murmur.node.http.HttpServer;
import io.murmur.node.http.ResponseStream;
import io.murmur.node.http.Routes;
import io.murmur.node.http.dashboard.DashboardFeed;
import io.murmur.node.http.dashboard.DashboardFiles;
import io.murmur.node.net.Server;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import io.murmur.transport.Transport;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

/** Tests dashboard rendering in a browser with fake clusters that are large or have malicious names. */
@Tag("browser")
class DashboardRenderingTest {

    private final EventLoopGroup group = Transport.loops(1, "picture-test");

    @SuppressWarnings("NullAway.Init")
    private static Browser browser;

    @BeforeAll
    static void startBrowser() {
        browser = Browser.start();
    }

    @AfterAll
    static void stopBrowser() {
        if (browser != null) {
            browser.close();
        }
    }

    @BeforeEach
    void useDesktopScreen() {
        browser.emulate(Browser.Screen.DESKTOP);
    }

    @AfterEach
    void stopServer() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        assertThat(browser.pageErrors()).isEmpty();
    }

    /** Serves the dashboard with a fixed state of the given cluster, and opens it. */
    private void open(FakeClusterState cluster) throws IOException {
        open(cluster, events -> events);
    }

    private void open(FakeClusterState cluster, UnaryOperator<String> editEvents) throws IOException {
        DashboardFeed feed = cluster.feed();
        // Plan outside the request handler: a large ring takes seconds, and the dashboard reconnects after five.
        Ring ring = cluster.ring();
        String events = "event: ring\ndata: " + feed.ring(ring) + "\n\nevent: state\ndata: "
                + feed.state(cluster.snapshot(ring)).put("full", true) + "\n\n";
        Routes routes = new Routes().add(new DashboardFiles());
        routes.get("/events", (request, reply) -> {
            ResponseStream stream = reply.stream("text/event-stream");
            stream.send(editEvents.apply(events));
            ObjectNode state = feed.state(cluster.snapshot(ring));
            String delta = editEvents.apply("event: state\ndata: " + feed.delta(state, state) + "\n\n");
            Future<?> updates = group.scheduleWithFixedDelay(() -> stream.send(delta), 1, 1, TimeUnit.SECONDS);
            stream.onClose(() -> updates.cancel(false));
        });
        // The first answer is that of an overloaded cluster.
        AtomicInteger asked = new AtomicInteger();
        long now = FakeClusterState.NOW;
        Map<Long, List<Integer>> samples = Map.of(now - 3_600_000, List.of(77), now - 3_590_000, List.of(0));
        routes.get(
                "/inspect/history",
                (request, reply) -> reply.json(
                        asked.incrementAndGet() == 1
                                ? Map.of("nodes", List.of(), "samples", Map.of())
                                : Map.of("nodes", List.of("a"), "samples", Map.of("a", samples))));
        routes.get("/inspect/reads", (request, reply) -> reply.json(Map.of("shareInZone", 0.875)));
        HttpServer server =
                new HttpServer(routes, new HttpAccess("", "", AllowedHosts.LOCAL, null), HttpServer.Bounds.DEFAULT);
        server.listen(group.next(), bootstrap -> Server.bind(bootstrap, "127.0.0.1", 0, "http.port"));
        browser.open(server.port());
    }

    /** Proves that the check after each browser test can fail. */
    @Test
    void detectsARenamedProperty() throws Exception {
        FakeClusterState cluster = new FakeClusterState(16);
        cluster.add("a", "zone");

        open(cluster, events -> events.replace("keysRepairedByRounds", "keysMendedByRounds"));

        assertThat(browser.pageErrors()).anyMatch(error -> error.contains("NaN keys"));
        browser.leave();
    }

    @Test
    void showsTheShareOfReadsInZone() throws Exception {
        FakeClusterState cluster = new FakeClusterState(16);
        cluster.add("a", "zone");

        open(cluster);

        browser.awaitText("#figure-in-zone", "87.5 %");
    }

    @Test
    void doesNotCallReplicationCompleteBesidePendingHints() throws Exception {
        FakeClusterState cluster = new FakeClusterState(16);
        Member a = cluster.add("a", "zone");
        cluster.setLoad(a, new EndpointLoad(0, 0, 0, 0, 0, new Vitals(0, 0, 0, 0, 0, 0, 0, 0)));
        open(cluster);
        assertThat(browser.text("#attention")).startsWith("Nothing needs attention");
        assertThat(browser.text("#figure-replication")).isEqualTo("complete");

        cluster.setLoad(
                a,
                new EndpointLoad(1024, 900, 2000, 8672, 0, new Vitals(2, 37, 12, 150, 1 << 20, 1 << 30, 1 << 30, 0)));
        open(cluster);

        assertThat(browser.text("#figure-replication")).isEqualTo("catching up");
        assertThat(browser.text("#attention")).contains("1 problem needs attention", "wait as hints on a", "/hints");
        assertThat(browser.evaluate("[...document.querySelectorAll('#nodes .value')].map(value => value.textContent)"))
                .isEqualTo(List.of(
                        "900", "2", "2.00 ms", "8,672", "37 %", "12 %", "150 %", "1.0 MiB", "1.0 GiB", "1.0 KiB"));
    }

    @Test
    void asksAgainUntilItHasThePast() throws Exception {
        FakeClusterState cluster = new FakeClusterState(16);
        cluster.add("a", "zone");
        open(cluster);

        browser.awaitText("#charts .scale", "77");

        assertThat(browser.element("#charts .line").getDomAttribute("d"))
                .as("a line an hour ago, a gap, and the present")
                .isEqualTo("M0.0 0.0h0L1.0 60.0M360.0 60.0h0");
        assertThat(browser.text("#history-problem")).isEmpty();
    }

    /** A peer can gossip any name, including one that configuration validation would reject. */
    @Test
    void escapesMarkupEverywhere() throws Exception {
        String image = "<img src=x onerror=\"window.isBroken=1\">";
        String script = "</text><script>window.isBroken=1</script>";
        FakeClusterState cluster = new FakeClusterState(16);
        cluster.add("a", script);
        Member b = cluster.add(image, "'\"><svg onload=window.isBroken=1>");
        cluster.setLiveness(b, LivenessState.DEAD);
        open(cluster);

        for (String part : List.of("#nodes", "#attention", "#log")) {
            assertThat(browser.text(part)).contains(image);
        }
        assertThat(browser.text("#zones")).contains(script);
        assertThat(String.valueOf(browser.evaluate("document.getElementById('ring').textContent")))
                .contains("<img src=x");
        browser.click("#nodes li:nth-child(1) .who");
        assertThat(browser.text("#details")).contains("<");
        browser.evaluate("document.getElementById('ring').focus()");
        browser.type(Keys.ARROW_RIGHT, Keys.ENTER);
        assertThat(browser.text("#details tbody")).contains(image);
        assertThat(browser.text("#readout")).contains(image);
        browser.click("#table summary");
        assertThat(browser.text("#table-body")).contains(image);
        browser.click("#lookup-key");
        browser.type(image, Keys.ENTER);
        browser.awaitText("#details-title", "Key " + image);

        assertThat(browser.isTrue("window.isBroken === undefined")).isTrue();
        assertThat(browser.count("img, body script")).isZero();
    }

    @Test
    @Tag("soak")
    void rendersHundredNodesWithBoundedElementCount() throws Exception {
        FakeClusterState cluster = new FakeClusterState(16_384);
        for (int node = 0; node < 100; node++) {
            cluster.add("node-" + node, "zone-" + node % 6);
        }
        open(cluster);

        assertThat(browser.text("#figure-nodes")).isEqualTo("100 of 100");
        assertThat(browser.count("#ring *")).isLessThan(1000);
        assertThat(browser.count("#nodes .who")).isEqualTo(100);
        assertThat(browser.count("#nodes .who[tabindex='0']")).isEqualTo(1);
        assertThat(browser.accessibilityViolations()).isEmpty();
        browser.emulate(Browser.Screen.PHONE.dark());
        browser.await("the ring is redrawn", "document.getElementById('ring').viewBox.baseVal.width < 340");
        assertThat(browser.number("document.scrollingElement.scrollWidth")).isEqualTo(360);
    }
}
