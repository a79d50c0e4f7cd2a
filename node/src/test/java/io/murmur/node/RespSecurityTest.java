package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients of Redis and one node with security on. */
@Timeout(60)
class RespSecurityTest {

    private static final String NO_AUTH = "(error) NOAUTH Authentication required.";

    @TempDir
    private Path folder = Path.of(".");

    private SecurityFiles files;
    private TestCluster cluster;
    private RespClient client;
    private LogLines log;

    @SuppressWarnings("NullAway.Init")
    RespSecurityTest() {}

    @BeforeEach
    void start() throws Exception {
        log = new LogLines("io.murmur");
        files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.users(
                SecurityFiles.user("alice", "{ \"*\": [read, write] }"),
                SecurityFiles.user("rita", "{ default: [read] }"),
                SecurityFiles.user("walter", "{ default: [read, write] }"),
                SecurityFiles.user("root", "{ \"*\": [admin] }"),
                SecurityFiles.tokenUser());
        Map<String, String> settings = new HashMap<>(files.settings());
        settings.put("resp.cache-by-prefix", "true");
        cluster = new TestCluster(folder, List.of("a"), settings);
        cluster.clientsAre(builder -> builder.tls(files.file("ca.pem")).credentials("alice", "alicealice"));
        cluster.start("a", files.certificate("a"));
        cluster.awaitConnected();
        client = client();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        log.close();
        cluster.close();
    }

