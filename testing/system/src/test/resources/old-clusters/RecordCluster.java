import io.murmur.client.*;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.KeyspaceSnapshot;
import io.murmur.fixtures.RespClient;
import io.murmur.membership.DiskRingStore;
import io.murmur.membership.RingConsensus;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.security.SecretHash;
import io.murmur.spring.serializer.Serializers;
import io.murmur.spring.session.MurmurSessionRepository;
import io.murmur.storage.file.FileDisk;
import java.io.*;
import java.net.URI;
import java.nio.file.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.springframework.session.*;

/**
 * Records the data directories of a killed cluster for OldClusterTest. Never replace an archive with that of a newer
 * build.
 *
 * <p>Build a release in the clone $RELEASE with {@code mvn package -DskipTests}. Set $SPRING to the JARs of
 * spring-session-core, spring-core, spring-expression, commons-logging and Jackson 3. Then, in an empty directory:
 *
 * <pre>
 * classes=$RELEASE/testing/fixtures/target/classes:$RELEASE/integrations/spring-boot-starter/target/classes
 * java -cp "$RELEASE/cli/target/murmur-cli.jar:$RELEASE/cli/target/lib/*:$classes:$SPRING" RecordCluster.java
 * jar --create --no-manifest --no-compress --file VERSION.zip a b c facts.properties keys.properties
 * xz VERSION.zip
 * </pre>
 *
 * <p>OldClusterTest fails if the kills left no hints, or no unfinished transaction. Record again then. An older archive
 * was recorded by this file as it was when the archive was added.
 *
 * <p>With the argument {@code joining}, it records a cluster that is killed while node d joins. Archive a, b, c, d and
 * facts.properties as VERSION-joining.zip.
 */
public class RecordCluster {

    static final List<String> NODES = List.of("a", "b", "c");
    static final String YEAR_2100 = "4102444800000";
    static final Duration CENTURY = Duration.ofDays(36_500);
    static final LockOptions ONE_DAY = LockOptions.defaults().lease(Duration.ofDays(1)).noRenewal();

    static final Map<String, Process> running = new HashMap<>();
    static final Map<String, String> facts = new ConcurrentSkipListMap<>();
    static RespClient redis;
    static MurmurClient client;

    public static void main(String[] args) {
        int exitCode = 1;
        try {
            if (List.of(args).contains("joining")) {
                recordJoin();
            } else {
                record();
            }
            exitCode = 0;
        } catch (Throwable e) {
            e.printStackTrace();
        } finally {
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
            Runtime.getRuntime().halt(exitCode);
        }
    }

    static void record() throws Exception {
        murmur("init", "pki", "127.0.0.1");
        writeUsers();
        foundCluster();
        startNodes("a", "b", "c");
        connect("a");
        createCaches();

        // A backup flushes the memtables. Each round overwrites and deletes keys of the previous one.
        writeRound(0);
        writeWithJava();
        murmur("backup", "create", "flush-0");
        writeRound(1);
        cache("cleared").clear();
        cache("cleared").put("after", "kept");
        // The first count adds its metadata to the files.
        redis.call("DBSIZE");
        murmur("backup", "create", "flush-1");
        murmur("repair");
        // The files so far have been compacted into one. This flush adds one for each shard.
        writeRound(2);
        murmur("backup", "create", "flush-2");
        writeCoordination();

        kill("a");
        connect("c");
        writeRound(3);
        killDuringTransactions("first", "b", "c");

        startNodes("a", "b");
        connect("a");
        writeRound(4);
        writeWithoutThirdNode();
        saveKeys();
        killDuringTransactions("second", "a", "b");
        facts.put("killed", Instant.now().toString());

        save(facts, "facts.properties");
    }

