package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.PortRanges;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs {@code .ci/publish} against an HTTP repository and a real registry, which both require a password. One test
 * publishes {@code target/release}. The others publish small releases, whose versions they can choose.
 */
@Tag("package")
class PublishTest {

    /** Has characters that are special in XML, in URLs or in a shell. */
    private static final String PASSWORD = "p<&\" $x:\\@%";

    @TempDir
    private Path folder;

    private FileServer server;
    private Process registry;
    private String registryAddress;

    @BeforeEach
    void startDestinations() throws IOException {
        server = new FileServer(folder.resolve("served"), "ci", PASSWORD);
        registryAddress = "127.0.0.1:" + PortRanges.reserve(1, 0);
        Files.writeString(
                folder.resolve("users"), "ci:" + OpenBSDBCrypt.generate(PASSWORD.toCharArray(), new byte[16], 4));
        Files.writeString(folder.resolve("registry.yaml"), """
                version: 0.1
                storage: {filesystem: {rootdirectory: registry}}
                auth: {htpasswd: {realm: test, path: users}}
                http: {addr: "%s"}
                """.formatted(registryAddress));
        registry = new ProcessBuilder("docker-registry", "serve", "registry.yaml")
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Path.of("target", "registry.log").toFile())
                .start();
        Await.until(
                "the registry listens", () -> bash("curl -s " + registryAddress).exitCode() == 0);
    }

    @AfterEach
    void stopDestinations() throws InterruptedException {
        server.close();
        registry.destroyForcibly().waitFor();
        bash("docker image prune --all --force --filter label=murmur.test=publish")
                .orFail();
    }

    @Test
    void publishesAReleaseThatUsersCanRun(@TempDir Path project) throws IOException {
        String version = ConsumerProject.version();
        Path release = ConsumerProject.ROOT.resolve("target/release");

        bash("publish" + (version.endsWith("-SNAPSHOT") ? " --snapshot" : "")).orFail();

        assertThat(artifactChecksums(folder.resolve("served/maven")))
                .hasSizeGreaterThan(50)
                .isEqualTo(artifactChecksums(release.resolve("maven")));
        new ConsumerProject(project)
                .checkClient("<repository><id>test</id><url>" + server.url() + "/maven</url></repository>");
        assertThat(bash("cd served/files/" + version + "; sha256sum --check SHA256SUMS")
                        .orFail())
                .contains(".deb: OK", version + ".tar.gz: OK", ".tgz: OK");
        assertThat(bash("""
                        image=$IMAGE_REPOSITORY:%s
                        docker rmi $image
                        docker --config user login -u ci --password-stdin $image <<<"$IMAGE_PASSWORD"
                        docker --config user run --rm --pull always $image --version
                        docker rmi $image >/dev/null
                        """.formatted(version)).orFail()).endsWith("murmur " + version + "\n");
    }

    @Test
    void publishesEachReleaseOnce() throws IOException {
        createRelease("first", "0.0.1");
        createRelease("rebuilt", "0.0.1");
        createRelease("next", "0.0.2");
        bash("publish --from first").orFail();
        assertThat(artifactChecksums(folder.resolve("served/maven")))
                .isEqualTo(artifactChecksums(folder.resolve("first/maven")));
        List<String> uploads = server.uploads();

        assertThat(bash("publish --from first").orFail().lines())
                .hasSize(3)
                .allMatch(line -> line.contains("already has"));
        for (String part : List.of("maven", "image", "files")) {
            assertFails("publish --from rebuilt " + part, "is already published with other content");
        }
        assertThat(server.uploads()).isEqualTo(uploads);

        bash("publish --from next").orFail();
        assertThat(folder.resolve("served/maven/io/murmur/small/maven-metadata.xml"))
                .content()
                .contains("<version>0.0.1<", "<version>0.0.2<", "<release>0.0.2<");
    }

    @Test
    void replacesASnapshot() throws IOException {
        createRelease("first", "0.0.1-SNAPSHOT");
        createRelease("rebuilt", "0.0.1-SNAPSHOT");

        bash("publish --snapshot --from first; publish --snapshot --from rebuilt")
                .orFail();

        assertThat(folder.resolve("served/files/0.0.1-SNAPSHOT/SHA256SUMS"))
                .hasSameTextualContentAs(folder.resolve("rebuilt/SHA256SUMS"));
        assertThat(folder.resolve("served/maven/io/murmur/small/0.0.1-SNAPSHOT/maven-metadata.xml"))
                .content()
                .contains("<buildNumber>2<");
    }

    @ParameterizedTest
    @CsvSource({
        "small-0.0.1-sources.jar, cannot deploy to",
        "maven-metadata.xml,      cannot deploy to",
        "SHA256SUMS,              failed with HTTP 500"
    })
    void completesAnInterruptedRun(String file, String error) throws IOException {
        createRelease("release", "0.0.1");
        server.failUploads(path -> path.endsWith(file));
        assertFails("publish --from release", error);

        server.failUploads(path -> false);
        bash("publish --from release").orFail();

        assertThat(server.uploads()).anyMatch(path -> path.endsWith(file));
        assertThat(server.uploads())
                .filteredOn(path -> path.startsWith("files/"))
                .hasSize(3);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0.0.1          | MAVEN_URL= FILES_PASSWORD= publish     | : MAVEN_URL FILES_PASSWORD
            0.0.1          | MAVEN_PASSWORD=wrong publish           | check MAVEN_USERNAME and MAVEN_PASSWORD
            0.0.1          | IMAGE_PASSWORD=wrong publish           | IMAGE_USERNAME and IMAGE_PASSWORD
            0.0.1          | FILES_PASSWORD=wrong publish           | check FILES_USERNAME and FILES_PASSWORD
            0.0.1-SNAPSHOT | FILES_PASSWORD=wrong publish --snapshot | check FILES_USERNAME and FILES_PASSWORD
            0.0.1          | FILES_URL=http://127.0.0.1:1 publish   | cannot reach http://127.0.0.1:1
            0.0.1          | MAVEN_URL=http://example.com publish   | MAVEN_URL must start with https://
            0.0.1          | IMAGE_REPOSITORY=murmur publish        | IMAGE_REPOSITORY must be a registry and
            0.0.1-SNAPSHOT | publish                                | 0.0.1-SNAPSHOT is not a release
            0.0.1          | publish --snapshot                     | omit --snapshot
            0.0.1          | rm release/SHA256SUMS; publish         | has no release
            0.0.1          | rm -r release/maven; publish           | has no Maven artifacts
            0.0.1          | truncate -s 1 release/*.gz; publish    | do not match their checksums
            """)
    void uploadsNothingAfterAnError(String version, String command, String error) throws IOException {
        createRelease("release", version);

        assertFails(command + " --from release", error);

        assertThat(server.uploads()).isEmpty();
        assertThat(folder.resolve("registry/docker")).doesNotExist();
    }

    /** Creates a release whose content depends on the name of its folder. */
    private void createRelease(String name, String version) throws IOException {
        createModule(name, version, "small", ".pom.asc", ".jar", ".jar.asc", "-sources.jar", "-sources.jar.asc");
        createModule(name, version, "signed-bom", ".pom.asc");
        createModule(name, version, "unsigned-bom");
        bash("""
                cd %1$s
                echo %1$s >murmur-%2$s-sbom.cdx.json
                tar -c *.json | docker import --change 'LABEL murmur.test=publish' - murmur:%2$s
                docker save murmur:%2$s | gzip >murmur-%2$s-image.tar.gz
                sha256sum murmur-* >SHA256SUMS
                """.formatted(name, version)).orFail();
    }

    private void createModule(String release, String version, String artifact, String... suffixes) throws IOException {
        Path module = Files.createDirectories(folder.resolve(release + "/maven/io/murmur/" + artifact + "/" + version));
        Files.writeString(module.resolve(artifact + "-" + version + ".pom"), """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <groupId>io.murmur</groupId><artifactId>%s</artifactId><version>%s</version>
                </project>
                """.formatted(artifact, version));
        for (String suffix : suffixes) {
            Files.writeString(module.resolve(artifact + "-" + version + suffix), release + suffix);
        }
    }

    /** Returns the checksum and path of each artifact, without the time in a snapshot's name. */
    private List<String> artifactChecksums(Path repository) {
        return bash("cd " + repository + "; find . -type f ! -name '*.xml' ! -name '*.md5' ! -name '*.sha*'"
                        + " -exec sha256sum {} +")
                .orFail()
                .replaceAll("\\d{8}\\.\\d{6}-\\d+", "SNAPSHOT")
                .lines()
                .sorted()
                .toList();
    }

    private void assertFails(String script, String error) {
        Shell.Outcome outcome = bash(script);
        assertThat(outcome.output()).contains(error).doesNotContain(PASSWORD);
        assertThat(outcome.exitCode()).isEqualTo(1);
    }

    /** Runs a script that has {@code publish} on its path, and the variables for all destinations. */
    private Shell.Outcome bash(String script) {
        Stream<String> destinations = Stream.of(
                "env",
                "PATH=" + System.getenv("PATH") + ":" + ConsumerProject.ROOT.resolve(".ci"),
                "MAVEN_URL=" + server.url() + "/maven",
                "IMAGE_REPOSITORY=" + registryAddress + "/team/murmur",
                "FILES_URL=" + server.url() + "/files/");
        Stream<String> credentials = Stream.of("MAVEN", "IMAGE", "FILES")
                .flatMap(part -> Stream.of(part + "_USERNAME=ci", part + "_PASSWORD=" + PASSWORD));
        return Shell.run(
                folder,
                Duration.ofMinutes(5),
                Stream.concat(Stream.concat(destinations, credentials), Stream.of("bash", "-ec", script))
                        .toList());
    }
}
