package io.murmur.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.node.memory.MemoryPlan;
import io.murmur.peer.ExternalAddress;
import io.murmur.redis.RespSettings.ExtraPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ConfigurationReaderTest {

    @TempDir
    private Path folder = Path.of(".");

    private static NodeConfiguration flags(String... keysAndValues) {
        return ConfigurationReader.read(null, Map.of(), map(keysAndValues));
    }

    private static Map<String, String> map(String... keysAndValues) {
        Map<String, String> map = new java.util.LinkedHashMap<>();
        for (int i = 0; i < keysAndValues.length; i += 2) {
            map.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        return map;
    }

    private NodeConfiguration yaml(String text) throws IOException {
        return ConfigurationReader.read(file(text), Map.of(), Map.of());
    }

    private Path file(String text) throws IOException {
        return Files.writeString(folder.resolve("murmur.yaml"), text);
    }

    @Test
    void defaultsToSingleNodeClusterOnLoopback() {
        NodeConfiguration configuration = flags();

        assertThat(configuration.name()).isEqualTo("node");
        assertThat(configuration.address()).isEqualTo("127.0.0.1:7101");
        assertThat(configuration.httpHost()).isEqualTo("127.0.0.1");
        assertThat(configuration.isSeed()).isTrue();
        assertThat(configuration.initialNodes()).isEqualTo(1);
        assertThat(configuration.join()).isTrue();
        assertThat(configuration.shards())
                .isEqualTo(MemoryPlan.defaultShards(
                        Runtime.getRuntime().maxMemory(), Runtime.getRuntime().availableProcessors()));
        assertThat(configuration.caches()).containsOnlyKeys("default");
        assertThat(configuration.readTimeout()).isEqualTo(Duration.ofSeconds(20));
        assertThat(configuration.memory())
                .isEqualTo(MemoryPlan.of(Runtime.getRuntime().maxMemory(), configuration.shards()));
    }

    @Test
    void memoryLimitsTheHeapAndTheRowCache() {
        assertThat(ConfigurationReader.read(null, Map.of(), Map.of("memory", "512MiB"))
                        .memory())
                .isEqualTo(MemoryPlan.of(MemoryPlan.heapBytesFor(512 << 20), 1));
        assertThat(ConfigurationReader.read(
                                null, Map.of(), Map.of("memory", "512MiB", "storage.row-cache-bytes", "64MiB"))
                        .memory())
                .isEqualTo(MemoryPlan.of(MemoryPlan.heapBytesFor(512 << 20), 1));
    }

    @Test
    void precedenceIsFlagsThenEnvironmentThenFile() throws IOException {
        Path file = file("""
                replicas: 5
                partitions: 512
                timeouts:
                  read: 700ms
                """);
        Map<String, String> environment =
                Map.of("MURMUR_PARTITIONS", "256", "MURMUR_TIMEOUTS_READ", "800ms", "PATH", "/bin");

        NodeConfiguration configuration = ConfigurationReader.read(file, environment, Map.of("timeouts.read", "900ms"));

        assertThat(configuration.readTimeout()).isEqualTo(Duration.ofMillis(900));
        assertThat(configuration.partitions()).isEqualTo(256);
        assertThat(configuration.replicas()).isEqualTo(5);
        assertThat(configuration.writeTimeout()).isEqualTo(Duration.ofSeconds(20));
    }

    @Test
    void parsesNestedKeysDottedKeysAndLists() throws IOException {
        NodeConfiguration configuration = yaml("""
                name: b
                port: 7102
                storage.row-cache-bytes: 16MiB
                storage:
                  memtable-bytes: 8MiB
                zone: zone-b
                region: region-2
                weight: 3
                seeds:
                  - 127.0.0.1:7101
                  - 127.0.0.1:7102
                caches:
                  - name: sessions
                    replicas: 2
                    read: ONE
                    write: quorum
                    durability: interval
                    ttl: 30m
                  - plain
                """);

        assertThat(configuration.memory().rowCacheBytes()).isEqualTo(16L << 20);
        assertThat(configuration.memory().memtableBytes()).isEqualTo(8L << 20);
        assertThat(configuration.seeds()).containsExactly("127.0.0.1:7101", "127.0.0.1:7102");
        assertThat(configuration.zone()).isEqualTo("zone-b");
        assertThat(configuration.region()).isEqualTo("region-2");
        assertThat(configuration.weight()).isEqualTo(3);
        assertThat(configuration.caches()).containsOnlyKeys("default", "sessions", "plain");
        var sessions = Objects.requireNonNull(configuration.caches().get("sessions"));
        assertThat(sessions.replicas()).isEqualTo(2);
        assertThat(sessions.readLevel()).isEqualTo(Consistency.ONE);
        assertThat(sessions.writeLevel()).isEqualTo(Consistency.QUORUM);
        assertThat(sessions.durability()).isEqualTo(Durability.INTERVAL);
        assertThat(sessions.timeToLive()).isEqualTo(Duration.ofMinutes(30));
    }

    @Test
    void emptyFileUsesDefaults() throws IOException {
        assertThat(yaml("# all by default\n").name()).isEqualTo("node");
    }

    @Test
    void theDefaultCacheCanBeChangedButNotRemoved() {
        var caches = flags("caches", "default:read=ALL,other").caches();

        assertThat(Objects.requireNonNull(caches.get("default")).readLevel()).isEqualTo(Consistency.ALL);
        assertThat(flags("caches", "other").caches()).containsOnlyKeys("default", "other");
    }

    @Test
    void parsesCacheSizeLimits() {
        var caches = flags("caches", "small:max-bytes=2MiB,few:max-entries=9:eviction=none")
                .caches();

        assertThat(Objects.requireNonNull(caches.get("small")).sizeLimit())
                .isEqualTo(new CacheSizeLimit(2 << 20, Long.MAX_VALUE, CacheSizeLimit.Eviction.LFU));
        assertThat(Objects.requireNonNull(caches.get("few")).sizeLimit())
                .isEqualTo(new CacheSizeLimit(Long.MAX_VALUE, 9, CacheSizeLimit.Eviction.NONE));
        assertThat(Objects.requireNonNull(caches.get("default")).sizeLimit()).isEqualTo(CacheSizeLimit.NONE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cluster                   | a b       | 1 to 64 characters from a-z
            name                      | näme      | 1 to 64 characters from a-z
            data                      | ' '       | must not be empty
            host                      | ' '       | must be a name or an IP address
            port                      | 0         | from 1 to 65535
            port                      | 65536     | from 1 to 65535
            port                      | http      | whole number from 1 to 65535
            http.port                 | -1        | from 0 to 65535
            region                    | a/b       | 1 to 64 characters from a-z
            zone                      | ''        | 1 to 64 characters from a-z
            weight                    | 0         | from 1 to 1000
            seeds                     | a         | an address must be host:port
            seeds                     | a:x       | whole number from 1 to 65535
            seeds                     | a:70000   | from 1 to 65535
            initial-nodes             | 1001      | from 0 to 1000
            join                      | perhaps   | must be true or false
            partitions                | 1000      | power of two
            partitions                | 32768     | from 1 to 16384
            replicas                  | 0         | from 1 to 16
            shards                    | 257       | from 0 to 256
            caches                    | a:read=ANY    | cannot be ANY
            caches                    | a:read=SOME   | unknown level
            caches                    | a:replicas=4  | from 1 to 3
            caches                    | a:durability=never | fsync or interval
            caches                    | a:colour=red  | expected one of replicas, read, write, durability, ttl
            caches                    | a:ttl=soon    | a duration is a number with
            caches                    | a:ttl=0s      | from 1 ms to 36,525 d, or none
            caches                    | a:ttl=36526d  | ttl of cache 'a' is '36526d': it must be from 1 ms to 36,525 d, or none
            caches                    | a:ttl=99999999999999999999d | from 1 ms to 36,525 d, or none
            caches                    | a:max-bytes=999999999999999GiB | from 1 B to 1 PiB, or none
            caches                    | murmur.functions | is reserved
            caches                    | a:max-entries=9:eviction=fifo | lfu, lru, random, volatile-lfu, volatile-lru, volatile-random, ttl, written or none
            caches                    | a:max-entries=0 | from 1 to
            caches                    | a:max-bytes=0B | omit it for no limit
            caches                    | a!            | 1 to 64 characters from a-z
            limits.max-key-bytes      | 65KiB     | from 1 B to 64 KiB
            limits.max-value-bytes    | 513MiB    | from 0 B to 512 MiB
            limits.max-value-bytes    | many      | a size is a number with
            timeouts.read             | 500       | a duration is a number with
            timeouts.write            | 0s        | from 1 ms to 365 d
            timeouts.drain            | -1s       | a duration is a number with
            max-clock-drift           | 0.5s      | a duration is a number with
            max-pending               | 0         | from 1 to 10000000
            hedge-share               | 1.5       | from 0 to 1
            hedge-share               | NaN       | from 0 to 1
            slow-request-threshold    | 366d      | from 0 ms to 365 d
            memory                    | 511MiB    | from 512 MiB to 1 PiB
            storage.memtable-bytes| 1KiB      | from 64 KiB to 16 GiB
            storage.row-cache-bytes         | 2000000GiB | from 0 B to 1 PiB
            storage.row-cache-bytes         | 999999999999999GiB | from 0 B to 1 PiB
            storage.log-segment-bytes | 2GiB      | from 64 KiB to 1 GiB
            storage.sync-interval     | 999999999999d | from 1 ms to 365 d
            storage.free-disk-floor   | 0.95      | from 0 to 0.9
            """)
    void invalidValueErrorNamesKeySourceAndFix(String key, String value, String remedy) {
        assertThatThrownBy(() -> flags(key, value))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining(key)
                .hasMessageContaining("'" + value + "'")
                .hasMessageContaining("the command line")
                .hasMessageContaining(remedy)
                .hasMessageNotContaining("\n");
    }

    @Test
    void errorNamesSourceFileOrVariable() throws IOException {
        Path file = file("port: none");

        assertThatThrownBy(() -> ConfigurationReader.read(file, Map.of(), Map.of()))
                .hasMessageContaining(file.toString());
        assertThatThrownBy(() -> ConfigurationReader.read(null, Map.of("MURMUR_PORT", "none"), Map.of()))
                .hasMessageContaining("MURMUR_PORT");
    }

    @Test
    void rejectsUnknownKeyWithSuggestion() throws IOException {
        assertThatThrownBy(() -> flags("partition", "8")).hasMessageContaining("did you mean 'partitions'");
        assertThatThrownBy(() -> flags("storage.hot-bytes", "7MiB")).hasMessageContaining("is not a known setting");
        assertThatThrownBy(() -> flags("timeouts.reed", "8s")).hasMessageContaining("did you mean 'timeouts.read'");
        assertThatThrownBy(() -> ConfigurationReader.read(null, Map.of("MURMUR_REPLICA", "2"), Map.of()))
                .hasMessageContaining("MURMUR_REPLICA,")
                .hasMessageContaining("did you mean MURMUR_REPLICAS");
        assertThatThrownBy(() -> yaml("timeouts:\n  reads: 1s\n"))
                .hasMessageContaining("'timeouts.reads'")
                .hasMessageContaining("did you mean 'timeouts.read'");
    }

    @Test
    void ignoresVariablesOfKubernetesServices() throws IOException {
        Map<String, String> environment = new HashMap<>();
        for (String service : List.of("MURMUR", "MURMUR_HTTP", "MURMUR_RESP", "MURMUR_ZONE_A_0", "MURMURS")) {
            environment.put(service + "_SERVICE_HOST", "10.96.0.7");
            environment.put(service + "_SERVICE_PORT", "6379");
            environment.put(service + "_SERVICE_PORT_REDIS_TLS", "6379");
            environment.put(service + "_PORT", "tcp://[fd00::7]:6379");
            environment.put(service + "_PORT_6379_TCP", "tcp://10.96.0.7:6379");
            environment.put(service + "_PORT_6379_TCP_PROTO", "tcp");
            environment.put(service + "_PORT_6379_TCP_PORT", "6379");
            environment.put(service + "_PORT_53_UDP_ADDR", "10.96.0.7");
        }
        environment.put("MURMUR_RESP_PORT", "6400");

        NodeConfiguration configuration = ConfigurationReader.read(file("port: 7111"), environment, Map.of());

        assertThat(configuration.port()).isEqualTo(7111);
        assertThat(configuration.httpPort()).isEqualTo(8101);
        assertThat(Objects.requireNonNull(configuration.resp()).port()).isEqualTo(6400);
        environment.put("MURMUR_HTP_PORT", "8102");
        assertThatThrownBy(() -> ConfigurationReader.read(null, environment, Map.of()))
                .hasMessageContaining("did you mean MURMUR_HTTP_PORT");
    }

    @Test
    void noSettingLooksLikeVariableOfKubernetesService() {
        for (Setting setting : Setting.values()) {
            assertThat(ServiceLinks.removeFrom(Map.of(setting.environmentVariable(), "1")))
                    .hasSize(1);
        }
    }

    @Test
    void classifiesClientsByNetwork() {
        NodeConfiguration configuration =
                flags("security", "off", "external.host", "a.example", "internal-networks", "10.244.0.0/15, fd00::/8");
        Predicate<String> isExternal = host -> configuration.isExternalClient(new InetSocketAddress(host, 1));

        assertThat(configuration.external()).isEqualTo(new ExternalAddress("a.example", 7101, 0, 0));
        assertThat(isExternal)
                .rejects("10.244.0.0", "10.245.255.255", "fdff::1")
                .accepts("10.243.255.255", "10.246.0.0", "fc00::1", "::af4:1");
    }

    @Test
    void derivesExtraPortsFromRedisPorts() {
        assertThat(ports(ExtraPort::port)).containsExactly(16_379, 26_379);
        assertThat(ports(ExtraPort::port, "resp.port", "0")).containsExactly(0, 0);
        assertThat(ports(ExtraPort::port, "resp.port", "12768")).containsExactly(22_768, 0);
        assertThat(ports(ExtraPort::port, "resp.cluster-mode-port", "off", "resp.sentinel-port", "7000"))
                .containsExactly(7000);

        assertThat(externalPorts("external.resp-cluster-mode-port", "2")).containsExactly(2, 0);
        assertThat(externalPorts("external.resp-sentinel-port", "3")).containsExactly(0, 3);
    }

    private List<Integer> externalPorts(String setting, String value) {
        return ports(ExtraPort::externalPort, "external.host", "localhost", "external.resp-port", "1", setting, value);
    }

    private List<Integer> ports(Function<ExtraPort, Integer> number, String... settings) {
        return Objects.requireNonNull(flags(settings).resp()).extraPorts().stream()
                .map(number)
                .toList();
    }

    @Test
    void rejectsInvalidExternalSettings() {
        assertThatThrownBy(() -> flags("external.port", "30000")).hasMessageContaining("external.host is ''");
        for (String host : List.of("a.example:6379", "0.0.0.0", "a b", "a".repeat(256))) {
            assertThatThrownBy(() -> flags("external.host", host)).hasMessageStartingWith("external.host is");
        }
        for (String network : List.of("10.0.0.0", "10.0.0.0/33", "pods/8")) {
            assertThatThrownBy(() -> flags("internal-networks", network)).hasMessageContaining("prefix length");
        }
    }

    @Test
    void reportsUnreadableFileInOneLine() throws IOException {
        assertThatThrownBy(() -> ConfigurationReader.read(folder.resolve("none.yaml"), Map.of(), Map.of()))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("none.yaml")
                .hasMessageContaining("no such file");
        assertThatThrownBy(() -> ConfigurationReader.read(folder, Map.of(), Map.of()))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("cannot be read");
        assertThatThrownBy(() -> yaml("a: [unclosed"))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("murmur.yaml:1: not valid YAML")
                .hasMessageNotContaining("\n");
        assertThatThrownBy(() -> yaml("just words"))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("'key: value' lines");
    }

    @Test
    void rejectsDuplicateKeyInFile() {
        assertThatThrownBy(() -> yaml("port: 7101\nport: 7102\n"))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("port");
    }

    @Test
    void detectsSeedByAdvertisedAddress() {
        String three = "a.example:7101,127.0.0.1:7102,c.example:7101";

        assertThat(flags("security", "off", "seeds", three, "advertised-host", "c.example")
                        .isSeed())
                .isTrue();
        assertThat(flags("seeds", three, "port", "7102").isSeed()).isTrue();
        assertThat(flags("seeds", three).isSeed()).isFalse();
        assertThat(flags("security", "off", "seeds", three, "advertised-host", "c.example")
                        .otherSeeds())
                .containsExactly("a.example:7101", "127.0.0.1:7102");
    }

    @Test
    void initialNodesDefaultsToSeedCount() {
        assertThat(flags("seeds", "a:1,b:1,c:1").initialNodes()).isEqualTo(3);
        assertThat(flags("seeds", "a:1,b:1,c:1", "initial-nodes", "6").initialNodes())
                .isEqualTo(6);
    }

    @Test
    void rejectsDuplicateCacheName() {
        assertThatThrownBy(() -> flags("caches", "a:read=ONE,a:read=ALL"))
                .hasMessageContaining("caches")
                .hasMessageContaining("twice");
    }

    @Test
    void allowsWarningThresholdAboveMaxValueSize() {
        NodeConfiguration configuration = flags("limits.max-value-bytes", "1KiB");

        assertThat(configuration.limits().maxValueBytes()).isEqualTo(1024);
    }

    @Test
    void recordsSourceOfEachValue() throws IOException {
        Path file = file("port: 7111\nzone: attic\n");

        NodeConfiguration configuration = ConfigurationReader.read(
                file, Map.of("MURMUR_ZONE", "cellar", "MURMUR_HTTP_TOKEN", "very-secret"), map("name", "a"));

        assertThat(configuration.rawValues())
                .contains(
                        new SettingValue(Setting.PORT, "7111", file + ":1"),
                        new SettingValue(Setting.ZONE, "cellar", "MURMUR_ZONE"),
                        new SettingValue(Setting.NAME, "a", "the command line"),
                        new SettingValue(Setting.REGION, "region-1", "the default"))
                .hasSize(Setting.values().length);
        assertThat(Objects.requireNonNull(configuration.httpToken()).value()).isEqualTo("very-secret");
    }

    @Test
    void masksTokenInToStringAndErrors() {
        assertThat(flags("http.token", "very-secret").httpToken()).hasToString("********");
        assertThatThrownBy(() -> flags("http.token", "short"))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("http.token is '********' (from the command line): a token must be 8 to 512")
                .hasMessageNotContaining("short");
        assertThatThrownBy(() -> flags("http.token", "very-secret", "http.token-file", "/run/secrets/token"))
                .isInstanceOf(ConfigurationException.class)
                .hasMessageContaining("remove one of them")
                .hasMessageNotContaining("very-secret");
    }

    @ParameterizedTest
    @EnumSource
    void everySettingIsDocumentedAndReadableFromTheEnvironment(Setting setting) {
        assertThat(setting.description()).isNotBlank();
        assertThat(Setting.ofKey(setting.key())).isEqualTo(setting);
        assertThat(setting.environmentVariable()).matches("MURMUR_[A-Z_]+");
        if (!setting.defaultValue().isEmpty()) {
            assertThat(ConfigurationReader.read(
                            null, Map.of(setting.environmentVariable(), setting.defaultValue()), Map.of()))
                    .usingRecursiveComparison()
                    .ignoringFields("rawValues")
                    .isEqualTo(flags());
        }
    }

    @Test
    void skipsOnlyUnknownSettingsThatAreListed() {
        Map<String, String> environment = Map.of(
                "MURMUR_IGNORE_UNKNOWN_SETTINGS", "later.first-key, later.second, name", "MURMUR_LATER_FIRST_KEY", "1");

        assertThat(ConfigurationReader.read(null, environment, Map.of("later.second", "2", "name", "a"))
                        .name())
                .isEqualTo("a");
        assertThatThrownBy(() -> ConfigurationReader.read(null, environment, Map.of("later.third", "3")))
                .hasMessageContaining("'later.third'");
    }
}
