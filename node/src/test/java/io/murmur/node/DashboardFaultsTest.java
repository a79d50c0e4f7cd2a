package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/**
 * Tests what the dashboard says during faults, and how it opens keys. Saves screenshots under {@code target/faults}.
 */
@Tag("browser")
@Timeout(180)
class DashboardFaultsTest {

    private static final Browser.Screen PHONE = new Browser.Screen(390, 800, false);

    @AutoClose
    private final Browser browser = Browser.start();

    @AutoClose
    private final TestCluster cluster;

    DashboardFaultsTest(@TempDir Path folder) throws Exception {
        cluster = TestCluster.started(folder, "a", "b", "c");
        browser.emulate(Browser.Screen.DESKTOP);
    }

    @AfterEach
    void assertNoPageErrors() {
        assertThat(browser.pageErrors()).isEmpty();
    }

    private void open(String node) {
        browser.open(cluster.node(node).httpPort());
    }

    private void screenshot(String name) throws IOException {
        browser.screenshot(Path.of("target", "faults", name + ".png"));
    }

    private void put(String key) {
        try (MurmurClient client = cluster.client()) {
            TestCluster.strings(client).put(key, "value");
        }
    }

    private void find(String name) {
        browser.click("#lookup-key");
        browser.type(name, Keys.ENTER);
    }

    @Test
    void isolatedNodeSuspectsItselfAndBlamesNoOther() throws IOException {
        open("c");
        browser.awaitText("#figure-nodes", "3 of 3");
        browser.awaitText("#welcome", "redis://127.0.0.1:" + cluster.node("c").respPort());
        screenshot("empty");

        cluster.node("c").setIsolated(true);
        browser.awaitText("#attention", "reaches no other member, so it may be cut off itself");
        Await.until("c has given up on both", () -> isDeadFor("c", "a") && isDeadFor("c", "b") && isDeadFor("a", "c"));
        assertThat(browser.text("#attention")).doesNotContain("--replace", "Not responding");
        assertThat(browser.text("#nodes")).doesNotContain("dead");
        assertThat(Http.get(cluster.node("c"), "/health/cluster").body()).contains("may be cut off itself");
        assertThat(Http.get(cluster.node("c"), "/metrics").body()).contains("murmur_problem{cause=\"cut-off\"} 1");
        screenshot("isolated");

        cluster.node("c").setIsolated(false);
        browser.awaitText("#log", "c reaches most members again");
        for (String node : List.of("c", "a")) {
            open(node);
            browser.awaitText("#figure-nodes", "3 of 3");
            Await.until(
                    "the history is merged",
                    () -> Http.get(cluster.node(node), "/inspect/history")
                            .body()
                            .matches("(?s).*c is (dead|unreachable).*"));
            browser.awaitText("#log", "c reaches at most half");
            assertThat(browser.text("#log")).doesNotContain("a is", "b is");
        }
        screenshot("reconnected");
    }

    private boolean isDeadFor(String observer, String node) {
        return cluster.node(observer)
                .engine()
                .queryCluster(view -> view.isDead(cluster.node(node).self()))
                .join();
    }

    @Test
    void oneNodeDownIsOneProblemAndOpenKeyFollowsIt() throws IOException {
        put("key");
        open("a");
        find("key");
        browser.awaitText("#details", "All replicas agree.");

        cluster.stop("c");
        put("key");

        browser.awaitText("#details", "1 replica did not respond.");
        browser.awaitText("#details", "Writes for this node wait as hints on");
        screenshot("stale-key");
        browser.await("hints are gossiped", "document.getElementById('figure-hints').textContent !== '0'");
        assertThat(browser.text("#attention"))
                .contains("All keys can still be read and written, but not after another failure", "Not responding: c")
                .doesNotContain("murmur repair", "hints");
        browser.evaluate("scrollTo(0, 0)");
        screenshot("one-down");

        browser.click("#data-tab");
        browser.awaitText("#queues .empty", "the answers are incomplete");

        cluster.stop("a");
        browser.awaitText("#attention", "lost its connection");
        assertThat(browser.text("#figure-nodes")).isEqualTo("–");
        screenshot("disconnected");
    }

    @Test
    void openKeySurvivesReloadAndBackAndFitsAPhone() throws IOException {
        put("App\\Models\\User:1");
        String shown = "App\\\\Models\\\\User:1";
        browser.emulate(PHONE);
        open("a");

        find(shown);
        browser.awaitText("#details", "All replicas agree.");
        assertThat(browser.number("document.getElementById('details').getBoundingClientRect().bottom"))
                .isLessThanOrEqualTo(PHONE.height());
        screenshot("phone-key");
        browser.reload();
        browser.awaitText("#details-title", "Key " + shown);
        browser.click("#details-close");
        browser.evaluate("history.back()");
        browser.awaitText("#details", "All replicas agree.");

        browser.click("#data-tab");
        browser.awaitText("[data-list=largest]", shown);
        assertThat(browser.isTrue("[...document.querySelectorAll('.question, .question :is(th, td, small)')]"
                        + ".every(cell => cell.scrollWidth <= cell.clientWidth + 1)"))
                .as("nothing is cut off")
                .isTrue();
        browser.click("[data-list=largest] a");
        browser.reload();
        browser.awaitText("#key-sheet", "All replicas agree.");
        browser.awaitText("[data-list=largest]", shown);
        browser.evaluate("document.querySelector('[data-list=largest] a').focus()");
        assertThat(browser.number("document.activeElement.getBoundingClientRect().bottom"))
                .isLessThan(browser.number("document.getElementById('key-sheet').getBoundingClientRect().top"));
        screenshot("phone-data");
    }
}
