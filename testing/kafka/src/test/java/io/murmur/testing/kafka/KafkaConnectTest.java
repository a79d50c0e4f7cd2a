package io.murmur.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the packaged connector plugin end to end with a Kafka broker, a node, PostgreSQL and Debezium. The Connect
 * worker has no Murmur classes on its class path. The connectors use the settings in docs/guides/kafka.md.
 */
@Tag("kafka")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class KafkaConnectTest {

    private static final String BROKER = "127.0.0.1:7692";
    private static final String WORKER = "http://127.0.0.1:7683";
    private static final Predicate<String> NOT_MURMUR =
            Pattern.compile("classes|murmur-.*|netty-.*").asMatchPredicate().negate();

    private final ChildProcesses programs = new ChildProcesses();
    private final List<String> workerCommand =
            new ArrayList<>(List.of("org.apache.kafka.connect.cli.ConnectStandalone"));
    private Path folder;
    private Postgres database;
    private EmbeddedMurmur murmur;
    private MurmurClient client;
    private Process worker;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        startBroker();
        murmur = EmbeddedMurmur.start(Map.of("limits.max-value-bytes", "64KiB"));

        client = murmur.client();
        client.createCache("sessions", CacheOptions.defaults());
        database = new Postgres();
        database.execute("CREATE TABLE products (id int PRIMARY KEY, name text, colour text DEFAULT 'red');"
                + " INSERT INTO products VALUES (1, 'pen'), (2, 'ink')");
        database.execute("ALTER TABLE products ALTER name SET STORAGE EXTERNAL");
        database.execute(examples("sql").getFirst());
        cache("sessions").put("early", "1");

        Path plugins = Files.createDirectory(folder.resolve("plugins"));
        assertThat(new ProcessBuilder(
                                System.getProperty("java.home") + "/bin/jar",
                                "xf",
                                Path.of("../../integrations/kafka-connect/target/murmur-kafka-connect-plugin.zip")
                                        .toAbsolutePath()
                                        .toString())
                        .directory(plugins.toFile())
                        .start()
                        .waitFor())
                .isZero();
        workerCommand.add(file("""
    bootstrap.servers=%s
    listeners=%s
    key.converter=org.apache.kafka.connect.json.JsonConverter
    value.converter=org.apache.kafka.connect.json.JsonConverter
    offset.storage.file.filename=%s/offsets
    offset.flush.interval.ms=500
    consumer.session.timeout.ms=6000
    plugin.path=%s
    plugin.discovery=service_load
    """.formatted(BROKER, WORKER, folder, plugins)));
        workerCommand.add(
                file("""
    name=database
    connector.class=io.debezium.connector.postgresql.PostgresConnector
    database.hostname=127.0.0.1
    database.port=%d
    database.user=postgres
    database.dbname=postgres
    topic.prefix=shop
    poll.interval.ms=20
    """.formatted(Postgres.PORT) + examples("properties").get(1)));
        workerCommand.add(file(examples("properties").get(2) + "murmur.seeds=" + murmur.address()));
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", BROKER))) {
            admin.createTopics(List.of(new NewTopic("shop.public.rates", 3, (short) 1)))
                    .all()
                    .get();
        }
        addSink("products", "products", "murmur.mode=refresh");
        addSink("pages", "products", "");
        addSink("arrays", "arrays", "murmur.mode=refresh");
        addSink("rates", "rates", "murmur.key=<key.amount>/<key.day>");
        addSink("refreshed-rates", "rates", "murmur.key=<key>\nmurmur.mode=refresh");
        addSink("skus", "skus", "murmur.key=<value.sku>");
        addSink("indexed", "indexed", "murmur.mode=refresh\nmurmur.uncertain.keys=clear");
        startWorker();
        // Tests create their tables after Debezium's snapshot.
        awaitKeys("products", "product:1", "product:2");
    }

    private static List<String> examples(String language) throws IOException {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(Files.readString(Path.of("../../docs/guides/kafka.md")))
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    /** Adds a sink with a dead letter queue, and a cache of the same name. */
    private void addSink(String name, String table, String overrides) throws IOException {
        client.createCache(name, CacheOptions.defaults());
        workerCommand.add(file(
                examples("properties").getFirst() + """
    name=%s
    topics=shop.public.%s
    murmur.cache=%s
    murmur.seeds=%s
    errors.tolerance=all
    errors.deadletterqueue.topic.name=refused
    errors.deadletterqueue.topic.replication.factor=1
    """.formatted(name, table, name, murmur.address()) + overrides));
    }

    private void startBroker() throws Exception {
        String settings = file("""
    process.roles=broker,controller
    node.id=1
    listeners=PLAINTEXT://%s,CONTROLLER://127.0.0.1:7693
    controller.listener.names=CONTROLLER
    controller.quorum.voters=1@127.0.0.1:7693
    log.dirs=%s/broker
    offsets.topic.replication.factor=1
    offsets.topic.num.partitions=1
    group.initial.rebalance.delay.ms=0
    """.formatted(BROKER, folder));
        assertThat(programs.java(
                                "broker",
                                NOT_MURMUR,
                                "kafka.tools.StorageTool",
                                "format",
                                "-t",
                                Uuid.randomUuid().toString(),
                                "-c",
                                settings)
                        .waitFor())
                .isZero();
        programs.java("broker", NOT_MURMUR, "kafka.Kafka", settings);
    }

    private void startWorker() throws IOException {
        worker = programs.java("worker", NOT_MURMUR, workerCommand.toArray(String[]::new));
    }

    private String file(String text) throws IOException {
        return Files.writeString(Files.createTempFile(folder, "", ".properties"), text)
                .toString();
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable open : Arrays.asList(programs, database, client, murmur)) {
            if (open != null) {
                open.close();
            }
        }
    }

    private Cache<String, String> cache(String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }

    private ConditionFactory eventually() {
        return await().pollInSameThread()
                .atMost(Duration.ofMinutes(2))
                .failFast("the worker has ended", () -> !worker.isAlive());
    }

    private void awaitProduct(int id, String json) {
        eventually()
                .untilAsserted(
                        () -> assertThat(cache("products").get("product:" + id).orElse("gone"))
                                .isEqualTo(json.replace('\'', '"')));
    }

    @Test
    void rowsAreRefreshedInOneCacheAndInvalidatedInAnother() throws Exception {
        awaitProduct(1, "{'id':1,'name':'pen','colour':'red'}");
        cache("pages").put("product:3", "there is no such product");
        cache("pages").put("product:9", "stays");

        database.execute("UPDATE products SET colour = NULL WHERE id = 1; UPDATE products SET id = 3 WHERE id = 2");
        awaitProduct(1, "{'id':1,'name':'pen','colour':null}");
        awaitProduct(2, "gone");
        eventually().until(() -> cache("pages").get("product:3").isEmpty());
        assertThat(cache("pages").get("product:9")).isPresent();

        // An unchanged large column is available from the old row.
        database.execute("UPDATE products SET name = repeat('x', 9000) WHERE id = 1");
        awaitProduct(1, "{'id':1,'name':'" + "x".repeat(9000) + "','colour':null}");
        database.execute("UPDATE products SET colour = 'blue' WHERE id = 1");
        awaitProduct(1, "{'id':1,'name':'" + "x".repeat(9000) + "','colour':'blue'}");

        // A row that exceeds the maximum value size is invalidated and sent to the dead letter queue.
        database.execute("UPDATE products SET name = 'nib' WHERE id = 3");
        awaitProduct(3, "{'id':3,'name':'nib','colour':'red'}");
        database.execute(
                "UPDATE products SET name = repeat('x', 90000) WHERE id = 3; INSERT INTO products VALUES (4, 'cap')");
        awaitProduct(3, "gone");
        awaitProduct(4, "{'id':4,'name':'cap','colour':'red'}");
        awaitTopic(
                "refused",
                last -> assertThat(last.keySet()).singleElement().asString().contains("\"id\":3"));

        database.execute("TRUNCATE products");
        awaitProduct(4, "gone");
    }

    @Test
    void invalidatesRowsWhoseLargeArraysAreOmitted() throws Exception {
        database.execute("""
    CREATE TABLE arrays (id int PRIMARY KEY, stock int, ints int[], reals real[]);
    ALTER TABLE arrays ALTER ints SET STORAGE EXTERNAL, ALTER reals SET STORAGE EXTERNAL;
    INSERT INTO arrays SELECT id, 1, array_fill(1, '{900}'), array_fill(1, '{900}') FROM generate_series(1, 2) id
    """);
        awaitKeys("arrays", "product:1", "product:2");

        database.execute("UPDATE arrays SET stock = 2 WHERE id = 1; UPDATE arrays SET id = 3 WHERE id = 2");
        database.execute("INSERT INTO arrays VALUES (4)");
        awaitKeys("arrays", "product:4");
    }

    @Test
    void invalidatesNumericAndDateKeysAndTruncatesAcrossPartitions() throws Exception {
        cache("rates").put("other", "old");
        for (int i = 1; i <= 30; i++) {
            cache("rates").put(i + ".5/2024-02-29", "old");
        }
        database.execute("""
    CREATE TABLE rates (amount numeric, day date, PRIMARY KEY (amount, day));
    INSERT INTO rates SELECT i + 0.5, '2024-02-29' FROM generate_series(1, 30) i
    """);
        awaitKeys("rates", "other");

        database.execute("TRUNCATE rates");
        awaitKeys("rates");
        awaitFailure("refreshed-rates", "has several partitions");
        assertThat(cache("refreshed-rates").keys()).isEmpty();
    }

    @Test
    void deletesOldValueKeyOrFailsDespiteDeadLetterQueue() throws Exception {
        cache("skus").put("A", "old");
        database.execute("""
    CREATE TABLE skus (id int PRIMARY KEY, sku text);
    ALTER TABLE skus REPLICA IDENTITY FULL;
    INSERT INTO skus VALUES (1, 'A')
    """);
        awaitKeys("skus");

        cache("skus").put("A", "old");
        database.execute("UPDATE skus SET sku = NULL");
        awaitKeys("skus");

        database.execute("INSERT INTO skus VALUES (2, 'B'); ALTER TABLE skus REPLICA IDENTITY DEFAULT");
        database.execute("DELETE FROM skus WHERE id = 2");
        awaitFailure("skus", "give the table REPLICA IDENTITY FULL");
    }

    @Test
    void clearsCacheWhenIdentityIndexOmitsPrimaryKey() throws Exception {
        database.execute("""
    CREATE TABLE indexed (id int PRIMARY KEY, sku text NOT NULL UNIQUE);
    ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_sku_key;
    INSERT INTO indexed VALUES (7, 'A')
    """);
        awaitKeys("indexed", "product:7");

        database.execute("DELETE FROM indexed; INSERT INTO indexed VALUES (8, 'B')");
        awaitKeys("indexed", "product:8");
    }

    private void awaitKeys(String cache, String... keys) {
        eventually().untilAsserted(() -> assertThat(cache(cache).keys()).containsExactlyInAnyOrder(keys));
    }

    private void awaitFailure(String connector, String message) {
        URI status = URI.create(WORKER + "/connectors/" + connector + "/status");
        eventually().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            try (InputStream response = status.toURL().openStream()) {
                assertThat(Codec.string().decode(response.readAllBytes())).contains("FAILED", message);
            }
        });
    }

    /** Runs last, because the sinks replay records after the restart. */
    @Test
    @Order(Integer.MAX_VALUE)
    void sourceDeliversEveryChangeDespiteWorkerCrash() throws Exception {
        awaitTopic("sessions", last -> assertThat(last).isEqualTo(Map.of("early", "1")));
        Map<String, String> expected = new HashMap<>(Map.of("early", "tombstone", "short", "tombstone"));
        for (int i = 0; i < 600; i++) {
            cache("sessions").put("key-" + i % 500, "value-" + i);
            expected.put("key-" + i % 500, "value-" + i);
            if (i == 300) {
                ChildProcesses.kill(worker);
            }
        }
        cache("sessions").delete("early");
        cache("sessions").put("short", "1", Duration.ofSeconds(1));

        startWorker();

        awaitTopic("sessions", last -> assertThat(last).isEqualTo(expected));
    }

    /** Reads a topic until the last values of its keys are as expected. */
    private void awaitTopic(String topic, Consumer<Map<String, String>> check) {
        Map<String, String> last = new HashMap<>();
        try (KafkaConsumer<String, String> reader = new KafkaConsumer<>(
                Map.of("bootstrap.servers", BROKER, "auto.offset.reset", "earliest"),
                new StringDeserializer(),
                new StringDeserializer())) {
            reader.assign(List.of(new TopicPartition(topic, 0)));
            eventually().untilAsserted(() -> {
                reader.poll(Duration.ofMillis(200))
                        .forEach(record ->
                                last.put(record.key(), Objects.requireNonNullElse(record.value(), "tombstone")));
                check.accept(last);
            });
        }
    }
}
