package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Browser;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Saves the documentation's pictures of the dashboard to {@code target/pictures}: three nodes in three zones under load,
 * of which one is killed and restarted. Fails if a client sees an error. Only {@code docs/pictures/generate} runs it.
 */
class DashboardPictures {

    private static final int ZONES = 3;
    private static final int KILLED = 2;
    private static final String LARGE_KEY = "cart:wholesale";

    /** Narrow enough to be read in a column of 830 pixels. */
    private static final Browser.Screen NARROW = new Browser.Screen(940, 940, false);

    /** Wide enough for cards side by side. */
    private static final Browser.Screen WIDE = new Browser.Screen(1180, 940, false);

    /** Starts the nodes with the launcher, so that they have the JVM options of real nodes. */
    private static final LocalCluster.Hosts LAUNCHER = new LocalCluster.Hosts() {
        @Override
        public String address(int node) {
            return "127.0.0.1";
        }

        @Override
        public List<String> run(int node, List<String> command) {
            return Stream.concat(Stream.of("../murmur"), command.stream().dropWhile(word -> !word.equals("node")))
                    .toList();
        }
    };

    @Test
    void saveAll(@TempDir Path folder) throws Exception {
        List<String> flags = List.of("--set=cluster=shop", "--set=caches=default,sessions:max-bytes=256MiB");
        try (Browser browser = Browser.start();
                LocalCluster cluster = new LocalCluster(
                        folder, NodeProcesses.reservePorts(ZONES), ZONES, ZONES, flags, List.of(), LAUNCHER)) {
            cluster.startEmpty();
            ShopLoad load = new ShopLoad(cluster);
            try (load) {
                Await.elapse(ShopLoad.RAMP_UP.plusSeconds(25));
                cluster.kill(KILLED);
                Await.elapse(Duration.ofSeconds(45));
                cluster.start(KILLED);
                Await.elapse(Duration.ofSeconds(55));

                // The browser takes CPU time from the nodes, so it opens the page only now.
                browser.emulate(NARROW);
                browser.open(cluster.httpPort(0));
                browser.awaitText("#attention", "Nothing needs attention");
                browser.await(
                        "the past is drawn", "document.querySelector('#charts .outage').getAttribute('d') !== ''");
                save(browser, NARROW, "zone-outage.png", "#charts");
                save(browser, WIDE.dark(), "history-dark.png", "#nodes");

                cluster.kill(KILLED);
                Await.elapse(Duration.ofSeconds(25));
                browser.awaitText("#nodes", "dead");
                save(browser, WIDE, "cluster-light.png", "#nodes");

                addLargeKey(cluster);
                cluster.start(KILLED);
                browser.click("#data-tab");
                Await.elapse(Duration.ofSeconds(40));
                browser.awaitText("#attention", "Nothing needs attention");
                browser.awaitText("#space", LARGE_KEY);
                browser.click("#space a[title='" + LARGE_KEY + "']");
                browser.awaitText("#key-sheet", "All replicas agree.");
                save(browser, WIDE.dark(), "key-dark.png", "#key-sheet");
            }
            assertThat(load.failures()).isEmpty();
            assertThat(browser.pageErrors()).isEmpty();
        }
    }

    private static void addLargeKey(LocalCluster cluster) throws IOException {
        try (RespClient redis = new RespClient(cluster.respPort(0))) {
            for (int item = 0; item < 500; item++) {
                redis.call("HSET", LARGE_KEY, "item-" + item, "x".repeat(2000));
            }
            redis.call("EXPIRE", LARGE_KEY, "36000");
        }
    }

    private static void save(Browser browser, Browser.Screen screen, String name, String lastElement)
            throws IOException {
        browser.emulate(screen);
        browser.evaluate("window.scrollTo(0, 0)");
        browser.screenshot(Path.of("target", "pictures", name), lastElement);
    }
}
