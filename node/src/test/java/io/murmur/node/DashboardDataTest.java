package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Tests the dashboard's Data view in a browser. */
@Tag("browser")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init")
class DashboardDataTest {

    private static final Browser.Screen LAPTOP = new Browser.Screen(1280, 1000, false);
    private static final String LARGE_KEY_LINK = "#space a[title='" + PlantedIncident.LARGE_KEY + "']";

    private Browser browser;
    private TestCluster cluster;
    private PlantedIncident incident;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        browser = Browser.start();
        cluster = TestCluster.started(
                folder, Map.of("caches", "default,sessions:max-bytes=64MiB", "partitions", "128"), "a", "b", "c");
        incident = new PlantedIncident(cluster);
        for (int key = 0; key < 30; key++) {
            incident.run("SET", "user:" + key, "x".repeat(700 * key));
            incident.run("RPUSH", "mails:outbox", "mail " + key);
        }
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable resource : new AutoCloseable[] {browser, incident, cluster}) {
            if (resource != null) {
                resource.close();
            }
        }
    }

    @BeforeEach
    void open() {
        browser.emulate(LAPTOP);
        browser.open(cluster.node("a").httpPort());
        browser.click("#data-tab");
        browser.awaitText("#data-status", "Answers of 3 of 3 nodes");
    }

    @AfterEach
    void assertNoConsoleErrors() {
        assertThat(browser.consoleErrors()).isEmpty();
    }

    /** Returns the rows of a list, with the cells separated by bars. */
    private List<String> rows(String list) {
        return String.valueOf(browser.evaluate("[...document.querySelectorAll('[data-list=" + list + "] tbody tr')]"
                        + ".map(row => [...row.cells].map(cell => cell.textContent).join('|')).join('\\n')"))
                .lines()
                .toList();
    }

    private void awaitRow(String list, String pattern, Runnable load) {
        Await.until("a row of " + list + " matches " + pattern, () -> {
            load.run();
            return rows(list).stream().anyMatch(row -> row.matches(pattern));
        });
    }

    /**
     * Clicks a key in a list, and checks its type. Repeats the load until the key is listed, because on a busy machine
     * a key cools down in the meantime, and other slow requests replace it.
     */
    private void openKey(String list, String key, String type, Runnable load) {
        String link = "document.querySelector('[data-list=" + list + "] a[title=\"" + key + "\"]')";
        Await.until(key + " is in " + list, () -> {
            load.run();
            return browser.isTrue("(link => { link?.click(); return link !== null; })(" + link + ")");
        });
        browser.awaitText("#key-sheet .facts", type);
        browser.click("#key-sheet-close");
    }

    private void browseShop() {
        incident.heat(PlantedIncident.HOT_KEY, 300);
        for (int key = 1; key < 8; key++) {
            incident.heat("user:" + key, 60 / key);
        }
        incident.run("INCR", "visits:today");
    }

    @Test
    @Order(1)
    void findsThePlantedProblemsAndShowsAKeyWithOneClick() throws Exception {
        awaitRow("largest", "cart:wholesale default\\|hash\\|4,000\\|1\\.. MiB", () -> {});
        awaitRow("caches", "sessions\\|.* MiB\\|0\\|0 B", () -> {});
        awaitRow("prefixes", "cart:\\* default\\|.*MiB", () -> {});
        awaitRow("queues", "orders:new.*group billing\\|40\\|37\\|3\\|[0-9.]+ (ms|s|min)", () -> {});
        openKey("queues", PlantedIncident.QUEUE, "stream", () -> {});
        awaitRow("locks", "lock:invoice:42.*127.0.0.1.*\\|1\\|0\\|.* (ms|s|min)", () -> {});
        openKey("locks", "lock:" + PlantedIncident.LOCK, "permits", () -> {});
        awaitRow("keys", "product:4711 default\\|[1-9][^|]*\\|[^|]+\\|[0-9.]+ %", this::browseShop);
        assertThat(rows("keys").getFirst()).startsWith(PlantedIncident.HOT_KEY);
        openKey("keys", PlantedIncident.HOT_KEY, "string", this::browseShop);
        Runnable slowCommand = () -> {
            incident.runSlowCommand();
            awaitRefresh();
        };
        awaitRow("latestFirst", "eval report:daily.*node c.*reporting.*\\|[0-9.]+ m?s\\|[a-z]+ [0-9]+ %", slowCommand);
        openKey("latestFirst", PlantedIncident.SLOW_KEY, "string", slowCommand);

        assertThat(rows("slowestFirst")).isNotEmpty();
        assertThat(rows("commands")).isNotEmpty();
        assertAccessible();
        browser.click(LARGE_KEY_LINK);
        browser.awaitText("#key-sheet", "All replicas agree.");
        assertThat(browser.text("#key-sheet .facts"))
                .containsPattern("(?s)hash.*1\\.. MiB.*4,000.*in (9\\.9|10\\.0) h");
        assertThat(browser.count("#key-sheet .copies li")).isEqualTo(3);
        assertAccessible();

        browser.emulate(Browser.Screen.PHONE);
        assertThat(browser.number("document.scrollingElement.scrollWidth")).isEqualTo(360);
    }

    private void assertAccessible() {
        for (Browser.Screen screen : List.of(LAPTOP.dark(), LAPTOP)) {
            browser.emulate(screen);
            assertThat(browser.accessibilityViolations()).isEmpty();
        }
    }

    @Test
    @Order(2)
    void keepsTheSelectionAndTheFocusWhileRefreshing() {
        awaitRow("largest", "cart:wholesale.*", () -> {});
        browser.click(LARGE_KEY_LINK);
        browser.awaitText("#key-sheet", "All replicas agree.");

        awaitRefresh();
        assertThat(browser.element(LARGE_KEY_LINK).getDomAttribute("aria-current"))
                .isEqualTo("true");
        assertThat(browser.text("#key-sheet-title")).isEqualTo("Key " + PlantedIncident.LARGE_KEY);
        browser.type(Keys.ESCAPE);
        awaitRefresh();

        assertThat(browser.evaluate("document.activeElement.title")).isEqualTo(PlantedIncident.LARGE_KEY);
    }

    private void awaitRefresh() {
        String status = browser.text("#data-status");
        Await.until(
                "the lists are refreshed", () -> !browser.text("#data-status").equals(status));
    }

    @Test
    @Order(3)
    void showsHostileKeysAsText() {
        String markup = "<img src=x onerror=window.isBroken=1>";
        for (String key : List.of(markup + "\n", "..")) {
            incident.run("SET", key, "value");
            String shown = key.replace("\n", "\\x0a");
            awaitRow("keys", "\\Q" + shown + "\\E default.*", () -> incident.heat(key, 500));

            browser.click("#hot a[title='" + shown.replace("\\", "\\\\") + "']");

            browser.awaitText("#key-sheet .facts", "5 B");
            assertThat(browser.text("#key-sheet-title")).isEqualTo("Key " + shown);
            browser.click("#key-sheet-close");
        }
        assertThat(browser.count("img")).isZero();
    }

    /** Runs last, because it stops a node. */
    @Test
    @Order(4)
    void namesTheNodesThatHaveNotAnswered() throws Exception {
        cluster.stop("b");

        browser.awaitText("#data-missing", "b (the node is down or unreachable)");
        assertThat(browser.text("#data-status")).contains(" of 3 nodes").doesNotContain("3 of 3");
        awaitRow("largest", "cart:wholesale.*", () -> {});

        browser.click("#cluster-tab");
        browser.click("#lookup-key");
        browser.type(PlantedIncident.LARGE_KEY, Keys.ENTER);
        browser.awaitText("#details", "1 replica did not respond.");
        assertThat(browser.text("#details .facts")).contains("hash", "4,000");
        assertThat(browser.accessibilityViolations()).isEmpty();
    }
}
