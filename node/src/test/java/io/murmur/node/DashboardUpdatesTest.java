package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Tests the dashboard in a browser while nodes stop, restart and join. */
@Tag("browser")
class DashboardUpdatesTest {

    @TempDir
    private Path folder = Path.of(".");

    @SuppressWarnings("NullAway.Init")
    private static Browser browser;

    @BeforeAll
    static void start() {
        browser = Browser.start();
        browser.emulate(Browser.Screen.DESKTOP);
    }

    @AfterAll
    static void stop() {
        if (browser != null) {
            browser.close();
        }
    }

    @AfterEach
    void assertNoPageErrors() {
        assertThat(browser.pageErrors()).isEmpty();
    }

    /** Sets a marker that a page reload would erase. */
    private static void mark() {
        browser.evaluate("window.isTheSame = true");
    }

    private static void assertNotReloaded() {
        assertThat(browser.isTrue("window.isTheSame === true"))
                .as("the page was not reloaded")
                .isTrue();
    }

    @Test
    void showsStoppedAndJoiningNodesWithoutReload() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            // A stopping node notifies only the peers that it knows, so wait until c knows all.
            browser.open(cluster.node("c").httpPort());
            browser.awaitText("#figure-nodes", "3 of 3");
            browser.open(cluster.node("a").httpPort());
            browser.awaitText("#figure-nodes", "3 of 3");
            mark();

            // Nodes sample the cluster once a second.
            Await.until(
                    "a has recorded c",
                    () -> cluster.node("a")
                            .history()
                            .answerLocally()
                            .join()
                            .samples()
                            .containsKey("c"));
            cluster.stop("c");

            browser.awaitText("#nodes li:nth-child(3) .sub", "stopped");
            browser.awaitText("#log", "c is stopped");
            assertThat(browser.text("#figure-nodes")).isEqualTo("2 of 3");
            assertThat(browser.text("#figure-replication")).isEqualTo("degraded");
            assertThat(browser.text("#attention")).contains("Not responding: c", "Start the node");
            assertThat(browser.count("#ring .own.away")).isEqualTo(1);
            assertThat(browser.text("#ring .badge:not(:empty)")).isEqualTo("stopped");

            cluster.start("c");
            browser.awaitText("#nodes li:nth-child(3) .sub", "alive");
            cluster.add("d");
            cluster.start("d");
            browser.awaitText("#figure-nodes", "4 of 4");
            browser.awaitText("#log", "'d' joins: done");
            assertThat(browser.count("#ring .glyph")).isEqualTo(4);
            assertNotReloaded();

            browser.open(cluster.node("c").httpPort());
            browser.awaitText("#log", "c is stopped");
        }
    }

    @Test
    void showsDisconnectAndReconnects() throws Exception {
        TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of(), "a");
        int port = 0;
        try (cluster) {
            port = cluster.start("a").httpPort();
            cluster.awaitConnected();
            browser.open(port);
            mark();
            cluster.stop("a");

            browser.awaitText("#link", "Disconnected since ");
            assertThat(browser.text("#attention")).contains("lost its connection to a");
            assertThat(browser.isTrue("document.body.dataset.link === 'lost'")).isTrue();
            assertThat(browser.isTrue("getComputedStyle(document.querySelector('.card')).filter !== 'none'"))
                    .as("stale data is marked")
                    .isTrue();
            browser.click("#lookup-key");
            browser.type("key", Keys.ENTER);
            browser.awaitText("#details", "the node is not responding");

            cluster.start("a", "http.port", Integer.toString(port));
            long restartMillis = System.currentTimeMillis();
            browser.await("live again", "document.body.dataset.link === 'live'");
            assertThat(browser.text("#link")).isEqualTo("Live");
            assertThat(browser.text("#log")).contains("Reconnected");
            String reconnected = "Date.parse([...document.querySelectorAll('#log li')]"
                    + ".find(line => line.textContent.includes('Reconnected')).firstChild.dateTime)";
            assertThat(browser.number(reconnected)).isGreaterThan(restartMillis - 1000);
            assertNotReloaded();
        }
    }

    /** Simulates a silent network failure: the browser gets no error, and events simply stop. */
    @Test
    void reconnectsAfterSilentConnectionLoss() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a")) {
            browser.addInitScript("window.EventSource = class extends EventSource {"
                    + " constructor(url) { super(url); window.opened = this; } };");
            browser.open(cluster.node("a").httpPort());
            browser.awaitText("#figure-nodes", "1 of 1");

            browser.evaluate("window.opened.close()");

            browser.awaitText("#log", "No updates");
            browser.awaitText("#log", "Reconnected");
            assertThat(browser.text("#link")).isEqualTo("Live");
        }
    }

    @Test
    void updatesKeyDetailsAfterRingChange() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b")) {
            browser.open(cluster.node("a").httpPort());
            browser.awaitText("#figure-nodes", "2 of 2");
            browser.click("#lookup-key");
            browser.type("key", Keys.ENTER);
            browser.awaitText("#details", "No replica has this key.");
            assertThat(browser.count("#details .copies li")).isEqualTo(2);

            cluster.add("c");
            cluster.start("c");

            browser.awaitText("#log", "'c' joins: done");
            browser.await("the third owner", "document.querySelectorAll('#details .copies li').length === 3");
        }
    }

    @Test
    void showsRequestRateAndLatencyOfEveryNode() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b");
                MurmurClient client = cluster.client()) {
            browser.open(cluster.node("a").httpPort());

            Await.until("both nodes report requests", () -> {
                for (int key = 0; key < 50; key++) {
                    TestCluster.strings(client).put("key-" + key, "value");
                }
                return browser.isTrue("[...document.querySelectorAll('#nodes li')].every(line =>"
                        + " line.querySelectorAll('.value')[0].textContent !== '0' &&"
                        + " line.querySelectorAll('.value')[2].textContent.endsWith('s')"
                        + " && line.querySelectorAll('.value')[7].textContent !== '0 B')");
            });
            browser.await(
                    "request rates are plotted",
                    "document.querySelectorAll('#charts figure:first-child .line[d^=M]').length === 2");
        }
    }
}