    private RespClient client() throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (var in = Files.newInputStream(files.file("ca.pem"))) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLSv1.3");
        tls.init(null, trust.getTrustManagers(), null);
        return new RespClient(tls.getSocketFactory()
                .createSocket("127.0.0.1", cluster.node("a").respPort()));
    }

    @Test
    void whoHasNotSaidWhoItIsMayDoNothingElse() throws Exception {
        assertThat(client.say("PING")).isEqualTo(NO_AUTH);
        assertThat(client.say("GET a")).isEqualTo(NO_AUTH);
        assertThat(client.say("WHAT")).isEqualTo(NO_AUTH);
        assertThat(client.say("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")).isEqualTo(NO_AUTH);
        assertThat(client.say("SUBSCRIBE +switch-master")).isEqualTo(NO_AUTH);
        assertThat(client.say("MURMUR WITH LEVEL one GET a")).isEqualTo(NO_AUTH);
        assertThat(client.say("HELLO 3")).startsWith("(error) NOAUTH HELLO must be called with the client already");
        client.send("GET", "x".repeat(20_000));
        assertThat(client.receive()).isEqualTo("(error) ERR Protocol error: unauthenticated bulk length");
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void rightsOnACacheExtendToItsDatabases() throws Exception {
        client.say("AUTH walter walterwalter");
        client.say("SELECT 1");
        assertThat(client.say("SET k 1")).isEqualTo("OK");

        client.say("AUTH rita ritarita");
        assertThat(client.say("GET k")).isEqualTo("\"1\"");
        assertThat(client.say("MOVE k 0")).startsWith("(error) NOPERM");
        assertThat(client.say("FLUSHDB")).startsWith("(error) NOPERM");
    }

    @Test
    void notificationsReachOnlyUsersWhoMayReadTheKey() throws Exception {
        client.say("AUTH root rootroot");
        files.users(Files.readString(files.file("users.yaml")), SecurityFiles.user("zoe", "{ default.db1: [read] }"));
        assertThat(client.say("ACL LOAD")).isEqualTo("OK");
        for (String cache : List.of("orders", "default")) {
            client.say("SELECT " + cache);
            assertThat(client.say("CONFIG SET notify-keyspace-events E$")).isEqualTo("OK");
        }
        try (RespClient zoe = client();
                RespClient rita = client()) {
            zoe.say("AUTH zoe zoezoe");
            zoe.say("SELECT 1");
            zoe.say("PSUBSCRIBE *");
            rita.say("AUTH rita ritarita");
            rita.say("PSUBSCRIBE *");

            for (String command : List.of("SET orders:1 v", "SET first v", "SELECT 1", "SET second v")) {
                assertThat(client.say(command)).isEqualTo("OK");
            }

            assertThat(rita.receive()).contains("__keyevent@0__:set", "first");
            assertThat(zoe.receive()).contains("__keyevent@1__:set", "second");
        }
    }

    @Test
    void usersComeInByPasswordOrTokenAndNobodyElseDoes() throws Exception {
        assertThat(client.say("AUTH alice wrong"))
                .isEqualTo("(error) WRONGPASS invalid username-password pair or user is disabled.");
        assertThat(client.say("AUTH nobody nobodynobody")).startsWith("(error) WRONGPASS ");
        assertThat(client.say("AUTH wrong")).startsWith("(error) WRONGPASS ");
        assertThat(client.say("PING")).isEqualTo(NO_AUTH);
        assertThat(client.say("HELLO 3 AUTH alice alicealice SETNAME me")).startsWith("{\"server\"");
        assertThat(client.say("SET a 1")).isEqualTo("OK");
        assertThat(client.say("CLIENT INFO")).contains(" name=me ").contains(" user=alice ");
        assertThat(client.say("RESET")).isEqualTo("RESET");
        assertThat(client.say("GET a")).isEqualTo(NO_AUTH);
        assertThat(client.say("AUTH " + SecurityFiles.TOKEN)).isEqualTo("OK");
        assertThat(client.say("GET a")).isEqualTo("\"1\"");
    }

    @Test
    void whatIsSaidBehindANameIsLookedAtWhenThePasswordIsRight() throws Exception {
        assertThat(client.say("AUTH nobody?cache=what wrong")).startsWith("(error) WRONGPASS ");
        assertThat(client.say("HELLO 3 AUTH alice?what=1 wrong")).startsWith("(error) WRONGPASS ");
        assertThat(client.say("AUTH alice?cache=what alicealice")).startsWith("(error) ERR no cache is called 'what'");
        assertThat(client.say("PING")).isEqualTo(NO_AUTH);
        assertThat(client.say("AUTH alice?cache=orders alicealice")).isEqualTo("OK");
        assertThat(client.say("PING")).isEqualTo("PONG");
    }

    @Test
    void aKeysPrefixLeadsNobodyIntoACacheThatIsNotForHim() throws Exception {
        assertThat(client.say("AUTH rita ritarita")).isEqualTo("OK");
        assertThat(client.say("GET a")).isEqualTo("nil");
        assertThat(client.say("GET orders:1")).startsWith("(error) NOPERM ").contains("cache 'orders'");
        assertThat(client.say("KEYS orders:*")).startsWith("(error) NOPERM ");
    }

    @Test
    void whoMayNotWriteTheCacheOfFunctionsLoadsNone() throws Exception {
        client.say("AUTH walter walterwalter");
        assertThat(client.say("SET a 1")).isEqualTo("OK");
        assertThat(client.say("FUNCTION FLUSH")).startsWith("(error) NOPERM ").contains("cache 'murmur.functions'");
        client.say("AUTH alice alicealice");
        assertThat(client.say("FUNCTION FLUSH")).isEqualTo("OK");
    }

    @Test
    void aPipelineBehindAuthWaitsForTheVerdict() throws Exception {
        client.send("AUTH", "alice?level=one", "alicealice");
        client.send("SET", "a", "1");
        client.send("GET", "a");
        client.send("MURMUR", "LEVEL");
        assertThat(client.receive()).isEqualTo("OK");
        assertThat(client.receive()).isEqualTo("OK");
        assertThat(client.receive()).isEqualTo("\"1\"");
        assertThat(client.receive()).isEqualTo("[\"read\", \"ONE\", \"write\", \"ONE\"]");
    }

    @Test
    void eachMayDoWithACacheWhatTheFileSays() throws Exception {
        client.say("AUTH rita ritarita");
        assertThat(client.say("GET a")).isEqualTo("nil");
        assertThat(client.say("SET a 1"))
                .isEqualTo("(error) NOPERM User rita has no permissions to run the 'set' command: it has no right to"
                        + " write cache 'default'");
        assertThat(client.say("MURMUR WITH LEVEL one SET a 1")).startsWith("(error) NOPERM ");
        client.say("MURMUR CACHE orders");
        assertThat(client.say("GET a")).startsWith("(error) NOPERM ").endsWith("read cache 'orders'");
        assertThat(client.say("CLIENT LIST")).startsWith("(error) NOPERM ").endsWith("admin cache '*'");
        assertThat(client.say("CONFIG GET *")).startsWith("(error) NOPERM ");
        assertThat(client.say("MONITOR")).startsWith("(error) NOPERM ").endsWith("admin cache '*'");
        assertThat(client.say("SLOWLOG GET")).startsWith("(error) NOPERM ");

        client.say("AUTH robot?cache=orders " + "wrong");
        client.say("AUTH " + SecurityFiles.TOKEN);
        assertThat(client.say("INCR a")).startsWith("(error) NOPERM ").endsWith("write cache 'orders'");

        client.say("AUTH root rootroot");
        assertThat(client.say("CLIENT LIST")).contains(" user=root ");
    }

    @Test
    void usersAreToldOfInTheWordsOfRedis() throws Exception {
        String notOfAdmins = "+@all -@admin +client|no-evict +client|pause +client|unpause"
                + " +cluster|count-failure-reports +cluster|replicas +cluster|slaves +role";
        client.say("AUTH root rootroot");
        assertThat(client.say("ACL WHOAMI")).isEqualTo("\"root\"");
        assertThat(client.say("ACL USERS")).isEqualTo("[\"alice\", \"rita\", \"robot\", \"root\", \"walter\"]");
        assertThat(client.say("ACL LIST"))
                .contains("\"user root on ~* &* +@all\"")
                .contains("\"user alice on ~* &* " + notOfAdmins + "\"")
                .contains("\"user rita on resetkeys &* " + notOfAdmins
                        + " -client|tracking -clusterscan -cluster|countkeysinslot ")
                .contains(" (cache=default %R~* &* " + notOfAdmins + " -flushall -flushdb -function|delete ")
                .doesNotContain("pbkdf2", "sha256");
        assertThat(client.say("ACL GETUSER root"))
                .isEqualTo("[\"flags\", [\"on\"], \"passwords\", [], \"commands\", \"+@all\", \"keys\", \"~*\","
                        + " \"channels\", \"&*\", \"selectors\", []]");
        assertThat(client.say("ACL GETUSER robot"))
                .contains("\"keys\", \"\", \"channels\"")
                .contains("\"keys\", \"~*\", \"channels\", \"&*\", \"cache\", \"default\"")
                .contains("\"keys\", \"%R~*\", \"channels\", \"&*\", \"cache\", \"orders\"");
        assertThat(client.say("ACL GETUSER nobody")).isEqualTo("nil");
    }

    @Test
    void whatAUserMayDoCanBeTriedOut() throws Exception {
        client.say("AUTH root rootroot");
        assertThat(client.say("ACL DRYRUN rita GET a")).isEqualTo("OK");
        assertThat(client.say("ACL DRYRUN rita SET a 1"))
                .isEqualTo("\"User rita has no permissions to run the 'set' command: it has no right to write cache"
                        + " 'default'\"");
        assertThat(client.say("ACL DRYRUN rita GET orders:1")).endsWith("read cache 'orders'\"");
        assertThat(client.say("ACL DRYRUN rita MURMUR WITH LEVEL one SET a 1")).endsWith("write cache 'default'\"");
        assertThat(client.say("ACL DRYRUN rita CONFIG GET a")).endsWith("admin cache '*'\"");
        assertThat(client.say("ACL DRYRUN walter FUNCTION FLUSH")).endsWith("write cache 'murmur.functions'\"");
        assertThat(client.say("ACL DRYRUN alice FUNCTION FLUSH")).isEqualTo("OK");
        assertThat(client.say("GET a")).isEqualTo("nil");
    }

    @Test
    void onlyAdministratorsHearOfOthers() throws Exception {
        client.say("AUTH alice alicealice");
        assertThat(client.say("ACL WHOAMI")).isEqualTo("\"alice\"");
        assertThat(client.say("ACL CAT transaction")).contains("\"exec\"");
        for (String asked : List.of("USERS", "LIST", "GETUSER rita", "DRYRUN rita PING", "LOG", "LOAD", "SAVE")) {
            assertThat(client.say("ACL " + asked)).startsWith("(error) NOPERM ").endsWith("admin cache '*'");
        }
    }

    @Test
    void whoWasRefusedWhatIsLogged() throws Exception {
        client.say("AUTH walter wrong");
        client.say("AUTH rita ritarita");
        client.say("SET a 1");
        client.say("SET b 1");
        client.say("EVAL return{redis.call('flushall')} 0");
        client.say("MULTI");
        client.say("CONFIG GET a");
        client.say("DISCARD");
        client.say("AUTH walter walterwalter");
        client.say("EVAL return{redis.pcall('client','list')} 0");
        client.say("AUTH root rootroot");
        String log = client.say("ACL LOG");
        assertThat(Pattern.compile("\"count\", (.*?), \"age-seconds\"")
                        .matcher(log)
                        .results()
                        .map(entry -> entry.group(1).replace("\"", "")))
                .containsExactly(
                        "1, reason, command, context, lua, object, client|list, username, walter",
                        "1, reason, command, context, multi, object, config|get, username, rita",
                        "1, reason, command, context, toplevel, object, eval, username, rita",
                        "2, reason, command, context, toplevel, object, set, username, rita",
                        "1, reason, auth, context, toplevel, object, AUTH, username, walter");
        assertThat(log).contains(" user=rita ");
        assertThat(client.say("ACL LOG 1")).contains("client|list").doesNotContain("config|get");
        assertThat(client.say("CONFIG SET acllog-max-len 3")).isEqualTo("OK");
        assertThat(client.say("ACL LOG")).contains("eval").doesNotContain("\"set\"");
        assertThat(client.say("ACL LOG RESET")).isEqualTo("OK");
        assertThat(client.say("ACL LOG")).isEqualTo("[]");
    }

    @Test
    void usersAreChangedInTheirFileWhichCanBeReadAtOnce() throws Exception {
        String before = Files.readString(files.file("users.yaml"));
        client.say("AUTH root rootroot");
        assertThat(client.say("ACL SETUSER rita on >secret"))
                .startsWith("(error) ERR users are in the file " + files.file("users.yaml"));
        files.users("- name: alice\n  rights: {}\n");
        assertThat(client.say("ACL LOAD"))
                .startsWith("(error) ERR users stay as they were: ")
                .endsWith("user 'alice': either a password or a token is needed");
        assertThat(client.say("ACL GETUSER rita")).contains("%R~*");
        files.users(before, SecurityFiles.user("zoe", "{}"));
        assertThat(client.say("ACL LOAD")).isEqualTo("OK");
        assertThat(client.say("ACL USERS")).endsWith("\"walter\", \"zoe\"]");
        // A file without him: he is answered still.
        files.users(SecurityFiles.user("zoe", "{}"));
        assertThat(client.say("ACL LOAD")).isEqualTo("OK");
        assertThat(client.isClosed()).isTrue();
    }

    /** The only test that waits for the periodic check of the security files. */
    @Test
    @Tag("slow")
    void whoIsTakenOutOfTheFileIsClosed() throws Exception {
        client.say("AUTH rita ritarita");
        files.users(SecurityFiles.user("alice", "{ \"*\": [read, write] }"));
        assertThat(client.isClosed()).isTrue();
        log.await("the port for Redis clients: ", "user 'rita' is no user any more");
    }

    @Test
    void whoSpeaksNoTlsIsToldSo() throws Exception {
        try (RespClient plain = new RespClient(
                new Socket(InetAddress.getLoopbackAddress(), cluster.node("a").respPort()))) {
            plain.send("PING");
            assertThat(plain.receive()).isEqualTo("(error) ERR this port speaks TLS and nothing else");
            assertThat(plain.isClosed()).isTrue();
        }
        assertThat(client.say("PING")).isEqualTo(NO_AUTH);
    }
}
