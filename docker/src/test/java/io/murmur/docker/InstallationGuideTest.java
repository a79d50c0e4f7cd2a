package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the unmodified commands of {@code docs/guides/installation.md} with the package in {@code target/release}. Each
 * host is a container with systemd and SSH, and the operator works on the first one.
 */
@Tag("package")
class InstallationGuideTest {

    /** The name of the image and the network, and the prefix of the containers. */
    private static final String NAME = "murmur-test-host";

    private static final List<String> HOSTS = List.of("a", "b", "c", "d");
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final String MAIN_PID = "$(systemctl show --value -p MainPID murmur)";
    private static final String REDIS_CLI = "redis-cli --tls --cacert cluster/ca.pem -h b.example.com ";

    /** The commands that set the operator's variables in each new shell. */
    private String profile = "";

    @BeforeEach
    void startEmptyHosts() throws IOException {
        removeHosts();
        docker("build --network host --tag " + NAME + " src/test/host").orFail();
        docker("network create --internal " + NAME).orFail();
        for (String host : HOSTS) {
            docker(("run --detach --name %1$s-%2$s --hostname %2$s.example.com --network %1$s"
                                    + " --network-alias %2$s.example.com --cap-add SYS_ADMIN --cap-add SYS_PTRACE"
                                    + " --security-opt apparmor=unconfined --tmpfs /run --tmpfs /tmp:noexec %1$s")
                            .formatted(NAME, host))
                    .orFail();
            Await.until(
                    host + " accepts SSH",
                    () -> attempt("ssh " + host + ".example.com true").exitCode() == 0);
            // Debian's installer maps a host's own name to this loopback address.
            runAsRoot(host, "echo \"$(sed 's/^\\S*\\(.*example\\)/127.0.1.1\\1/' /etc/hosts)\" >/etc/hosts");
        }
        try (DirectoryStream<Path> packages = Files.newDirectoryStream(Path.of("../target/release"), "*.deb")) {
            docker("cp " + packages.iterator().next() + " " + NAME + "-a:/home/ops/murmur.deb")
                    .orFail();
        }
    }

    @AfterEach
    void removeHosts() throws IOException {
        for (String host : HOSTS) {
            String container = NAME + "-" + host;
            Files.writeString(
                    Path.of("target", container + ".log"),
                    docker("exec " + container + " journalctl -u murmur").output());
            docker("rm --force " + container);
        }
        docker("network rm " + NAME);
    }

    @Test
    void installsAndOperatesASecureCluster() throws Exception {
        String creation = commands("Create the cluster");
        assertThat(creation.lines()).hasSizeLessThanOrEqualTo(10);
        run(creation);
        profile = creation.lines().findFirst().orElseThrow() + "\nsource cluster/admin.env\n";
        checkService();
        checkAuthentication();

        run("{ " + commands("Add a user") + "} >token");
        run(commands("Add a host"));

        // The guide's loops do not restart the added host, so a client can stay connected to it.
        runAsRoot(
                "d",
                "systemd-run --unit load -p StandardOutput=file:/root/replies redis-cli --tls --cacert /etc/murmur/ca.pem"
                        + " --no-auth-warning --user shop --pass '" + run("cat token")
                        + "' -r -1 -i 0.2 incr counter");
        upgrade();
        renewCertificates();
        restartsAfterCrash();
        List<String> replies = runAsRoot("d", "systemctl is-active -q load; systemctl stop load; cat /root/replies")
                .lines()
                .toList();
        assertThat(replies)
                .isNotEmpty()
                .isEqualTo(IntStream.rangeClosed(1, replies.size())
                        .mapToObj(String::valueOf)
                        .toList());

        purgeKeepsData();
        assertThat(run("murmur get greeting")).contains("hello");
    }

    private void checkService() {
        assertThat(runAsRoot("b", "systemd-analyze verify murmur.service")).isEmpty();
        runAsRoot("b", "systemd-analyze security --threshold 20 murmur.service");
        assertThat(runAsRoot("b", "stat -c '%U:%G %a' /etc/murmur/node.key /var/lib/murmur")
                        .lines())
                .containsExactly("root:murmur 640", "murmur:murmur 700");
        assertThat(mappedFiles()).containsPattern("/murmur-\\S+\\.(aot|jsa)").contains("libnetty_transport_native");
    }

