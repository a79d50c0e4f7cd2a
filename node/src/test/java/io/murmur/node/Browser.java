package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.murmur.fixtures.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.openqa.selenium.By;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.logging.LoggingPreferences;

/** Drives headless Chromium for the dashboard tests. */
public final class Browser implements AutoCloseable {

    /** The viewport size, in pixels, and the color scheme to emulate. */
    public record Screen(int width, int height, boolean isDark) {

        public static final Screen DESKTOP = new Screen(1280, 900, false);
        public static final Screen PHONE = new Screen(360, 780, false);

        public Screen dark() {
            return new Screen(width, height, true);
        }
    }

    private static final List<Path> BROWSERS = List.of(Path.of("/usr/bin/chromium"), Path.of("/usr/bin/google-chrome"));
    private static final List<Path> DRIVERS =
            List.of(Path.of("/usr/bin/chromedriver"), Path.of("/usr/local/bin/chromedriver"));

    /** Logs an error whenever a text or an attribute gets the result of a missing or mistyped JSON property. */
    private static final String REPORT_BROKEN_VALUES = """
            new MutationObserver(changes => {
              for (const {type, target, attributeName, addedNodes} of changes) {
                const texts = type === 'attributes' ? [target.getAttribute(attributeName) ?? '']
                  : type === 'characterData' ? [target.data]
                  : [...addedNodes].map(node => node.outerHTML ?? node.textContent ?? '');
                for (const text of texts) {
                  const found = /.{0,60}(NaN|undefined|null|Infinity|∞|Invalid Date|\\[object ).{0,60}/.exec(text);
                  if (found) console.error('broken value: ' + found[0]);
                }
              }
            }).observe(document, {subtree: true, childList: true, characterData: true, attributes: true});
            """;

    private final ChromeDriver driver;

    private Browser(ChromeDriver driver) {
        this.driver = driver;
    }

    /** Starts Chromium. If it is not installed, skips the test, or fails it if {@code browser.required} is set. */
    public static Browser start() {
        Path browser = firstExecutable(BROWSERS);
        Path chromedriver = firstExecutable(DRIVERS);
        if (browser == null || chromedriver == null) {
            String reason =
                    "cannot test the dashboard: install Chromium and its driver (Debian: chromium, chromium-driver)";
            System.err.println(reason);
            if (Boolean.getBoolean("browser.required")) {
                fail(reason);
            }
            Assumptions.abort(reason);
        }
        ChromeOptions options = new ChromeOptions();
        options.setBinary(Objects.requireNonNull(browser).toFile());
        // In a container, Chromium runs as root and /dev/shm is small.
        options.addArguments(
                "--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu", "--hide-scrollbars");
        LoggingPreferences logs = new LoggingPreferences();
        logs.enable(LogType.BROWSER, Level.ALL);
        options.setCapability("goog:loggingPrefs", logs);
        ChromeDriverService service = new ChromeDriverService.Builder()
                .usingDriverExecutable(Objects.requireNonNull(chromedriver).toFile())
                .usingAnyFreePort()
                .build();
        Browser started = new Browser(new ChromeDriver(service, options));
        started.addInitScript(REPORT_BROKEN_VALUES);
        return started;
    }

    private static @Nullable Path firstExecutable(List<Path> paths) {
        return paths.stream().filter(Files::isExecutable).findFirst().orElse(null);
    }

