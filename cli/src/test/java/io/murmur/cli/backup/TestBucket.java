package io.murmur.cli.backup;

import io.murmur.fixtures.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * A fresh bucket for one test, on an S3Proxy server that verifies signatures. The AWS system properties point to that
 * server until the bucket is closed.
 */
public final class TestBucket implements AutoCloseable {

    public static final String SECRET = "the-secret-of-the-tests";

    private static final String ACCESS_KEY = "tests";
    private static final Map<String, String> MARK = Map.of("writer", "test");

    private final String name = "b" + UUID.randomUUID();
    private final Set<String> properties = new HashSet<>();
    private final S3Client s3;

    private TestBucket(Server server) {
        s3 = S3Client.builder()
                .endpointOverride(URI.create(server.endpoint))
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, SECRET)))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
        s3.createBucket(create -> create.bucket(name));
        set("aws.endpointUrlS3", server.endpoint);
        set("aws.region", "us-east-1");
        set("aws.accessKeyId", ACCESS_KEY);
        set("aws.secretAccessKey", SECRET);
    }

    /** Sets a system property until the test ends. */
    public void set(String property, String value) {
        properties.add(property);
        System.setProperty(property, value);
    }

    public String url(String key) {
        return "s3://" + name + "/" + key;
    }

    public List<String> keys(String prefix) {
        return s3.listObjectsV2Paginator(list -> list.bucket(name).prefix(prefix)).contents().stream()
                .map(S3Object::key)
                .toList();
    }

    public byte[] get(String key) {
        return s3.getObjectAsBytes(get -> get.bucket(name).key(key)).asByteArray();
    }

    public void put(String key, byte[] bytes) {
        s3.putObject(put -> put.bucket(name).key(key).metadata(MARK), RequestBody.fromBytes(bytes));
    }

    /** Returns whether an object is the one that {@link #put} wrote, and has not been uploaded again. */
    public boolean isUnchangedSincePut(String key) {
        return s3.headObject(head -> head.bucket(name).key(key)).metadata().equals(MARK);
    }

    public void delete(String key) {
        s3.deleteObject(delete -> delete.bucket(name).key(key));
    }

    public int unfinishedUploads() {
        return s3.listMultipartUploads(list -> list.bucket(name)).uploads().size();
    }

    @Override
    public void close() {
        properties.forEach(System::clearProperty);
        s3.close();
    }

    /** Injects a {@link TestBucket} parameter into tests. All tests in a JVM share one server. */
    public static final class Extension implements ParameterResolver {

        @Override
        public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
            return parameter.getParameter().getType() == TestBucket.class;
        }

        @Override
        public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
            Server server = context.getRoot()
                    .getStore(ExtensionContext.Namespace.GLOBAL)
                    .getOrComputeIfAbsent(Server.class);
            TestBucket bucket = new TestBucket(server);
            context.getStore(ExtensionContext.Namespace.GLOBAL).put(TestBucket.class, bucket);
            return bucket;
        }
    }

    /** Runs S3Proxy with in-memory storage, from the jar that the build copies to {@code target}. */
    static final class Server implements AutoCloseable {

        private static final Pattern STARTED = Pattern.compile("Started .*\\{127\\.0\\.0\\.1:(\\d+)}");

        private final Process process;
        private final Path log;
        private final String endpoint;

        Server() throws IOException {
            Path folder = Files.createTempDirectory(Path.of("target"), "s3proxy-");
            Path settings = Files.writeString(folder.resolve("settings"), """
                    s3proxy.endpoint=http://127.0.0.1:0
                    s3proxy.authorization=aws-v4
                    s3proxy.identity=%s
                    s3proxy.credential=%s
                    jclouds.provider=transient
                    """.formatted(ACCESS_KEY, SECRET));
            log = folder.resolve("log");
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-Xmx512m",
                            "-jar",
                            "target/s3proxy.jar",
                            "--properties",
                            settings.toString())
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            // Stop the process even if startup fails or the build is interrupted.
            Runtime.getRuntime().addShutdownHook(new Thread(this::close));
            Await.until(
                    "S3Proxy listens, see " + log,
                    Duration.ofMinutes(2),
                    () -> port().isPresent() || !process.isAlive());
            // Use a host name: with an IP address, the SDK would choose path-style access on its own.
            endpoint = "http://localhost:" + port().orElseThrow(() -> new IOException("S3Proxy has ended, see " + log));
        }

        private Optional<String> port() {
            try {
                return STARTED.matcher(Files.readString(log, StandardCharsets.ISO_8859_1))
                        .results()
                        .map(line -> line.group(1))
                        .findFirst();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }
}