    private void checkAuthentication() {
        assertThat(run(REDIS_CLI + "--user admin --pass $MURMUR_PASSWORD get greeting"))
                .contains("hello");
        assertThat(run(REDIS_CLI + "get greeting")).contains("NOAUTH");
        assertThat(attempt("redis-cli -h b.example.com get greeting").output()).contains("requires TLS");
        assertThat(attempt("MURMUR_USER= murmur get greeting").output()).contains("requires a user and password");
        assertThat(run("curl -si --cacert cluster/ca.pem https://b.example.com:8101/cluster"))
                .startsWith("HTTP/1.1 401");
    }

    /** Upgrades to a package that has the same program, but a higher version and another configuration file. */
    private void upgrade() throws IOException {
        run("""
                dpkg-deb --raw-extract murmur.deb next
                rm -f murmur.deb
                sed -i 's/^Version: .*/&+next/' next/DEBIAN/control
                echo '# A new comment.' >>next/etc/murmur/murmur.yaml
                dpkg-deb --root-owner-group -Znone --build next murmur.deb
                """);
        runAsRoot("b", "echo 'memory: 1GiB' >>/etc/murmur/murmur.yaml");
        List<String> processes = processes();

        run(commands("Upgrade"));
        runAsRoot("b", "dpkg -i murmur-new.deb; dpkg -i murmur-new.deb");
        assertThat(processes()).isEqualTo(processes);
        assertThat(mappedFiles()).doesNotContainPattern("/usr/lib/murmur/.*deleted");
        assertThat(runAsRoot("b", "ls -d /usr/lib/murmur/release.*").lines())
                .as("the running, the previous and the current release")
                .hasSize(3);

        assertThat(run(commands("Restart the nodes"))).doesNotContain("timed out after");
        assertThat(processes()).doesNotContainAnyElementsOf(processes);
        assertThat(mappedFiles()).contains(runAsRoot("b", "readlink /usr/lib/murmur/current"));
        // The heap is a multiple of 4 MiB, so the plan leaves up to 8 MiB of the setting unused.
        assertThat(runAsRoot("b", "journalctl -u murmur"))
                .containsPattern("memory: up to (1,0(1[6-9]|2[0-3])(\\.\\d)? MiB|1(\\.0)? GiB)")
                .doesNotContain("Failed with");
        run(commands("Finalize"));
    }

    private void renewCertificates() throws IOException {
        run(commands("Renew the certificates"));
        for (String host : HOSTS.subList(0, 3)) {
            runAsRoot(
                    host, "grep -q 'the certificates were reloaded' <(timeout 60 journalctl -f -n all -u murmur 2>&1)");
        }
    }

    private void restartsAfterCrash() {
        runAsRoot("b", "kill -9 " + MAIN_PID);
        run("murmur status --http b.example.com:8101 --wait 5m");
        assertThat(runAsRoot("b", "systemctl show -p NRestarts murmur")).isEqualTo("NRestarts=1");
    }

    private void purgeKeepsData() throws IOException {
        assertThat(run(commands("Uninstall"))).contains("Kept the data");
        runAsRoot(
                "d",
                "test ! -e /usr/lib/murmur; test -s /var/lib/murmur/identity/node-id; test -s /etc/murmur/node.key");
        Await.until(
                "the node and its helper exit",
                () -> !runAsRoot("d", "cat /proc/[0-9]*/comm || true").contains("java"));
    }

    /** Returns the ids of the first three nodes' current starts. */
    private List<String> processes() {
        return run("for h in $hosts; do ssh $h sudo systemctl show -p InvocationID murmur; done")
                .lines()
                .toList();
    }

    private static String mappedFiles() {
        return runAsRoot("b", "grep -o '/.*' /proc/" + MAIN_PID + "/maps | uniq");
    }

    /** Returns the first code block below a heading of the guide. */
    private static String commands(String heading) throws IOException {
        Matcher block = Pattern.compile("(?s)# " + heading + "\n.*?```sh\n(.*?)```")
                .matcher(Files.readString(Path.of("../docs/guides/installation.md")));
        assertThat(block.find()).as(heading).isTrue();
        return block.group(1);
    }

    private String run(String script) {
        return attempt(script).orFail().strip();
    }

    private Shell.Outcome attempt(String script) {
        return docker("exec --user ops " + NAME + "-a bash -euo pipefail -c", profile + script);
    }

    private static String runAsRoot(String host, String script) {
        return docker("exec " + NAME + "-" + host + " bash -euo pipefail -c", script)
                .orFail()
                .strip();
    }

    private static Shell.Outcome docker(String words, String... moreArguments) {
        List<String> command = new ArrayList<>(List.of(("docker " + words).split(" ", -1)));
        command.addAll(List.of(moreArguments));
        return Shell.run(Path.of("."), TIMEOUT, command);
    }
}
