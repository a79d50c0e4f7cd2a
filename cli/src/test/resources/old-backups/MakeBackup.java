import io.murmur.client.*;
import io.murmur.security.SecretHash;
import java.io.*;
import java.net.Socket;
import java.nio.file.*;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.SocketFactory;
import javax.net.ssl.*;

/**
 * Makes an archive for OldBackupsTest. Never replace an archive with that of a newer build.
 *
 * <p>Unpack a release into $RELEASE. Then, in an empty directory:
 *
 * <pre>
 * java -cp "$RELEASE/murmur-cli.jar:$RELEASE/lib/*" MakeBackup.java
 * jar --create --no-manifest --file VERSION.zip backup moment
 * </pre>
 *
 * <p>With the argument {@code secure}, the node has users, and the backup is encrypted. Archive backup, moment and
 * key as VERSION-secure.zip.
 */
public class MakeBackup {

    static final String YEAR_2100 = "4102444800000";
    static final Duration DECADES = Duration.ofDays(70 * 365);

    static final String HOST_FILES = "pki/hosts/127.0.0.1/";

    static final Map<String, String> environment =
            new HashMap<>(Map.of("MURMUR_HTTP_TOKEN", "token-for-the-old-backups"));
    static boolean isSecure;
    static SocketFactory sockets = SocketFactory.getDefault();

    public static void main(String[] args) throws Exception {
        List<String> node = new ArrayList<>(List.of(
                "node", "--data=data", "--set=partitions=4", "--set=shards=1", "--set=storage.free-disk-floor=0"));
        if (List.of(args).contains("secure")) {
            node.addAll(prepareSecurity());
        }
        start(node.toArray(String[]::new));
        try {
            MurmurClient client = connect();
            if (isSecure) {
                Process adding = start("user", "add", "shop", "--right=default=read");
                try (Writer input = adding.outputWriter()) {
                    input.write("shop-password\n");
                }
                adding.waitFor();
            }
            for (String cache : List.of("java", "cleared", "cleared-later", "written-behind")) {
                murmur("cache", "create", cache);
            }
            murmur("cache", "create", "evicting", "--max-entries=10", "--eviction=lru", "--ttl=600000h");
            murmur("cache", "create", "uncompressed", "--compression=none", "--max-entries=10",
                    "--eviction=volatile-lru");
            writeWithRedis();
            writeWithJava(client);
            start("backup", "follow", "backup");
            // Flushes the memtables, so that the real backup has these values next to what supersedes them.
            // An encrypted SSTable takes 2 MiB in Git, so a secure backup has only one.
            if (!isSecure) {
                murmur("backup", "create", "discarded");
            }
            redis("SET overwritten new", "DEL deleted");
            cache(client, "cleared").clear();
            cache(client, "cleared").put("after", "kept");
            cache(client, "java").invalidateTag("invalidated");
            Thread.sleep(8_000);
            long survivors = 0;
            for (int i = 0; i < 40; i++) {
                survivors += cache(client, "evicting").get("key" + i).isPresent() ? 1 : 0;
            }
            redis("SET survivors " + survivors);
            if (isSecure) {
                redis("MSET left0 1 right0 1 left1 1 right1 1 left2 1 right2 1 left3 1 right3 1");
                murmur("backup", "create", "backup");
            } else {
                backUpDuringTransactions();
            }
            writeAfterBackup(client);
            Thread.sleep(8_000);
            Files.writeString(Path.of("moment"), Instant.now().toString());
            Thread.sleep(1_000);
            redis("SET too-late value");
            Thread.sleep(5_000);
        } catch (Throwable e) {
            e.printStackTrace();
        } finally {
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
            Runtime.getRuntime().halt(0);
        }
    }