    static void recordJoin() throws Exception {
        murmur("init", "pki", "127.0.0.1");
        writeUsers();
        foundCluster();
        startNodes("a", "b", "c");
        connect("a");
        for (int i = 0; i < 2000; i++) {
            redis.call("SET", "key-" + i, "%0500d".formatted(i));
        }
        startNode("d", "optional");
        List<String> all = List.of("a", "b", "c", "d");
        for (String name : all) {
            Await.until("node " + name + " has the joint ring", () -> storedRing(name) != null
                    && storedRing(name).transition() != null);
            Files.copy(Path.of(name, "ring", "decided"), Path.of("joint-" + name));
        }
        long epoch = storedRing("a").epoch();
        client.createCache("proposed", CacheOptions.defaults());
        kill("a", "b", "c", "d");
        facts.put("killed", Instant.now().toString());
        if (storedRing("a").epoch() != epoch + 1 || storedRing("a").transition() == null) {
            throw new IllegalStateException("the join has made progress");
        }
        // Leaves the state of a crash after the votes for the new cache, and before any node has stored the decision.
        for (String name : all) {
            Files.copy(Path.of("joint-" + name), Path.of(name, "ring", "decided"), StandardCopyOption.REPLACE_EXISTING);
        }
        save(facts, "facts.properties");
    }

    static Ring storedRing(String node) {
        try (FileDisk disk = FileDisk.openReadOnly(Path.of(node))) {
            return RingConsensus.storedRing(
                    new DiskRingStore(disk, Runnable::run, Runnable::run, (reason, cause) -> {}), ClusterVersion.KNOWN);
        } catch (IOException notStarted) {
            return null;
        }
    }

    static void writeUsers() throws IOException {
        Files.writeString(Path.of("users.yaml"), """
                - name: alice
                  password: %s
                  previous: %s
                  rights: { "*": [read, write] }
                - name: shop
                  password: %s
                  rights: { default: ['~shop-*', '%%R~string-*'] }
                  channels: ['&shop-*']
                - name: robot
                  token: %s
                  rights: { "*": [read] }
                - name: root
                  password: %s
                  rights: { "*": [admin] }
                """.formatted(hash("alice-password"), hash("alice-previous"), hash("shop-password"),
                SecretHash.OfToken.of("the-token-of-the-robot").text(), hash("root-password")));
    }

    /** Only a cluster with 'security: on' copies the initial users into its ring. */
    static void foundCluster() throws Exception {
        for (String name : NODES) {
            startNode(name, "on");
        }
        Files.writeString(Path.of("password"), "root-password");
        while (start("ring", "create", "--tls-trust=pki/hosts/127.0.0.1/ca.pem", "--user=root",
                "--password-file=password").waitFor() != 0) {}
        for (String name : NODES) {
            Await.until("node " + name + " has the users", Duration.ofMinutes(2), () -> {
                try {
                    return new String(Files.readAllBytes(Path.of(name, "ring", "decided"))).contains("alice");
                } catch (IOException notFormed) {
                    return false;
                }
            });
        }
        running.values().forEach(Process::destroy);
        for (String name : NODES) {
            running.remove(name).waitFor();
        }
    }

    static String hash(String password) {
        return SecretHash.OfPassword.create(password, 1000).text();
    }

    static void createCaches() throws Exception {
        for (String cache : List.of("java", "cleared", "cleared-in-log", "feed", "written-behind", "dropped")) {
            client.createCache(cache, CacheOptions.defaults());
        }
        client.createCache("single", CacheOptions.defaults().replicas(1));
        murmur("cache", "create", "tuned", "--max-entries=1000", "--max-bytes=64MiB", "--eviction=volatile-lru",
                "--ttl=600000h", "--read=one", "--write=all", "--durability=interval", "--compression=none",
                "--events=Eg", "--idle-seconds=900");
        murmur("cache", "create", "unleased", "--read-leases=off");
        cache("dropped").put("before", "gone");
        client.dropCache("dropped");
        client.createCache("dropped", CacheOptions.defaults());
        cache("dropped").put("after", "kept");
    }

