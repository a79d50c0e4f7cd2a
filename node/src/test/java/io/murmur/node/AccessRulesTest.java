package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import io.murmur.client.QueueOptions;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.client.Subscription;
import io.murmur.client.Topic;
import io.murmur.client.UnauthorizedException;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.redis.command.CommandPermissions;
import io.murmur.redis.command.KeyPermissions;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.Command;
import io.murmur.security.User;
import io.murmur.security.Users;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a user with key rules and channel rules, through both protocols of a real node. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings({"NullAway.Init", "try"})
class AccessRulesTest {

    private static final String KEYS = "'~a:*', '%R~r:*', '%W~w:*'";
    private static final String CHANNELS = "'&a.*', '&b', '&__keyevent@0__:*'";
    private static final String NO_KEY = "(error) NOPERM No permissions to access a key";
    private static final String NO_CHANNEL = "(error) NOPERM No permissions to access a channel";

    private SecurityFiles files;
    private TestCluster cluster;
    private RespClient root;
    private RespClient shop;
    private MurmurClient client;
    private Cache<String, String> cache;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        files = new SecurityFiles(folder);
        files.ca().issue("a");
        writeUsers(KEYS, CHANNELS);
        cluster = new TestCluster(folder, List.of("a"), files.settings());
        cluster.configureClients(builder -> builder.tls(files.file("ca.pem")).credentials("root", "rootroot"));
        cluster.start("a", files.certificate("a"));
        cluster.awaitConnected();
        root = connect("root");
        cluster.configureClients(builder -> builder.tls(files.file("ca.pem")).credentials("shop", "shopshop"));
        client = cluster.client();
        cache = client.cache("default", Codec.string(), Codec.string());
    }

    @BeforeEach
    void connectShop() throws Exception {
        grant(KEYS, CHANNELS);
        assertThat(root.run("FLUSHALL")).isEqualTo("OK");
        shop = connect("shop");
    }

    @AfterEach
    void disconnectShop() throws IOException {
        shop.close();
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        root.close();
        cluster.close();
    }

    private RespClient connect(String user) throws Exception {
        RespClient redis = new RespClient(files.clientTls()
                .getSocketFactory()
                .createSocket("127.0.0.1", cluster.node("a").clusterModePort()));
        assertThat(redis.execute("AUTH", user, SecurityFiles.password(user))).isEqualTo("OK");
        return redis;
    }

    private final String rootEntry = SecurityFiles.user("root", "{ '*': [admin] }");
    private final String shopEntry = SecurityFiles.user("shop", "{ '*': [<keys>] }") + "  channels: [<channels>]\n";

    private void writeUsers(String keys, String channels) {
        files.writeUsers(rootEntry, shopEntry.replace("<keys>", keys).replace("<channels>", channels));
    }

    /** Changes the rules of the user. The event loops of open connections apply them in their next task. */
    private void grant(String keys, String channels) throws IOException {
        writeUsers(keys, channels);
        assertThat(root.run("ACL LOAD")).isEqualTo("OK");
    }

    private void awaitReply(RespClient redis, String command, String reply) {
        Await.until(command + " returns " + reply, () -> {
            try {
                return redis.run(command).contains(reply);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    // ---- Redis commands

    private List<Command> commands() {
        return List.copyOf(
                Objects.requireNonNull(cluster.node("a").resp()).commands().allWithSubcommands());
    }

    /** Returns the initials of the permissions on a command's first key, and on its other keys if they differ. */
    private static String specification(Command command) {
        CommandRequest request = new CommandRequest(new byte[][] {{'x'}});
        return IntStream.of(0, 1)
                .mapToObj(index -> KeyPermissions.required(command, request, index).stream()
                        .map(permission -> permission.name().substring(0, 1))
                        .sorted()
                        .collect(Collectors.joining()))
                .distinct()
                .collect(Collectors.joining(","));
    }

    /** The expected lists follow Redis' key specifications, apart from the differences in the security guide. */
    @Test
    void javaScriptsFollowKeyRules() throws IOException {
        String set = "return redis.call('SET', ARGV[1], 1)";

        assertThat(cache.eval(set, List.of("a:1"), List.of("a:1")).asString()).isEqualTo("OK");
        assertThatThrownBy(() -> cache.eval(set, List.of("b:1"), List.of("a:1")))
                .isInstanceOf(UnauthorizedException.class);
        assertThatThrownBy(() -> cache.eval(set, List.of(), List.of("r:1"))).hasMessageContaining("ACL failure");
        assertThatThrownBy(cache::size).isInstanceOf(UnauthorizedException.class);

        grant("'%R~r:*'", CHANNELS);
        Await.until(
                "a reader can store no record",
                () -> catchThrowable(() -> cache.eval("return", List.of(), List.of()))
                        instanceof UnauthorizedException);
        assertThat(cache.evalReadOnly("return redis.call('GET', KEYS[1])", List.of("r:1"), List.of())
                        .isNil())
                .isTrue();
    }

    @Test
    void everyCommandWithKeysHasTheExpectedPermissions() {
        Map<String, List<String>> bySpecification = new TreeMap<>();
        commands().stream()
                .filter(command -> command.keys().hasKeys())
                .forEach(command -> bySpecification
                        .computeIfAbsent(specification(command), none -> new ArrayList<>())
                        .add(command.name()));
        Map<String, String> expected = Map.of(
                "",
                "exists hexists hlen hstrlen llen memory|usage object|encoding object|freq object|idletime"
                        + " object|refcount scard sismember strlen touch type watch xlen zcard",
                "R",
                "bitcount bitfield_ro bitpos bitrangeintarray digest dump eval_ro evalsha_ro expiretime fcall_ro"
                        + " geodist geohash geopos georadius_ro georadiusbymember_ro geosearch get getbit getrange"
                        + " hexpiretime hget hgetall hkeys hmget hpexpiretime hpttl hrandfield hscan httl hvals lcs lindex"
                        + " lpos lrange mget pexpiretime pfcount pttl sdiff sdiffcard sexpiretime sinter sintercard"
                        + " smembers smismember sort_ro spexpiretime spttl srandmember sscan sttl substr sunion sunioncard"
                        + " ttl xinfo|consumers xinfo|groups xinfo|stream xpending xrange xread xrevrange zcount zdiff"
                        + " zinter zintercard zlexcount zmscore zrandmember zrange zrangebylex zrangebyscore zrank"
                        + " zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion",
                "R,W",
                "copy georadius georadiusbymember sort",
                "RW",
                "bitfield blmpop blpop brpop bzmpop bzpopmax bzpopmin decr decrby delex delifeq eval evalsha"
                        + " fcall getdel getex getset hgetdel hgetex hincrby hincrbyfloat incr incrby incrbyfloat increx"
                        + " lmpop lpop move pfdebug rpop setbit spop xautoclaim xclaim xreadgroup zincrby zmpop zpopmax"
                        + " zpopmin",
                "RW,R",
                "pfmerge",
                "RW,W",
                "blmove blmovem brpoplpush bzmove lmove lmovem rename renamenx rpoplpush smove zmove zmovemember",
                "W",
                "append del expire expireat geoadd hdel hexpire hexpireat himport|set hmset hpersist hpexpire"
                        + " hpexpireat hset hsetex hsetnx linsert lpush lpushx lrem lset ltrim mset msetex msetnx persist"
                        + " pexpire pexpireat pfadd psetex restore restore-asking rpush rpushx sadd saddex set setex setnx"
                        + " setrange sexpire sexpireat spersist spexpire spexpireat srem unlink xack xackdel xadd xdel"
                        + " xdelex xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|setid xnack"
                        + " xsetid xtrim zadd zrem zremrangebylex zremrangebyrank zremrangebyscore",
                "W,R",
                "bitop geosearchstore sdiffstore sinterstore sunionstore zdiffstore zinterstore zrangestore"
                        + " zunionstore");

        assertThat(bySpecification).containsOnlyKeys(expected.keySet());
        expected.forEach((specification, names) -> assertThat(bySpecification.get(specification))
                .as(specification)
                .containsExactlyInAnyOrder(names.split(" ")));
    }

    /** A new command must declare its keys, or be added here after checking that it reveals and changes no key. */
    @Test
    void everyPermittedCommandWithoutKeysIsKnown() throws IOException {
        User user = Objects.requireNonNull(Users.read(files.file("users.yaml")).named("shop"));
        Stream<String> permitted = commands().stream()
                .filter(command -> !command.keys().hasKeys() && !command.requiresSubcommand())
                .filter(command -> CommandPermissions.denialMessage(command, user, "default") == null)
                .map(Command::name)
                .filter(name -> !name.endsWith("|help"));

        String known = "acl|cat acl|genpass acl|whoami asking auth client|caching client|capa client|getname"
                + " client|getredir client|id client|info client|no-evict client|no-touch client|pause client|reply"
                + " client|setinfo client|setname client|tracking client|trackinginfo client|unpause clusterscan"
                + " cluster|count-failure-reports cluster|countkeysinslot cluster|getkeysinslot cluster|info"
                + " cluster|keyslot cluster|links cluster|myid cluster|nodes cluster|replicas cluster|shards"
                + " cluster|slaves cluster|slots command command|count command|docs command|getkeys command|info"
                + " command|list dbsize discard echo exec function|dump function|kill function|list function|stats"
                + " hello himport|discard himport|discardall himport|prepare info keys lolwut memory|doctor"
                + " memory|malloc-stats memory|purge memory|stats multi murmur|cache murmur|caches murmur|level"
                + " murmur|order"
                + " murmur|nodes murmur|with ping psubscribe publish pubsub|channels pubsub|numpat pubsub|numsub"
                + " pubsub|shardchannels pubsub|shardnumsub punsubscribe quit randomkey readonly readwrite reset"
                + " role scan script|debug script|exists script|kill script|load script|show select"
                + " sentinel|ckquorum sentinel|config sentinel|failover sentinel|flushconfig"
                + " sentinel|get-master-addr-by-name sentinel|master sentinel|masters sentinel|monitor"
                + " sentinel|get-primary-addr-by-name sentinel|primary sentinel|primaries"
                + " sentinel|myid sentinel|remove sentinel|replicas sentinel|reset sentinel|sentinels sentinel|set"
                + " sentinel|slaves spublish ssubscribe subscribe sunsubscribe time unsubscribe unwatch wait"
                + " waitaof";

        assertThat(permitted).containsExactlyInAnyOrder(known.split(" "));
    }

    /** The size of a stored result reveals the members of its sources. */
    @Test
    void writePermissionAloneCannotReadSourceKeys() throws Exception {
        grant("write", CHANNELS);
        try (RespClient writer = connect("shop")) {
            assertThat(writer.run("SADD guess a")).doesNotContain("error");
            for (String denied : List.of(
                    "SINTERSTORE to guess x",
                    "SUNIONSTORE to x",
                    "SDIFFSTORE to guess x",
                    "ZINTERSTORE to 2 guess x",
                    "ZUNIONSTORE to 1 x",
                    "ZDIFFSTORE to 2 guess x",
                    "ZRANGESTORE to x 0 -1")) {
                assertThat(writer.run(denied)).as(denied).contains("NOPERM", "not permitted to read");
            }
        }
    }

    @Test
    void checksEveryKeyOfACommand() throws IOException {
        root.run("MSET r:1 1 w:1 2 x 3");
        for (String denied : List.of(
                "GET x",
                "GET w:1",
                "SET r:1 1",
                "SET w:1 1 GET",
                "INCR w:1",
                "EXISTS x",
                "MGET a:1 x",
                "MSET a:1 1 x 1",
                "MSETEX 2 a:1 1 x 1",
                "COPY w:1 a:1",
                "COPY a:1 r:1 DB 1",
                "RENAME r:1 a:1",
                "ZUNIONSTORE a:1 2 r:2 w:2",
                "BITOP NOT a:1 w:1",
                "BITFIELD r:1 GET u8 0 SET u8 0 1",
                "SORT a:1 STORE a:2 STORE x",
                "GEORADIUS a:1 0 0 1 m STOREDIST r:1",
                "XREAD STREAMS a:1 x 0 0",
                "XREADGROUP GROUP streams c STREAMS r:2 >",
                "BLPOP a:1 x 0",
                "WATCH x",
                "MURMUR WITH LEVEL one GET x")) {
            assertThat(shop.run(denied)).as(denied).isEqualTo(NO_KEY);
        }
        for (String allowed : List.of(
                "COPY r:1 w:2",
                "STRLEN w:1",
                "BITFIELD r:1 GET u8 0",
                "SORT r:2",
                "SUNIONSTORE w:3 r:2",
                "MOVE a:1 1")) {
            assertThat(shop.run(allowed)).as(allowed).doesNotContain("error");
        }
        assertThat(shop.run("SORT a:1 BY x*"))
                .endsWith("BY option of SORT denied due to insufficient ACL permissions.");
        assertThat(shop.run("SORT_RO a:1 GET x*")).contains("GET option of SORT denied");
        for (String wholeCache : List.of("FLUSHDB", "FLUSHALL", "SCRIPT FLUSH", "FUNCTION FLUSH", "MONITOR")) {
            assertThat(shop.run(wholeCache)).startsWith("(error) NOPERM User shop has no permissions to run");
        }
        assertThat(root.run("MGET r:1 w:1 w:2 x a:1")).isEqualTo("[\"1\", \"2\", \"1\", \"3\", nil]");
    }

    @Test
    void checksTheCommandsOfScriptsAndFunctions() throws IOException {
        String failure = "ERR ACL failure in script: No permissions to access a ";
        root.execute(
                "FUNCTION",
                "LOAD",
                "#!lua name=l\nredis.register_function('get', function(k, a) return redis.call('get', a[1]) end)");

        assertThat(shop.run("EVAL return(redis.call('incr','a:1')) 0")).isEqualTo("1");
        assertThat(shop.run("FCALL get 0 a:1")).isEqualTo("\"1\"");
        assertThat(shop.run("FCALL get 0 x")).contains(failure + "key");
        assertThat(shop.run("EVAL return(redis.call('set','x',1)) 1 a:1")).contains(failure + "key");
        assertThat(shop.run("EVAL return(redis.call('publish','x',1)) 0")).contains(failure + "channel");
        assertThat(shop.run("EVAL return(1) 1 r:1")).isEqualTo(NO_KEY);
        assertThat(shop.run("EVAL return{redis.acl_check_cmd('get','r:1'),redis.acl_check_cmd('del','r:1')} 0"))
                .isEqualTo("[1, nil]");
        assertThat(root.run("ACL LOG 2"))
                .contains("\"key\", \"context\", \"toplevel\", \"object\", \"r:1\"")
                .contains("\"channel\", \"context\", \"lua\", \"object\", \"x\"");
    }

    @Test
    void describesRulesInRedisSyntax() throws IOException {
        assertThat(root.run("ACL GETUSER shop"))
                .contains("\"keys\", \"~a:* %R~r:* %W~w:*\", \"channels\", \"&a.* &b &__keyevent@0__:*\"");
        assertThat(root.run("ACL DRYRUN shop MGET a:1 x"))
                .isEqualTo("\"User shop has no permissions to access the 'x' key\"");
        assertThat(root.run("ACL DRYRUN shop PUBLISH x 1")).endsWith("access the 'x' channel\"");
        grant("read, '%W~a:*'", "");
        assertThat(root.run("ACL LIST")).contains("user shop on %R~* ~a:* resetchannels +@all -@admin");
    }

    /** Several pages of hidden keys share a slot with readable ones. */
    @Test
    void listingsOmitHiddenKeys() throws IOException {
        List<String> readable = List.of("a:1", "a:{t}", "r:1", "r:{t}");
        root.execute(Stream.concat(
                        Stream.of("MSET"),
                        Stream.concat(
                                        readable.stream(),
                                        IntStream.range(0, 2200).mapToObj(n -> "h{t}" + n))
                                .flatMap(key -> Stream.of(key, "v")))
                .toArray(String[]::new));
        root.run("MSET w:1 v x v");

        assertThat(cache.keys()).containsExactlyInAnyOrderElementsOf(readable);
        assertThat(strings(shop.call("KEYS", "*"))).containsExactlyInAnyOrderElementsOf(readable);
        List<String> scanned = new ArrayList<>();
        String cursor = "0";
        do {
            List<?> page = (List<?>) Objects.requireNonNull(shop.call("SCAN", cursor, "COUNT", "1000"));
            cursor = String.valueOf(page.get(0));
            scanned.addAll(strings(page.get(1)));
        } while (!cursor.equals("0"));
        assertThat(scanned).containsExactlyInAnyOrderElementsOf(readable);
        assertThat(shop.run("DBSIZE")).isEqualTo("4");
        assertThat(shop.run("EVAL return{redis.call('dbsize'),#redis.call('keys','*')} 0"))
                .isEqualTo("[4, 4]");
        assertThat(shop.call("RANDOMKEY")).isIn(readable);
        int slot = Key.of("default", "{t}").slot();
        assertThat(shop.run("CLUSTER GETKEYSINSLOT " + slot + " 5")).isEqualTo("[\"a:{t}\", \"r:{t}\"]");
        assertThat(shop.run("CLUSTER COUNTKEYSINSLOT " + slot)).isEqualTo("2");
        assertThat(shop.run("KEYS *1")).contains("a:1", "r:1").doesNotContain("{t}", "w:1");
        List<?> ofRoot = (List<?>) Objects.requireNonNull(root.call("CLUSTERSCAN", "0", "SLOT", "" + slot));
        assertThat(shop.run("CLUSTERSCAN " + ofRoot.getFirst() + " SLOT " + slot))
                .as("another user's cursor at a hidden key restarts the slot")
                .contains("a:{t}");
        assertThat(shop.run("INFO keyspace")).doesNotContain("keys=");

        grant("'~a:*'", CHANNELS);
        awaitReply(shop, "DBSIZE", "2");
        assertThat(cache.deleteByPrefix("h")).isZero();
        assertThat(cache.deleteByPrefix("a")).isEqualTo(2);
    }

    private static List<String> strings(@Nullable Object reply) {
        return ((List<?>) Objects.requireNonNull(reply))
                .stream().map(String::valueOf).toList();
    }

    @Test
    void checksChannels() throws Exception {
        for (String denied : List.of(
                "PUBLISH x 1",
                "SPUBLISH x 1",
                "SUBSCRIBE b x",
                "SSUBSCRIBE x",
                "PSUBSCRIBE a.b*",
                "PUBLISH __keyevent@0__:del x")) {
            assertThat(shop.run(denied)).as(denied).isEqualTo(NO_CHANNEL);
        }
        try (RespClient other = connect("root")) {
            other.run("SUBSCRIBE secret b");
            assertThat(shop.run("PUBSUB CHANNELS")).isEqualTo("[\"b\"]");
            assertThat(shop.run("PUBSUB NUMSUB secret b")).isEqualTo("[\"secret\", 0, \"b\", 1]");
        }
    }

    @Test
    void notificationsAndInvalidationsOmitHiddenKeys() throws Exception {
        root.run("CONFIG SET notify-keyspace-events E$");
        RecordingListener<String> events = new RecordingListener<>();
        try (RespClient tracking = connect("shop");
                Subscription ignored = client.keyspaceNotifications("default", "__keyevent@0__:*", Codec.string())
                        .subscribe(events)) {
            shop.run("PSUBSCRIBE __keyevent@0__:*");
            tracking.run("HELLO 3");
            assertThat(tracking.run("CLIENT TRACKING ON REDIRECT " + root.run("CLIENT ID")))
                    .contains("NOPERM");
            assertThat(tracking.run("CLIENT TRACKING ON BCAST")).isEqualTo("OK");

            for (String key : List.of("x", "w:1", "r:1")) {
                root.run("SET " + key + " 1");
            }

            assertThat(shop.receive()).endsWith("\"r:1\"]");
            assertThat(events.nextAfterGaps()).isEqualTo("__keyevent@0__:set r:1");
            String invalidation = tracking.receive();
            // The node may report the earlier FLUSHALL first.
            while (invalidation.contains("nil")) {
                invalidation = tracking.receive();
            }
            assertThat(invalidation).endsWith("[\"r:1\"]]");
        }
    }

    // ---- revocation

    @Test
    void revocationReachesQueuedAndBlockedCommandsAndSubscribers() throws Exception {
        try (RespClient blocked = connect("shop");
                RespClient revoked = connect("shop");
                RespClient kept = connect("shop")) {
            blocked.send("BLPOP", "a:list", "0");
            awaitReply(root, "INFO clients", "blocked_clients:1");
            revoked.run("PSUBSCRIBE a.*");
            kept.run("SUBSCRIBE b");
            shop.run("MULTI");
            shop.run("SET a:1 1");
            shop.run("SET w:1 1");

            grant("'%W~w:*'", "'&b'");

            assertThat(blocked.receive()).isEqualTo(NO_KEY);
            assertThat(revoked.isClosed()).isTrue();
            assertThat(shop.run("EXEC"))
                    .contains("NOPERM ACLs rules changed", "no permission to touch the specified keys")
                    .endsWith("OK]");
            assertThat(root.run("MGET a:1 w:1")).isEqualTo("[nil, \"1\"]");
            root.run("PUBLISH b still");
            assertThat(kept.receive()).contains("still");
        }
    }

    @Test
    void revocationEndsMonitorAndRemovalEndsBlockedCommand() throws Exception {
        grant("admin", CHANNELS);
        try (RespClient monitor = connect("shop")) {
            assertThat(monitor.run("MONITOR")).isEqualTo("OK");
            grant(KEYS, CHANNELS);
            assertThat(monitor.isClosed()).isTrue();
        }
        files.writeUsers(
                rootEntry,
                SecurityFiles.user("temp", "{ '*': [read, write] }"),
                shopEntry.replace("<keys>", KEYS).replace("<channels>", CHANNELS));
        root.run("ACL LOAD");
        try (RespClient removed = connect("temp")) {
            removed.send("BLPOP", "list", "0");
            awaitReply(root, "INFO clients", "blocked_clients:1");
            grant(KEYS, CHANNELS);
            assertThat(removed.receive()).isEqualTo("nil");
            assertThat(removed.isClosed()).isTrue();
        }
    }

    // ---- the Java client

    @Test
    void deniedTopicsDoNotAffectOthers() throws Exception {
        Topic<String> kept = client.topic("b", Codec.string());
        Topic<String> forbidden = client.topic("x", Codec.string());
        RecordingListener<String> keptEvents = new RecordingListener<>();
        RecordingListener<String> revokedEvents = new RecordingListener<>();
        assertThatThrownBy(() -> forbidden.subscribe(keptEvents)).isInstanceOf(UnauthorizedException.class);
        try (Subscription ignored = kept.subscribe(keptEvents);
                Subscription revoked = client.topics("a.*", Codec.string()).subscribe(revokedEvents)) {
            assertThatThrownBy(() -> client.topics("a.b*", Codec.string()).subscribe(keptEvents))
                    .hasMessageContaining("exactly this pattern");
            List<CompletableFuture<Void>> denied = new ArrayList<>();
            for (int index = 0; index < 20; index++) {
                var _ = kept.publishAsync("" + index);
                denied.add(forbidden.publishAsync("no"));
            }
            for (int index = 0; index < 20; index++) {
                assertThat(keptEvents.next()).isEqualTo("b " + index);
                assertThatThrownBy(denied.get(index)::join).hasCauseInstanceOf(UnauthorizedException.class);
            }

            grant(KEYS, "'&b'");

            assertThat(revokedEvents.next()).contains("UnauthorizedException");
            assertThat(revoked.isClosed()).isTrue();
            assertThat(keptEvents.next()).isEqualTo(RecordingListener.GAP);
            kept.publish("again");
            assertThat(keptEvents.nextAfterGaps()).isEqualTo("b again");
        }
    }

    @Test
    void changeFeedsOmitHiddenKeys() throws IOException {
        root.run("MSET x 1 r:1 1");
        Map<String, String> seen = new HashMap<>();
        try (ChangeFeed<String, String> feed = cache.changes("a:audit")) {
            pollUntil(feed, seen, "r:1");
            root.run("SET w:1 2");
            root.run("SET a:1 2");
            pollUntil(feed, seen, "a:1");
        }

        assertThat(seen).isEqualTo(Map.of("r:1", "1", "a:1", "2"));
        cache.changes("a:audit").deleteGroup();
        assertThatThrownBy(() -> cache.changes("audit").poll(Duration.ZERO))
                .isInstanceOf(UnauthorizedException.class)
                .hasMessageContaining("name each consumer group like a key");
    }

    private static void pollUntil(ChangeFeed<String, String> feed, Map<String, String> seen, String key) {
        Await.until("the feed reports " + key, () -> {
            for (ChangeEvent<String, String> change : feed.poll(Duration.ofMillis(100))) {
                if (change instanceof ChangeEvent.Put<String, String> put) {
                    seen.put(put.key(), put.value());
                }
            }
            return seen.containsKey(key);
        });
    }

    @Test
    void featuresOfTheJavaClientWorkWithinAPrefix() throws Exception {
        client.transaction(tx -> tx.put(cache, "a:1", tx.get(cache, "r:1").orElse("none")));
        assertThat(cache.loading(key -> Optional.of("loaded")).get("a:2")).contains("loaded");
        cache.put("a:3", "tagged", RequestOptions.defaults().tags("a:tag"));
        cache.invalidateTag("a:tag");
        assertThat(cache.get("a:3")).isEmpty();
        assertThat(client.lock("a:lock").tryLock()).isTrue();
        QueueView<String> queue = cache.queueView(
                "a:queue",
                Codec.string(),
                QueueOptions.defaults().maxDeliveries(1, cache.queueView("w:dead", Codec.string())));
        queue.send("job");
        queue.deadLetter(queue.receive(Duration.ofMinutes(1)).orElseThrow());
        assertThat(root.run("XLEN w:dead")).isEqualTo("1");

        NearCache<String, String> near = cache.near(1 << 20, Duration.ofHours(1));
        assertThat(near.get("a:1")).contains("none");
        // Changes are pushed only once the near cache has subscribed in the background.
        Await.until("the near cache is invalidated", () -> {
            cache.put("a:1", "changed");
            return near.get("a:1").equals(Optional.of("changed"));
        });

        assertThatThrownBy(() -> cache.get("x")).hasMessageContaining("may not read key 'x' of cache 'default'");
        assertThatThrownBy(() -> client.lock("x").lock()).isInstanceOf(UnauthorizedException.class);
        assertThatThrownBy(cache::clear).isInstanceOf(UnauthorizedException.class);
    }
}
