package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.fixtures.Await;
import io.murmur.node.Browser;
import io.murmur.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Tests the dashboard of six node processes in three zones under load: healthy, with a dead node, and during a join. */
@Tag("browser")
@Tag("soak")
class DashboardStatesTest {

    private static final int FOUNDERS = 3;
    private static final int NODES = 6;
    private static final int KILLED = 4;

    @TempDir
    private Path folder = Path.of(".");

    private static LocalCluster cluster(Path folder) {
        return NodeProcesses.builder(folder.resolve("cluster"), FOUNDERS)
                .newcomers(NODES + 1 - FOUNDERS)
                // The streaming rate is low, so that a join takes long enough to be seen.
                .settings("streaming-rate=256KiB", "resp.hold-sockets=false")
                .jvmOptions("-Xmx192m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
                .build();
    }

    /** Starts a thread that reads and writes a few hundred times per second until it is stopped. */
    private static Thread load(MurmurClient client, AtomicBoolean isStopped) {
        Cache<String, String> cache = TestCluster.strings(client);
        Random random = new Random(1);
        return Thread.ofPlatform().daemon().name("load").start(() -> {
            while (!isStopped.get()) {
                String key = "user:" + random.nextInt(20_000);
                try {
                    if (random.nextInt(4) == 0) {
                        cache.put(key, "x".repeat(500));
                    } else {
                        cache.get(key);
                    }
                } catch (MurmurException e) {
                    // Expected just after a node dies. Continue with the next request.
                }
                LockSupport.parkNanos(2_000_000);
            }
        });
    }

    private static void assertAccessible(Browser browser, String state) {
        for (Browser.Screen screen : List.of(Browser.Screen.DESKTOP, Browser.Screen.PHONE)) {
            for (boolean isDark : List.of(false, true)) {
                browser.emulate(isDark ? screen.dark() : screen);
                browser.await(
                        "the ring fits",
                        "document.getElementById('ring').viewBox.baseVal.width"
                                + " === document.getElementById('stage').clientWidth");
                assertThat(browser.accessibilityViolations())
                        .as(state + ", " + screen)
                        .isEmpty();
            }
        }
        browser.emulate(Browser.Screen.DESKTOP);
    }

    @Test
    void showsHealthyDeadAndJoiningStates() throws Exception {
        AtomicBoolean isStopped = new AtomicBoolean();
        try (Browser browser = Browser.start();
                LocalCluster cluster = cluster(folder)) {
            cluster.prepareFolder();
            cluster.startFounders();
            for (int node = 0; node < FOUNDERS; node++) {
                cluster.awaitReady(node);
            }
            for (int node = FOUNDERS; node < NODES; node++) {
                cluster.start(node);
                cluster.awaitReady(node);
            }
            browser.emulate(Browser.Screen.DESKTOP);
            browser.open(cluster.httpPort(0));
            browser.evaluate("window.isTheSame = true");
            browser.awaitText("#figure-nodes", "6 of 6");
            try (MurmurClient client = MurmurClient.builder()
                    .seed(cluster.address(0))
                    .seed(cluster.address(1))
                    .build()) {
                TestCluster.strings(client).put("user:17", "x".repeat(500));
                Thread load = load(client, isStopped);
                browser.await(
                        "all nodes report requests",
                        "[...document.querySelectorAll('#nodes li"
                                + " .metric:first-of-type .value')].every(value => value.textContent !== '0')");
                assertAccessible(browser, "healthy");

                cluster.kill(KILLED);
                browser.awaitText("#nodes", "dead");
                browser.awaitText("#log", "e is dead");
                assertThat(browser.count("#ring .own.away")).isEqualTo(1);
                browser.await("hints are shown", "document.getElementById('figure-hints').textContent !== '0'");
                browser.click("#lookup-key");
                browser.type("user:17", Keys.ENTER);
                browser.await("replicas are shown", "document.querySelectorAll('#details .copies li').length === 3");
                assertAccessible(browser, "dead");
                assertThat(browser.isTrue("window.isTheSame === true"))
                        .as("the page was not reloaded")
                        .isTrue();

                browser.click("#details-close");
                cluster.start(KILLED);
                cluster.awaitReady(KILLED);
                browser.awaitText("#figure-nodes", "6 of 6");
                cluster.start(NODES);
                Await.until(
                        "the new node is joining",
                        Duration.ofMinutes(2),
                        () -> browser.isTrue("document.getElementById('change').innerText.includes('joins')"));
                browser.await("the join makes progress", "document.getElementById('change-progress').value > 0");
                browser.click("#nodes li[data-id='" + id(browser, "g") + "'] .who");
                assertAccessible(browser, "joining");
                assertThat(browser.isTrue("window.isTheSame === true"))
                        .as("the page was not reloaded")
                        .isTrue();
                assertThat(browser.pageErrors()).isEmpty();
                isStopped.set(true);
                load.join();
            }
        } finally {
            isStopped.set(true);
        }
    }

    private static String id(Browser browser, String name) {
        return String.valueOf(browser.evaluate("[...document.querySelectorAll('#nodes li')].find(line =>"
                + " line.querySelector('.name').textContent === '" + name + "').dataset.id"));
    }
}