    /** Writes every kind of Redis value, and changes those of the previous round. */
    static void writeRound(int round) throws IOException {
        String template = """
                SET string-# value-#
                SET overwritten round-#
                SET deleted-# gone
                DEL deleted-@
                INCRBY counter 42
                INCRBYFLOAT float 0.25
                SET expiring-# value PXAT 2100
                SET expired-# value PX 1
                SET empty-#\s
                SETBIT bitmap-# 100 1
                SETBIT large-bitmap 40000#0 1
                SETRANGE large-string 30#000 round-#
                HSET hash-# a 1 b 2 c 3
                HPEXPIREAT hash-# 2100 FIELDS 1 b
                HDEL hash-@ c
                SADD set-# a b
                SADDEX expiring-set-# PXAT 2100 MEMBERS 1 a
                ZADD zset-# 1.5 a -inf b
                RPUSH list-# a b
                PEXPIREAT list-# 2100
                LPOP list-@
                PFADD hll-# a b c
                GEOADD geo 13.#6 38.1 place-#
                XADD stream-# 1-1 field value""";
        for (String line : template.split("\n")) {
            redis.call(line.replace("2100", YEAR_2100).replace("#", "" + round).replace("@", "" + (round - 1))
                    .split(" ", -1));
        }
        redis.call("SET", "compressed-" + round, ("round " + round).repeat(2000));
        redis.call("SET", "binary-\0\377-" + round, "\0\r\n\377");
        redis.call("HSET", "large-field", "field-" + round, "v".repeat(5000));
        redis.call(Stream.concat(Stream.of("PFADD", "dense-hll"),
                IntStream.range(0, 3000).mapToObj(i -> round + "-" + i)).toArray(String[]::new));
        for (int i = round * 60; i < (round + 1) * 60; i++) {
            String element = "%0100d".formatted(i);
            run("RPUSH large-list " + element, "HSET large-hash " + element + " " + i, "SADD large-set " + element,
                    "ZADD large-zset " + i + " " + element, "XADD stream " + (i + 1) + "-0 field " + element);
        }
        String first = "%0100d".formatted(round * 60);
        run("LPOP large-list", "SREM large-set " + first, "ZINCRBY large-zset 1000 " + first,
                "HPEXPIREAT large-hash " + YEAR_2100 + " FIELDS 1 " + first, "XDEL stream " + (round * 60 + 9) + "-0",
                "XGROUP CREATE stream group-" + round + " 0",
                "XREADGROUP GROUP group-" + round + " alice COUNT 3 STREAMS stream >",
                "XACK stream group-" + round + " 2-0",
                "SELECT 3", "SET string-" + round + " in-database-3", "SELECT 0");
        facts.put("script." + round, (String) redis.call("SCRIPT", "LOAD", "return 'script " + round + "'"));
        redis.call("FUNCTION", "LOAD",
                "#!lua name=lib%d\nredis.register_function('f%1$d', function() return %1$d end)".formatted(round));
    }

    static void run(String... lines) throws IOException {
        for (String line : lines) {
            redis.call(line.split(" "));
        }
    }

    static void writeWithJava() {
        Cache<String, String> java = cache("java");
        java.put("plain", "value");
        java.put("tagged", "value", RequestOptions.defaults().tags("valid"));
        java.put("invalidated", "value", RequestOptions.defaults().tags("valid", "invalidated"));
        java.loading(key -> Optional.empty(), LoadingOptions.defaults().cacheMissesFor(Duration.ofDays(70 * 365)))
                .get("miss");
        java.put("one-day", "value", Duration.ofDays(1));
        java.mapView("map", Codec.string(), Codec.string()).put("field", "value");
        cache("tuned").put("uncompressed", "v".repeat(5000));
        cache("cleared").put("before", "gone");
        cache("cleared-in-log").put("before", "gone");
        java.eval("return redis.call('INCR', KEYS[1])", List.of("scripted"), List.of());
        saveSession("json");
    }

