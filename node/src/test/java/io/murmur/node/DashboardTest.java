package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.model.Key;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;

/** Tests the dashboard in a browser against in-process nodes. */
@Tag("browser")
class DashboardTest {

    @TempDir
    private static Path folder = Path.of(".");

    @SuppressWarnings("NullAway.Init")
    private static Browser browser;

    @SuppressWarnings("NullAway.Init")
    private static TestCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start();
        List<String> nodes = List.of("a", "b", "c");
        cluster = new TestCluster(folder, nodes, Map.of("max-bytes", "1MiB"));
        for (String node : nodes) {
            cluster.start(node);
        }
        cluster.awaitConnected();
        try (MurmurClient client = cluster.client()) {
            TestCluster.strings(client).put("user:17", "Ada", ConsistencyLevel.ALL);
            TestCluster.strings(client).put("an-eighth", "x".repeat(128 << 10), ConsistencyLevel.ALL);
        }
    }

    @AfterAll
    static void stop() throws Exception {
        if (browser != null) {
            browser.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void open() {
        browser.emulate(Browser.Screen.DESKTOP);
        browser.open(cluster.node("a").httpPort());
        browser.await(
                "all are alive",
                "document.querySelectorAll('#nodes .sub b').length === 3"
                        + " && [...document.querySelectorAll('#nodes .sub"
                        + " b')].every(word => word.textContent === 'alive')");
    }

    @AfterEach
    void assertNoConsoleErrors() {
        assertThat(browser.consoleErrors()).isEmpty();
    }

    /** Returns half the width of the ring element, in pixels. */
    private static int radius() {
        return (int) browser.number("document.getElementById('ring').getBoundingClientRect().width / 2");
    }

    @Test
    void showsRingAndNodes() {
        assertThat(browser.text("#seen-by")).isEqualTo("as seen by a");
        assertThat(browser.text("#figure-nodes")).isEqualTo("3 of 3");
        browser.awaitText("#figure-replication", "complete");
        assertThat(browser.text("#figure-epoch")).isEqualTo("1");
        assertThat(browser.count("#ring .own")).isEqualTo(3);
        assertThat(browser.text("#zones")).contains("zone-a, 1 of 1 alive", "zone-c, 1 of 1 alive");
        assertThat(browser.element("#ring").getDomAttribute("aria-valuetext"))
                .startsWith("Partition 0, slots 0–1023: ");
    }

    @Test
    void keyLookupShowsReplicasVersionsAndRingPosition() {
        browser.click("#lookup-key");
        browser.type("user:17", Keys.ENTER);

        browser.awaitText("#details", "All replicas agree.");
        assertThat(browser.text("#details-title")).isEqualTo("Key user:17");
        assertThat(browser.count("#details .copies li")).isEqualTo(3);
        assertThat(browser.text("#details .copies")).contains("a", "b", "c", "version ");
        int slot = new Key("default", "user:17".getBytes(StandardCharsets.UTF_8)).slot();
        assertThat(browser.text("#details")).contains(slot + ", in partition " + slot / 1024);
        assertThat(browser.count("#ring .spot")).isEqualTo(1);
        assertThat(browser.count("#ring .marks .chord"))
                .as("one line per replica, plus the slot marker")
                .isEqualTo(4);

        browser.click("#details-close");
        assertThat(browser.count("#ring .spot")).isZero();
        browser.click("#recent button");
        browser.awaitText("#details", "All replicas agree.");
    }

    @Test
    void keyLookupReportsAbsentKey() {
        browser.click("#lookup-key");
        browser.type("nobody/has?this=%41#&", Keys.ENTER);

        browser.awaitText("#details", "No replica has this key.");
        assertThat(browser.text("#details-title")).isEqualTo("Key nobody/has?this=%41#&");
    }

    @Test
    void hoveringAndClickingArcShowsPartitionOwners() {
        browser.evaluate("document.getElementById('ring').scrollIntoView({block: 'center'})");
        int radius = radius();
        // Partition 0 of 16 is the first arc clockwise from the top.
        int x = (int) (radius * .83 * Math.sin(.1));
        int y = (int) (-radius * .83 * Math.cos(.1));
        browser.hoverAt("#ring", x, y);

        browser.awaitText("#readout", "Partition 0, slots 0–1023: ");
        browser.clickAt("#ring", x, y);
        browser.awaitText("#details-title", "Partition 0");
        assertThat(browser.text("#details tbody")).startsWith("0 0–1023 ");
    }

    @Test
    void clickingNodeShowsDetails() {
        String third = String.valueOf(browser.evaluate("document.querySelectorAll('#nodes li')[2].dataset.id"));
        browser.click("#ring [data-node='" + third + "'] .shape");
        browser.awaitText("#details-title", "Node c");
        assertThat(browser.text("#details")).contains("zone-c", "127.0.0.1:" + cluster.port("c"), third);
        assertThat(browser.count("#ring.dimmed .own.on")).isEqualTo(1);

        browser.click("#nodes li:nth-child(1) .who");
        browser.awaitText("#details-title", "Node a");
        assertThat(browser.element("#nodes li:nth-child(1) .who").getDomAttribute("aria-pressed"))
                .isEqualTo("true");
    }

    @Test
    void allControlsAreKeyboardAccessibleWithVisibleFocus() {
        List<String> focusOrder = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            browser.type(Keys.TAB);
            focusOrder.add(browser.focused());
            assertThat(browser.isTrue("getComputedStyle(document.activeElement).outlineStyle !== 'none'"
                            + " && parseFloat(getComputedStyle(document.activeElement).outlineWidth) >= 2"))
                    .as("the focus on " + browser.focused() + " is seen")
                    .isTrue();
        }
        assertThat(focusOrder)
                .containsExactly(
                        "skip",
                        "cluster-tab",
                        "data-tab",
                        "theme",
                        "events",
                        "who",
                        "ring",
                        "lookup-cache",
                        "lookup-key",
                        "lookup-find",
                        "scroll",
                        "table-summary");
        browser.type(Keys.TAB);
        assertThat(browser.focused()).as("at the end").isEqualTo("BODY");
    }

    @Test
    void showsCacheUsage() {
        browser.awaitText("#caches th", "default");
        assertThat(browser.count("#caches td")).isEqualTo(6);
        browser.await(
                "the cache fills an eighth of the node's size limit",
                "Math.abs(parseFloat(document.querySelectorAll('#caches td')[3].textContent) - 12.5) < 2");
    }

    @Test
    void arrowKeysNavigateRing() {
        browser.evaluate("document.getElementById('ring').focus()");
        browser.type(Keys.ARROW_RIGHT, Keys.ARROW_RIGHT);
        assertThat(browser.element("#ring").getDomAttribute("aria-valuetext"))
                .startsWith("Partition 2, slots 2048–3071: ");
        assertThat(browser.text("#readout")).startsWith("Partition 2, slots 2048–3071: ");
        browser.type(Keys.HOME, Keys.ARROW_LEFT);
        assertThat(browser.element("#ring").getDomAttribute("aria-valuenow")).isEqualTo("15");

        browser.type(Keys.ENTER);
        browser.awaitText("#details-title", "Partition 15");
        browser.type(Keys.ESCAPE);
        assertThat(browser.isTrue("document.getElementById('details').hidden")).isTrue();
        assertThat(browser.focused()).isEqualTo("ring");
    }

    @Test
    void arrowKeysNavigateNodesAndEscapeRestoresFocus() {
        browser.evaluate("document.querySelector('#nodes .who').focus()");
        browser.type(Keys.ARROW_DOWN);
        assertThat(browser.count("#nodes .who[tabindex='0']")).isEqualTo(1);
        assertThat(browser.isTrue("document.activeElement === document.querySelectorAll('#nodes .who')[1]"))
                .isTrue();

        browser.type(Keys.ENTER);
        browser.awaitText("#details-title", "Node b");
        browser.type(Keys.ESCAPE);
        assertThat(browser.isTrue("document.getElementById('details').hidden")).isTrue();
        assertThat(browser.isTrue("document.activeElement === document.querySelectorAll('#nodes .who')[1]"))
                .isTrue();
    }

    @Test
    void layoutAdaptsToPhoneAndDesktop() {
        long wide = browser.number("document.getElementById('ring').getBoundingClientRect().width");
        browser.emulate(Browser.Screen.PHONE);
        browser.await("the ring is redrawn", "document.getElementById('ring').viewBox.baseVal.width < 340");

        assertThat(browser.number("document.scrollingElement.scrollWidth")).isEqualTo(360);
        assertThat(browser.number("document.getElementById('ring').getBoundingClientRect().right"))
                .isLessThanOrEqualTo(360);
        assertThat(browser.number("parseFloat(getComputedStyle(document.querySelector('#ring text')).fontSize)"))
                .as("text in the ring is as large as elsewhere")
                .isGreaterThanOrEqualTo(12);
        assertThat(browser.number("document.getElementById('ring').getBoundingClientRect().top"))
                .isGreaterThan(browser.number("document.getElementById('nodes').getBoundingClientRect().bottom"));

        browser.emulate(Browser.Screen.DESKTOP);
        browser.await("the ring is wide again", "document.getElementById('ring').viewBox.baseVal.width === " + wide);
        assertThat(browser.number("document.getElementById('lookup').getBoundingClientRect().left"))
                .as("two columns")
                .isGreaterThan(500);
    }

    @Test
    void followsSystemThemeUnlessOverridden() {
        String light = String.valueOf(browser.evaluate("getComputedStyle(document.body).backgroundColor"));
        browser.emulate(Browser.Screen.DESKTOP.dark());
        String dark = String.valueOf(browser.evaluate("getComputedStyle(document.body).backgroundColor"));
        assertThat(dark).isNotEqualTo(light);

        browser.click("#theme");
        assertThat(browser.text("#theme")).isEqualTo("Theme: light");
        assertThat(browser.evaluate("getComputedStyle(document.body).backgroundColor"))
                .isEqualTo(light);
        browser.open(cluster.node("a").httpPort());
        assertThat(browser.evaluate("getComputedStyle(document.body).backgroundColor"))
                .as("kept")
                .isEqualTo(light);
        browser.click("#theme");
        browser.click("#theme");
        assertThat(browser.text("#theme")).isEqualTo("Theme: auto");
        assertThat(browser.evaluate("getComputedStyle(document.body).backgroundColor"))
                .isEqualTo(dark);
    }

    @Test
    void honorsReducedMotionPreference() {
        assertThat(browser.evaluate("getComputedStyle(document.querySelector('#ring .own')).transitionDuration"))
                .isEqualTo("0.18s");
        browser.emulateMediaFeature("prefers-reduced-motion", "reduce");
        assertThat(browser.evaluate("getComputedStyle(document.querySelector('#ring .own')).transitionDuration"))
                .isEqualTo("0s");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void hasNoAccessibilityViolationsInEitherTheme(boolean isDark) {
        Browser.Screen desktop = isDark ? Browser.Screen.DESKTOP.dark() : Browser.Screen.DESKTOP;
        Browser.Screen phone = isDark ? Browser.Screen.PHONE.dark() : Browser.Screen.PHONE;
        browser.emulate(desktop);
        assertThat(browser.accessibilityViolations()).isEmpty();
        assertThat(browser.passedAccessibilityRules()).isGreaterThan(20);

        browser.click("#table summary");
        browser.click("#nodes li:nth-child(2) .who");
        assertThat(browser.count("#table-body tr")).isPositive();
        assertThat(browser.accessibilityViolations())
                .as("with details and the table")
                .isEmpty();

        browser.click("#lookup-key");
        browser.type("user:17", Keys.ENTER);
        browser.awaitText("#details", "All replicas agree.");
        browser.emulate(phone);
        assertThat(browser.accessibilityViolations()).as("a key, on a phone").isEmpty();
    }

    @Test
    void showsRingAsTableOfSlotRanges() {
        browser.click("#table summary");

        assertThat(browser.text("#table-body")).startsWith("0");
        assertThat(browser.text("#table-body")).contains("–16383").contains("3 of 3");
    }

    /** The dashboard redraws only changes, so an idle cluster causes few DOM mutations. */
    @Test
    void idleClusterCausesFewDomUpdates() {
        browser.evaluate(
                "(() => { window.touched = 0; new MutationObserver(changes => window.touched += changes.length)"
                        + ".observe(document.querySelector('.columns'), {subtree: true,"
                        + " childList: true, characterData: true}); window.at = 0; })()");
        browser.evaluate("(() => { const source = new EventSource('events'); source.addEventListener('state',"
                + " () => window.at++); window.source = source; })()");
        browser.await("four state events arrive", "window.at >= 4");
        browser.evaluate("window.source.close()");
        // Little changes except the age of the least recently repaired partition.
        assertThat(browser.number("window.touched")).isLessThan(30);
    }
}