    /** Creates a certificate, an administrator and a backup key. Returns the node's additional arguments. */
    static List<String> prepareSecurity() throws Exception {
        murmur("init", "pki", "127.0.0.1");
        murmur("backup", "generate-key", "key");
        Files.writeString(Path.of("users.yaml"), "- { name: admin, password: '%s', rights: { '*': [admin] } }"
                .formatted(SecretHash.OfPassword.create("admin-password", 1000).text()));
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null);
        trusted.setCertificateEntry("ca", CertificateFactory.getInstance("X.509")
                .generateCertificate(new FileInputStream(HOST_FILES + "ca.pem")));
        TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
        managers.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, managers.getTrustManagers(), null);
        sockets = tls.getSocketFactory();
        environment.clear();
        environment.put("MURMUR_TLS_TRUST", HOST_FILES + "ca.pem");
        environment.put("MURMUR_USER", "admin");
        environment.put("MURMUR_PASSWORD", "admin-password");
        isSecure = true;
        return List.of("--set=security=on", "--set=initial-users=users.yaml",
                "--set=tls.certificate=" + HOST_FILES + "node.pem", "--set=tls.key=" + HOST_FILES + "node.key");
    }

    static void writeWithRedis() throws IOException {
        redis("SET string value", "SET overwritten old", "SET deleted old", "SET deleted-later old", "INCRBY counter 42",
                "SET expiring value PXAT " + YEAR_2100, "SET expired value PX 1", "SETBIT binary 0 1",
                "HSET hash a 1 b 2", "HPEXPIREAT hash " + YEAR_2100 + " FIELDS 1 b", "SADD set a b",
                "SADDEX expiring-set PXAT " + YEAR_2100 + " MEMBERS 1 a", "ZADD zset 1.5 a 2 b", "RPUSH list a b",
                "SELECT 3", "SET string in-database-3");
        redis(new String[] {"SCRIPT", "LOAD", "return 'script'"});
        redis(new String[] {"FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 7 end)"});
        for (int i = 0; i < 100; i++) {
            addToLargeCollections(i);
        }
        redis("XGROUP CREATE stream group 0", "XREADGROUP GROUP group alice COUNT 2 STREAMS stream >");
        redis("HSET large-value field " + "v".repeat(5000), "PFADD hll a b c");
        redis("SET compressed " + "v".repeat(5000), "SETRANGE large-string 300000 end");
    }

    static void addToLargeCollections(int i) throws IOException {
        String element = "%0100d".formatted(i);
        redis("RPUSH large-list " + element, "HSET large-hash " + element + " " + i, "SADD large-set " + element,
                "ZADD large-zset " + i + " " + element);
        redis("XADD stream " + (i + 1) + "-0 field " + element);
    }

    static void writeWithJava(MurmurClient client) throws Exception {
        Cache<String, String> java = cache(client, "java");
        java.put("plain", "value");
        java.put("tagged", "value", RequestOptions.defaults().tags("valid"));
        java.put("invalidated", "value", RequestOptions.defaults().tags("valid", "invalidated"));
        cacheMiss(java, "miss");
        // A load that never ends leaves its lease.
        Thread.startVirtualThread(() -> java.loading(key -> new CompletableFuture<Optional<String>>().join())
                .get("loading"));
        ChangeFeed<String, String> feed = java.changes("group");
        while (feed.poll(Duration.ofSeconds(1)).isEmpty()) {}
        feed.commit();
        cache(client, "written-behind").writeBehind(new CacheWriter<String, String>() {
            public void write(String key, String value) {}

            public void delete(String key) {
                throw new IllegalStateException("the deletion must stay pending");
            }
        }, Duration.ofSeconds(1), 10).delete("pending");
        client.lock("lock").lock();
        client.rateLimiter("limiter", 1, Duration.ofDays(1)).tryAcquire();
        cache(client, "cleared").put("before", "gone");
        cache(client, "cleared-later").put("before", "value");
        for (int i = 0; i < 40; i++) {
            cache(client, "evicting").put("key" + i, "value");
        }
    }

    /** The backup holds back decisions, so it contains the locks of the transactions in flight. */
    static void backUpDuringTransactions() throws Exception {
        AtomicBoolean isDone = new AtomicBoolean();
        List<Thread> threads = new ArrayList<>();
        for (int pair = 0; pair < 4; pair++) {
            String[] lines = {"MULTI", "INCR left" + pair, "INCR right" + pair, "EXEC"};
            threads.add(Thread.ofPlatform().start(() -> {
                try {
                    while (!isDone.get()) {
                        redis(lines[0], lines[1], lines[2], lines[3]);
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }));
        }
        murmur("backup", "create", "backup");
        isDone.set(true);
        for (Thread thread : threads) {
            thread.join();
        }
    }

    static void writeAfterBackup(MurmurClient client) throws IOException {
        redis("SET later value PXAT " + YEAR_2100, "DEL deleted-later", "RPUSH list c");
        for (int i = 100; i < 150; i++) {
            addToLargeCollections(i);
        }
        cacheMiss(cache(client, "java"), "later-miss");
        cache(client, "java").put("later-tagged", "value", RequestOptions.defaults().tags("valid"));
        cache(client, "cleared-later").clear();
        cache(client, "cleared-later").put("after", "value");
    }

    static void cacheMiss(Cache<String, String> cache, String key) {
        cache.loading(absent -> Optional.empty(), LoadingOptions.defaults().cacheMissesFor(DECADES)).get(key);
    }

    static Cache<String, String> cache(MurmurClient client, String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }

    static MurmurClient connect() throws InterruptedException {
        while (true) {
            try {
                redis("GET string");
                MurmurClient.Builder builder = MurmurClient.builder().seed("127.0.0.1:7101");
                if (isSecure) {
                    builder.tls(Path.of(HOST_FILES, "ca.pem")).credentials("admin", "admin-password");
                }
                return builder.requestTimeout(Duration.ofSeconds(30)).build();
            } catch (IOException | RuntimeException notReady) {
                Thread.sleep(500);
            }
        }
    }

    static void redis(String first, String... more) throws IOException {
        List<String> lines = new ArrayList<>(List.of(more));
        lines.addFirst(first);
        redis(lines.stream().map(line -> line.split(" ")).toArray(String[][]::new));
    }

    static void redis(String[]... commands) throws IOException {
        try (Socket socket = sockets.createSocket("127.0.0.1", 6379)) {
            StringBuilder request = new StringBuilder(isSecure ? "AUTH admin admin-password\r\n" : "");
            for (String[] command : commands) {
                request.append("*" + command.length + "\r\n");
                for (String word : command) {
                    request.append("$" + word.length() + "\r\n" + word + "\r\n");
                }
            }
            socket.getOutputStream().write((request + "QUIT\r\n").getBytes());
            String replies = new String(socket.getInputStream().readAllBytes());
            if (replies.lines().anyMatch(line -> line.startsWith("-"))) {
                throw new IOException(request + replies);
            }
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
        if (isSecure && words[0].equals("backup") && words[2].equals("backup")) {
            command.add("--key-file=key");
        }
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
        builder.environment().putAll(environment);
        return builder.start();
    }
}