    /** Emulates the given screen, also for a page that is already open. */
    public void emulate(Screen screen) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of(
                        "width",
                        screen.width(),
                        "height",
                        screen.height(),
                        "deviceScaleFactor",
                        1,
                        "mobile",
                        screen.width() < 500));
        emulateMediaFeature("prefers-color-scheme", screen.isDark() ? "dark" : "light");
    }

    public void emulateMediaFeature(String feature, String value) {
        driver.executeCdpCommand(
                "Emulation.setEmulatedMedia", Map.of("features", List.of(Map.of("name", feature, "value", value))));
    }

    /** Registers a script that runs before the scripts of every page opened later. */
    public void addInitScript(String script) {
        driver.executeCdpCommand("Page.addScriptToEvaluateOnNewDocument", Map.of("source", script));
    }

    /** Opens a node's dashboard and waits until it is rendered. */
    public void open(int httpPort) {
        driver.get("http://127.0.0.1:" + httpPort + "/");
        await("the page is live", "document.body.dataset.link === 'live'");
        await("the ring is drawn", "document.getElementById('ring') !== null");
    }

    /** Loads the current URL again. */
    public void reload() {
        driver.navigate().refresh();
    }

    /** Saves a PNG of what the window shows. */
    public void screenshot(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
    }

    /** Leaves the page, and discards its errors. */
    public void leave() {
        driver.get("about:blank");
        consoleErrors();
    }

    /** Evaluates JavaScript in the page. */
    @Nullable
    public Object evaluate(String expression) {
        return driver.executeScript("return " + expression);
    }

    public boolean isTrue(String expression) {
        return Boolean.TRUE.equals(evaluate(expression));
    }

    public long number(String expression) {
        return ((Number) Objects.requireNonNull(evaluate("Math.round(" + expression + ")"))).longValue();
    }

    /** Waits until a JavaScript expression is true. */
    public void await(String description, String expression) {
        Await.until(description, () -> isTrue(expression));
    }

    /** Waits until the text of the first element that matches {@code css} contains {@code part}. */
    public void awaitText(String css, String part) {
        Await.until(
                "'" + part + "' in " + css + ", which has '" + textOrEmpty(css) + "'",
                () -> textOrEmpty(css).contains(part));
    }

    private String textOrEmpty(String css) {
        return String.valueOf(driver.executeScript(
                "const found = document.querySelector(arguments[0]); return found === null ? '' : found.innerText;",
                css));
    }

    public String text(String css) {
        return element(css).getText();
    }

    public WebElement element(String css) {
        return driver.findElement(By.cssSelector(css));
    }

    public int count(String css) {
        return driver.findElements(By.cssSelector(css)).size();
    }

    public void click(String css) {
        Await.until(css + " is clickable", () -> {
            try {
                element(css).click();
                return true;
            } catch (StaleElementReferenceException e) {
                return false;
            }
        });
    }

    /** Clicks at an offset, in pixels, from the center of an element. */
    public void clickAt(String css, int x, int y) {
        new Actions(driver).moveToElement(element(css), x, y).click().perform();
    }

    public void hoverAt(String css, int x, int y) {
        new Actions(driver).moveToElement(element(css), x, y).perform();
    }

    /** Sends keystrokes to the focused element. */
    public void type(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    /** Returns the ID of the focused element, or else its CSS class or tag name. */
    public String focused() {
        return String.valueOf(evaluate(
                "document.activeElement.id || document.activeElement.className || document.activeElement.tagName"));
    }

    /** Returns the serious and critical accessibility violations that axe-core finds, one per line. */
    public List<String> accessibilityViolations() {
        driver.executeScript(axe());
        Object found = driver.executeAsyncScript("const done = arguments[arguments.length - 1];"
                + "axe.run(document, {resultTypes: ['violations']}).then(result => done(result.violations"
                + ".filter(one => one.impact === 'serious' || one.impact === 'critical')"
                + ".flatMap(one => one.nodes.map(node => one.id + ': ' + node.target + ': ' + node.failureSummary))),"
                + " error => done(['axe failed: ' + error]));");
        List<String> lines = new ArrayList<>();
        ((List<?>) Objects.requireNonNull(found)).forEach(line -> lines.add(String.valueOf(line)));
        return lines;
    }

    /** Returns the number of axe-core rules that passed, which proves that the audit ran. */
    public long passedAccessibilityRules() {
        driver.executeScript(axe());
        return ((Number)
                        Objects.requireNonNull(driver.executeAsyncScript("const done = arguments[arguments.length - 1];"
                                + "axe.run(document).then(result => done(result.passes.length), () => done(0));")))
                .longValue();
    }

    private static String axe() {
        try (InputStream in = Browser.class.getResourceAsStream("/axe.min.js")) {
            return new String(Objects.requireNonNull(in, "axe.min.js").readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Returns the console warnings and errors since the previous call. They include uncaught exceptions, violations of
     * the Content Security Policy, and each {@code NaN} or {@code undefined} that the page has shown, however briefly.
     */
    public List<String> consoleErrors() {
        try (Stream<LogEntry> entries = driver.manage().logs().get(LogType.BROWSER).getAll().stream()) {
            return entries.filter(entry -> entry.getLevel().intValue() >= Level.WARNING.intValue())
                    .map(LogEntry::getMessage)
                    .toList();
        }
    }

    /** Returns the {@link #consoleErrors} except for failed requests, for tests that stop nodes. */
    public List<String> pageErrors() {
        return consoleErrors().stream()
                .filter(error -> !error.contains("Failed to load resource"))
                .toList();
    }

    /** Saves a PNG of the page down to the end of the card that contains an element, at twice the resolution. */
    public void screenshot(Path file, String css) throws IOException {
        long height = number("document.querySelector('" + css + "').closest('.card').getBoundingClientRect().bottom");
        Map<String, Object> clip =
                Map.of("x", 0, "y", 0, "width", number("innerWidth"), "height", height + 4, "scale", 2);
        String png = String.valueOf(driver.executeCdpCommand("Page.captureScreenshot", Map.of("clip", clip))
                .get("data"));
        Files.createDirectories(file.getParent());
        Files.write(file, Base64.getDecoder().decode(png));
        assertThat(file).isNotEmptyFile();
    }

    @Override
    public void close() {
        driver.quit();
    }
}