    static void saveSession(String serializer) {
        MurmurSessionRepository sessions = new MurmurSessionRepository(client, "sessions", CENTURY,
                new Serializers(RecordCluster.class.getClassLoader(), List.of(), name -> null).get(serializer),
                () -> "session-" + serializer);
        Session session = sessions.createSession();
        session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "user-" + serializer);
        session.setAttribute("cart", new ArrayList<>(List.of("tea", "milk")));
        session.setAttribute("visits", 7L);
        sessions.save(session);
        facts.put("session." + serializer, "" + session.getCreationTime().toEpochMilli());
    }

    static void writeCoordination() throws Exception {
        for (String name : List.of("released", "held")) {
            FencedLock lock = client.lock(name, ONE_DAY);
            lock.lock();
            facts.put("token." + name, "" + lock.fencingToken());
            if (name.equals("released")) {
                lock.unlock();
            }
        }
        client.readWriteLock("shared", ONE_DAY).readLock().lock();
        facts.put("token.semaphore", "" + client.semaphore("semaphore", 3, ONE_DAY).acquire(2).fencingToken());
        client.rateLimiter("limiter", 1, Duration.ofDays(1)).acquire();

        QueueView<String> dead = cache("java").queueView("dead-letters", Codec.string());
        QueueView<String> queue = cache("java").queueView("queue", Codec.string(),
                QueueOptions.defaults().visibilityTimeout(Duration.ofHours(6)).maxDeliveries(5, dead));
        queue.sendAll(List.of("acknowledged", "dead", "in-flight", "waiting"));
        queue.send("delayed", Duration.ofHours(6));
        List<QueueMessage<String>> received = queue.receive(3, Duration.ZERO);
        queue.acknowledge(received.get(0));
        queue.deadLetter(received.get(1));

        cache("feed").put("deleted", "value");
        try (ChangeFeed<String, String> group = cache("feed").changes("group");
                ChangeFeed<String, String> single = cache("feed").changesAfter(ChangeFeed.START)) {
            for (ChangeFeed<String, String> feed : List.of(group, single)) {
                while (feed.poll(Duration.ofSeconds(1)).stream().noneMatch(ChangeEvent.Put.class::isInstance)) {}
                while (!feed.poll(Duration.ofSeconds(3)).isEmpty()) {}
            }
            group.commit();
            facts.put("feed.position", single.position());
        }
    }

    static void writeWithoutThirdNode() {
        cache("feed").delete("deleted");
        cache("feed").put("after", "value");
        cache("java").invalidateTag("invalidated");
        cache("cleared-in-log").clear();
        cache("cleared-in-log").put("after", "kept");
        saveSession("java");
        // The keys of node c exist only as hints.
        for (int i = 0; i < 30; i++) {
            cache("single").put("key-" + i, "value-" + i, ConsistencyLevel.ANY);
        }
        cache("written-behind").writeBehind(new CacheWriter<String, String>() {
            public void write(String key, String value) {
                throw new IllegalStateException("the write must stay pending");
            }

            public void delete(String key) {}
        }, Duration.ofMinutes(30), 10).put("pending", "value");
    }

    static void saveKeys() throws IOException {
        KeyspaceSnapshot snapshot = KeyspaceSnapshot.of(redis).without("tx-");
        save(snapshot.differingNames(KeyspaceSnapshot.of(redis).without("")).stream()
                .collect(Collectors.toMap(name -> name, snapshot::describe)), "keys.properties");
    }

    /** Each client counts in three keys. Its fact is the number of its acknowledged transactions. */
    static void killDuringTransactions(String name, String... nodes) throws Exception {
        List<Thread> threads = new ArrayList<>();
        CountDownLatch busy = new CountDownLatch(24);
        for (int i = 0; i < 24; i++) {
            String prefix = "tx-" + name + "-" + i;
            RespClient connection = new RespClient(port(6379, nodes[i % 2]));
            threads.add(Thread.ofPlatform().start(() -> {
                try {
                    for (int count = 1; ; count++) {
                        Object reply = connection.pipeline(List.of(List.of("MULTI"),
                                List.of("INCR", prefix + "-left"), List.of("INCR", prefix + "-right"),
                                List.of("RPUSH", prefix + "-list", "%0600d".formatted(count)), List.of("EXEC")))
                                .getLast();
                        if (!(reply instanceof List)) {
                            return;
                        }
                        facts.put(prefix, "" + count);
                        if (count == 10) {
                            busy.countDown();
                        }
                    }
                } catch (IOException killed) {
                    // The outcome of the last transaction is unknown.
                }
            }));
        }
        if (!busy.await(1, TimeUnit.MINUTES)) {
            throw new IllegalStateException("a transaction failed before the kill");
        }
        kill(nodes);
        for (Thread thread : threads) {
            thread.join();
        }
    }

    static Map<String, String> settings(String name) {
        Map<String, String> settings = new HashMap<>();
        for (String pair : List.of("name=" + name, "data=" + name, "zone=zone-" + name, "port=" + port(7101, name),
                "http.port=" + port(8101, name), "resp.port=" + port(6379, name), "resp.hold-sockets=false",
                "seeds=127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103", "shards=2", "storage.free-disk-floor=0",
                "partitions=8", "hint-window=2h", "max-clock-drift=1s", "resp.cache-by-prefix=true",
                "security=optional", "initial-users=users.yaml", "tls.trust=pki/hosts/127.0.0.1/ca.pem",
                "tls.certificate=pki/hosts/127.0.0.1/node.pem", "tls.key=pki/hosts/127.0.0.1/node.key")) {
            settings.put(pair.split("=")[0], pair.split("=")[1]);
        }
        if (name.equals("d")) {
            settings.put("streaming-rate", "64KiB");
        }
        return settings;
    }

    static int port(int first, String node) {
        return first + node.charAt(0) - 'a';
    }

    static void startNode(String name, String security) throws IOException {
        Map<String, String> settings = settings(name);
        settings.put("security", security);
        running.put(name, start(Stream.concat(Stream.of("node"),
                settings.entrySet().stream().map(setting -> "--set=" + setting)).toArray(String[]::new)));
    }

    static void startNodes(String... names) throws IOException {
        for (String name : names) {
            startNode(name, "optional");
        }
        for (String name : names) {
            Await.until("node " + name + " is ready", Duration.ofMinutes(2),
                    () -> !get(name, "/health/ready").isEmpty());
        }
        Await.elapse(Duration.ofSeconds(5));
    }

    static String get(String node, String path) {
        try (InputStream in = URI.create("http://127.0.0.1:" + port(8101, node) + path).toURL().openStream()) {
            return new String(in.readAllBytes());
        } catch (IOException notReady) {
            return "";
        }
    }

    static void kill(String... names) throws InterruptedException {
        Stream.of(names).map(running::get).forEach(Process::destroyForcibly);
        for (String name : names) {
            running.remove(name).waitFor();
        }
    }

    /** Leaves the previous client open, so that it releases none of its locks. */
    static void connect(String node) throws IOException {
        redis = new RespClient(port(6379, node));
        client = MurmurClient.builder().seed("127.0.0.1:" + port(7101, node)).requestTimeout(Duration.ofSeconds(30))
                .build();
    }

    static Cache<String, String> cache(String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }

    static void save(Map<String, String> entries, String file) throws IOException {
        Properties properties = new Properties();
        properties.putAll(entries);
        try (OutputStream out = new FileOutputStream(file)) {
            properties.store(out, null);
        }
    }

    static void murmur(String... words) throws Exception {
        if (start(words).waitFor() != 0) {
            throw new IOException(String.join(" ", words) + " failed");
        }
    }

    static Process start(String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of(ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), "io.murmur.cli.Main"));
        command.addAll(List.of(words));
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().put("MURMUR_HTTP_TOKEN", "token-for-the-old-cluster");
        return builder.start();
    }
}
