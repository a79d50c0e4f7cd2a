package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.node.SecurityFiles;
import io.murmur.node.TestCertificateAuthority;
import io.murmur.node.TestCluster;
import io.murmur.node.net.FreePorts;
import io.murmur.security.Permission;
import io.murmur.security.User;
import io.murmur.security.Users;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests CLI commands and node startup with security enabled. */
@Timeout(180)
class SecurityCommandsTest {

    @TempDir
    private Path folder = Path.of(".");

    private record CommandResult(int exitCode, String out, String err) {}

    private static CommandResult murmur(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode = Main.run(new PrintWriter(out, true), new PrintWriter(err, true), arguments);
        return new CommandResult(exitCode, out.toString(), err.toString().strip());
    }

    private static CommandResult murmurWithInput(String input, String... arguments) {
        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
        try {
            return murmur(arguments);
        } finally {
            System.setIn(before);
        }
    }

    @Test
    @Tag("slow")
    void otherNodeReportsThatAnExpiredCertificateBlocksAStop() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.ca().issue("b");
        try (TestCluster cluster = new TestCluster(folder, List.of("a", "b", "c"), files.settings())) {
            cluster.start("a", files.certificate("a"));
            cluster.start("b", files.certificate("b"));
            Instant expiry = Instant.now().plusSeconds(15);
            files.ca().issue("c", builder -> builder.notAfter(expiry));
            cluster.start("c", files.certificate("c"));
            assertThat(cluster.node("c").awaitReady(15, TimeUnit.SECONDS)).isTrue();
            Await.until(
                    "the certificate has expired",
                    Duration.ofSeconds(30),
                    () -> Instant.now().isAfter(expiry));

            CommandResult status = murmur(
                    "status",
                    "--safe-to-stop=c",
                    "--http=127.0.0.1:" + cluster.node("a").httpPort(),
                    "--tls-trust=" + files.file("ca.pem"),
                    "--token-file=" + folder.resolve("a/http-token"));

            assertThat(status.out() + status.err()).contains("Not safe to stop c", "its certificate has expired");
            assertThat(status.exitCode()).isNotZero();
        }
    }

    @Test
    @Tag("soak")
    void userCommandGeneratesWorkingCredentials() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        CommandResult alice = murmurWithInput("her password\n", "user", "entry", "alice", "--right=*=read");
        Path current = Files.writeString(folder.resolve("current.yaml"), alice.out());
        assertThat(murmurWithInput("her password\n", "user", "entry", "alice", "--right=*=read", "--users=" + current)
                        .out())
                .isEqualTo(alice.out());
        CommandResult robot = murmur("user", "entry", "robot", "--generate-token", "--right=*=write");
        Matcher token = Pattern.compile("shown only once\\): (\\S+)").matcher(robot.err());
        assertThat(token.find()).isTrue();
        assertThat(alice.out()).doesNotContain("her password");
        assertThat(robot.out()).doesNotContain(token.group(1));
        files.writeUsers(alice.out(), robot.out());
        assertThat(Users.read(files.file("users.yaml")).count()).isEqualTo(2);
        Files.writeString(folder.resolve("password"), "her password\n");
        Files.writeString(folder.resolve("token"), token.group(1) + "\n");

        try (TestCluster cluster = new TestCluster(folder, List.of("a"), files.settings())) {
            cluster.configureClients(
                    builder -> builder.tls(files.file("ca.pem")).token(token.group(1)));
            cluster.start("a", files.certificate("a"));
            cluster.awaitConnected();
            String[] connectionOptions = {
                "--node",
                "127.0.0.1:" + cluster.port("a"),
                "--tls-trust",
                files.file("ca.pem").toString(),
                // This hash uses the full PBKDF2 iteration count, and tests run without the optimizing compiler.
                "--timeout",
                "60000"
            };

            assertThat(murmur(with(
                                    connectionOptions,
                                    "put",
                                    "key",
                                    "value",
                                    "--token-file",
                                    folder.resolve("token").toString()))
                            .exitCode())
                    .isZero();
            String password = folder.resolve("password").toString();
            assertThat(murmur(with(connectionOptions, "get", "key", "--user", "alice", "--password-file", password)))
                    .isEqualTo(new CommandResult(0, "value\n", ""));
            CommandResult forbidden = murmur(
                    with(connectionOptions, "put", "key", "other", "--user", "alice", "--password-file", password));
            assertThat(forbidden.exitCode()).isEqualTo(1);
            assertThat(forbidden.err()).isEqualTo("put: forbidden: user 'alice' may not write cache 'default'");
            CommandResult anonymous = murmur(with(connectionOptions, "get", "key"));
            assertThat(anonymous.exitCode()).isEqualTo(1);
            assertThat(anonymous.err()).contains("not authenticated").contains("requires a user and password");
            assertThat(murmur(with(connectionOptions, "get", "key", "--user", "alice"))
                            .err())
                    .contains("'alice' needs a password")
                    .contains("--password-file");
        }
    }

    @Test
    void theShellLogsInOverTls() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), files.settings())) {
            cluster.configureClients(
                    builder -> builder.tls(files.file("ca.pem")).token(SecurityFiles.TOKEN));
            cluster.start("a", files.certificate("a"));
            cluster.awaitConnected();
            String[] rita = {
                "--port",
                String.valueOf(cluster.node("a").respPort()),
                "--tls-trust",
                files.file("ca.pem").toString(),
                "--user",
                "rita",
                "--password-stdin"
            };

            assertThat(murmurWithInput("ritarita\n", with(rita, "shell", "-c", "GET key")))
                    .isEqualTo(new CommandResult(0, "", ""));
            assertThat(murmurWithInput("ritarita\n", with(rita, "shell", "-c", "SET key value"))
                            .exitCode())
                    .as("write by a read-only user")
                    .isEqualTo(1);
            CommandResult wrong = murmurWithInput("wrong\n", with(rita, "shell", "-c", "GET key"));
            assertThat(wrong.exitCode()).isEqualTo(1);
            assertThat(wrong.err()).contains("WRONGPASS");
            assertThat(murmur("shell", "--user", "rita", "-c", "GET key").err()).contains("needs a password");
            assertThat(murmurWithInput("ritarita\n", "shell", "--user", "rita", "--password-stdin", "-c", "PING")
                            .err())
                    .contains("requires TLS");
        }
    }

    private static String[] with(String[] connectionOptions, String... arguments) {
        String[] all = new String[arguments.length + connectionOptions.length];
        System.arraycopy(arguments, 0, all, 0, arguments.length);
        System.arraycopy(connectionOptions, 0, all, arguments.length, connectionOptions.length);
        return all;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            status --user alice --http      | a password or token requires TLS
            ring create --user alice --http | a password or token requires TLS
            status --http                   | --password-file needs a user
            get key --node                  | --password-file needs a user
            """)
    void rejectsLoginThatWouldNotBeSent(String command, String message) throws Exception {
        Path password = Files.writeString(folder.resolve("unsent"), "secret");

        CommandResult result = murmur(with(
                new String[] {"127.0.0.1:" + FreePorts.reserve(), "--password-file", password.toString()},
                command.split(" ")));

        assertThat(result.err()).contains(message).doesNotContain("timed out");
        assertThat(result.exitCode()).isNotZero();
    }

    @Test
    void rejectsEmptyPassword() {
        CommandResult result = murmurWithInput("\n", "user", "entry", "alice");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
    }

    @Test
    void newUserHasNoRightByDefault() throws Exception {
        CommandResult entry = murmur("user", "entry", "shop", "--generate-token");
        User user = Objects.requireNonNull(Users.read(Files.writeString(folder.resolve("users.yaml"), entry.out()))
                .named("shop"));

        assertThat(user.permissions()).isEmpty();
        assertThat(user.channels().patterns()).isEmpty();
        assertThat(entry.err()).contains("without --right, user 'shop' may use no cache");
    }

    @Test
    void userCommandGeneratesRightsAndRules() throws Exception {
        CommandResult shop = murmur(
                "user",
                "entry",
                "shop",
                "--generate-token",
                "--right",
                "orders=%R~it's=#,]*",
                "--right",
                "*=monitor",
                "--channel",
                "&a.*");
        User user = Objects.requireNonNull(Users.read(Files.writeString(folder.resolve("users.yaml"), shop.out()))
                .named("shop"));

        assertThat(user.keyPatterns(Permission.READ, "orders")).containsExactly("it's=#,]*");
        assertThat(user.hasPermission(Permission.MONITOR, User.ANY_CACHE)).isTrue();
        assertThat(user.hasPermission(Permission.READ, "orders")).isFalse();
        assertThat(user.channels().text()).isEqualTo("&a.*");
        assertThat(murmur("user", "entry", "shop", "--generate-token", "--right", "read")
                        .err())
                .contains("such as orders=read");
        assertThat(murmur("user", "entry", "shop", "--generate-token", "--channel", "a.*")
                        .err())
                .contains("not a channel rule")
                .doesNotContain("token");
    }

    @Test
    void rejectsInvalidUserNameOrOversizedPassword() {
        assertThat(murmurWithInput("secret\n", "user", "entry", "a:b").err()).contains("without colon");
        assertThat(murmurWithInput("secret\n", "user", "entry", "a".repeat(65)).exitCode())
                .isEqualTo(2);
        assertThat(murmur("user", "entry", "a\u0085b", "--generate-token").out())
                .isEmpty();
        assertThat(murmurWithInput("s".repeat(513), "user", "entry", "alice").err())
                .contains("1 to 512 bytes");
    }

    @Test
    void secretsAreNotSentInTheClear() throws Exception {
        String secret =
                Files.writeString(folder.resolve("secret"), "alicealice\n").toString();

        for (CommandResult result : List.of(
                murmur("get", "key", "--user", "alice", "--password-file", secret),
                murmur("put", "key", "value", "--token-file", secret),
                murmur("delete", "key", "--token-file", secret))) {
            assertThat(result.exitCode()).isNotZero();
            assertThat(result.err())
                    .contains("requires TLS")
                    .contains("--tls-trust")
                    .doesNotContain("\n");
        }
    }

    // Startup validation.

    private CommandResult start(SecurityFiles files, String... changes) {
        StringBuilder yaml = new StringBuilder("data: " + folder.resolve("data")
                + "\nhttp.port: 0\nresp.port: 0\nport: " + FreePorts.reserve() + "\n");
        files.settings()
                .forEach((key, value) ->
                        yaml.append(key).append(": ").append(value).append('\n'));
        for (int i = 0; i < changes.length; i += 2) {
            yaml.append(changes[i]).append(": ").append(changes[i + 1]).append('\n');
        }
        try {
            Path file = Files.writeString(folder.resolve("node.yaml"), yaml);
            return murmur("node", "--config", file.toString());
        } catch (java.io.IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private static void assertRejected(CommandResult result, String... parts) {
        assertThat(result.err())
                .startsWith("murmur node: ")
                .doesNotContain("\n")
                .contains(parts);
        assertThat(result.exitCode()).isEqualTo(2);
    }

    @Test
    void reportsAllMissingSecuritySettings() {
        assertRejected(
                murmur("node", "--data", folder.toString(), "--set", "security=on", "--set", "tls.key=some.key"),
                "security is on (from the command line)",
                "'tls.certificate', 'tls.trust'",
                "docs/guides/security.md");
    }

    @Test
    void rejectsInvalidCertificatesAtStartup() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.ca().issue("b");
        files.ca().issue("old", TestCertificateAuthority::expired);
        files.ca().issue("server-only", builder -> builder.addExtendedKeyUsageServerAuth());
        new TestCertificateAuthority(folder, "foreign-ca").issue("foreign");
        String[] good = files.certificate("a");

        assertRejected(start(files, good[0], good[1], "tls.key", "/none.key"), "/none.key", "no such file");
        assertRejected(
                start(files, good[0], good[1], "tls.key", files.file("b.key").toString()),
                "b.key (tls.key) is not the key of the first certificate in");
        CommandResult expired = start(files, files.certificate("old"));
        assertThat(expired.err()).contains("old.pem (tls.certificate) is valid from", "excludes the current time");
        assertThat(expired.exitCode())
                .as("a restart may find a renewed certificate")
                .isEqualTo(1);
        assertRejected(
                start(files, files.certificate("foreign")), "foreign.pem", "would be rejected by the other nodes");
        assertRejected(
                start(files, files.certificate("server-only")),
                "server-only.pem",
                "would be rejected by the other nodes");
        Path notPem = Files.writeString(folder.resolve("not.pem"), "nothing of that kind");
        assertRejected(start(files, "tls.certificate", notPem.toString(), good[2], good[3]), "not.pem", "PEM");
        Path encrypted = Files.writeString(
                folder.resolve("encrypted.key"),
                "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n");
        assertRejected(
                start(files, good[0], good[1], "tls.key", encrypted.toString()),
                "encrypted.key",
                "openssl pkcs8 -topk8 -nocrypt");
    }

    @Test
    void rejectsInvalidUsersFileAtStartup() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.writeUsers("- name: alice\n");

        assertRejected(
                start(files, files.certificate("a")), "users.yaml:1: user 'alice': either a password or a token");
    }
}
