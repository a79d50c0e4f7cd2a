package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.murmur.cli.Main;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.protocol.WireCredentials;
import io.murmur.security.Authenticator.Verdict;
import io.murmur.security.Permission;
import io.murmur.security.Security;
import io.murmur.security.SecuritySettings;
import io.murmur.security.User;
import io.murmur.security.Users;
import io.murmur.transport.Pem;
import io.murmur.transport.SystemClock;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Renders the Helm chart without a cluster. {@link KubernetesTest} installs it. */
@Tag("chart")
class ChartTest {

    private static final String OWN_SECRETS = "security.tlsSecret=tls,security.usersSecret=users,httpTokenSecret=token";
    private static final String OFFLINE = " --set allowOfflineRendering=true";

    @Test
    void passesLint() {
        helm("lint --strict chart").orFail();
        helm("lint --strict chart --set serviceMonitor.enabled=true,backup.schedule=@daily,backup.volumeClaim=backups")
                .orFail();
    }

    @Test
    void usesTheLocalImageUnlessPackagedForARelease(@TempDir Path folder) throws IOException {
        assertThat(render("chart").findValuesAsText("image")).containsOnly("murmur:local");
        helm("package chart --version 1.2.3 --app-version 1.2.3 --destination " + folder)
                .orFail();
        assertThat(render(folder + "/murmur-1.2.3.tgz").findValuesAsText("image"))
                .containsOnly("murmur:1.2.3");
    }

    @ParameterizedTest
    @CsvSource({
        "--kube-version 1.30.9, ''",
        "--kube-version 1.31.0-eks-1, PreferClose",
        "--kube-version 1.35.0, PreferSameZone",
        "--set preferSameZone=false, ''"
    })
    void servicePrefersTheZoneOfTheClient(String options, String distribution) throws IOException {
        JsonNode service = render("chart " + options).required("Service murmur");

        assertThat(service.at("/spec/trafficDistribution").asText()).isEqualTo(distribution);
    }

    @Test
    void leavesScalingAndRestartsToTheRolloutJob() throws IOException {
        JsonNode scaled = render("chart --set zones.a.nodes=3");
        JsonNode set = scaled.path("StatefulSet murmur-a");

        assertThat(set).isEqualTo(render("chart").path("StatefulSet murmur-a"));
        assertThat(set.at("/spec/updateStrategy/type").asText()).isEqualTo("OnDelete");
        assertThat(scaled.path("Job murmur-rollout").findPath("args"))
                .map(JsonNode::asText)
                .contains("--state=murmur-rollout", "murmur-a=3", "murmur-b=1", "murmur-c=1");
        // Helm would reset any data that the template has, and the Job would forget that the cluster exists.
        assertThat(scaled.path("ConfigMap murmur-rollout").fieldNames())
                .toIterable()
                .containsExactlyInAnyOrder("apiVersion", "kind", "metadata");
    }

    @Test
    void nodeAcceptsTheEnvironmentAndOneZoneHasThreeSeeds() throws IOException {
        JsonNode objects = render("chart --set zones.a.nodes=5,zones.b=null,zones.c=null,security.mode=optional"
                + " --set-json config.max-pending=1000000 --set config.timeouts\\.drain=3s");
        Map<String, String> environment = environment(objects.path("StatefulSet murmur-a"));

        NodeConfiguration configuration = ConfigurationReader.read(null, environment, Map.of());

        assertThat(configuration.seeds()).hasSize(3).contains(configuration.advertisedHost() + ":7101");
        assertThat(configuration.drainTimeout()).hasSeconds(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "optional"})
    void nodeStartsWithoutLoginsAndServesTheNamesOfItsService(String mode) throws IOException {
        JsonNode objects = render("chart --set security.mode=" + mode + ",config.http\\.allowed-hosts=proxy.example");
        Map<String, String> environment = environment(objects.path("StatefulSet murmur-a"));

        NodeConfiguration configuration = ConfigurationReader.read(null, environment, Map.of());

        assertThat(environment).containsEntry("MURMUR_SECURITY", mode);
        assertThat(configuration.httpAllowedHosts())
                .containsExactly(
                        "proxy.example",
                        "murmur-nodes",
                        "murmur-a-2.murmur-nodes",
                        "murmur-nodes.default.svc",
                        "murmur-a-2.murmur-nodes.default.svc",
                        "murmur-nodes.default.svc.cluster.local",
                        "murmur-a-2.murmur-nodes.default.svc.cluster.local");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"rights":{"carts":["read"]}}          | carts
            {"rights":{"*":null,"carts":["read"]}} | carts
            {"rights":{}}                          | ''
            {"channels":[]}                        | *
            """)
    void rightsOfADefaultUserReplaceItsDefaults(String entry, String caches, @TempDir Path folder) throws IOException {
        Path values = Files.writeString(folder.resolve("values.yaml"), "security: {users: {app: " + entry + "}}");
        String users = secret(render("chart --values " + values), "murmur-generated-users", "users.yaml");

        assertThat(Users.read(Files.writeString(folder.resolve("users"), users)).all())
                .filteredOn(user -> user.name().equals("app"))
                .map(user -> String.join(" ", user.permissions().keySet()))
                .containsExactly(caches);
    }

    @Test
    void nodeAcceptsTheGeneratedCertificateAndUsers(@TempDir Path folder) throws IOException {
        JsonNode objects = render("chart --set security.extraDnsNames={cache.example.com}");
        for (String file : List.of("tls.crt", "tls.key", "ca.crt")) {
            Files.writeString(folder.resolve(file), secret(objects, "murmur-generated-tls", file));
        }
        Path ca = folder.resolve("ca.crt");
        Path certificate = folder.resolve("tls.crt");
        Path users =
                Files.writeString(folder.resolve("users"), secret(objects, "murmur-generated-users", "users.yaml"));

        assertThat(Pem.certificates(certificate).getFirst().toString())
                .contains("*.murmur-nodes.default.svc.cluster.local", "murmur.default.svc", "cache.example.com")
                .contains("DNSName: murmur-nodes.default.svc.cluster.local", "DNSName: localhost");
        assertThat(secret(objects, "murmur-user-app", "ca.crt")).isEqualTo(Files.readString(ca));
        SecuritySettings files =
                new SecuritySettings(certificate, folder.resolve("tls.key"), ca, ca, users, null, false, false);
        try (Security security = Security.open(files, "chart", new SystemClock())) {
            assertThat(permissions(security, objects, "admin")).contains(Permission.ADMIN);
            assertThat(permissions(security, objects, "app")).containsOnly(Permission.READ, Permission.WRITE);
            assertThat(permissions(security, objects, "monitor")).containsOnly(Permission.MONITOR);
        }
        assertThat(secret(render("chart"), "murmur-user-app", "password"))
                .isNotEqualTo(secret(objects, "murmur-user-app", "password"));
    }

    @Test
    void isSecureByDefault() throws IOException {
        JsonNode objects = render("chart");

        assertThat(environment(objects.path("StatefulSet murmur-a"))).containsEntry("MURMUR_SECURITY", "on");
        assertThat(objects.path("Service murmur").findValuesAsText("port"))
                .containsOnly("7101", "6379", "16379", "26379");
        JsonNode clients = objects.at("/NetworkPolicy murmur/spec/ingress/1");
        assertThat(clients.path("from")).hasToString("[{\"podSelector\":{}}]");
        assertThat(clients.findValuesAsText("port")).containsOnly("7101", "6379", "16379", "26379");
        assertThat(objects.path("Job murmur-rollout").findValuesAsText("key")).containsOnly("token", "ca.crt");
    }

    @Test
    void emptyListOfHttpClientsAdmitsNone() throws IOException {
        JsonNode policy =
                render("chart --set-json networkPolicy.httpClients=[]").path("NetworkPolicy murmur");

        assertThat(policy.findValuesAsText("port")).contains("7101").doesNotContain("8101");
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "false"})
    void generatesOnlyTheHttpTokenWithoutSecurity(String mode) throws IOException {
        JsonNode objects = render("chart --set security.mode=" + mode);

        assertThat(secrets(objects)).containsOnly("Secret murmur-http-token");
        assertThat(objects.findValues("secretName")).isEmpty();
    }

    @Test
    void rendersOfflineOnlyIfTheOutputIsRepeatable() throws IOException {
        String template = "template murmur chart --set " + OWN_SECRETS;
        String clients = " --set networkPolicy.clients[0].podSelector.matchLabels.app=shop";

        assertThat(helm("template murmur chart").output()).contains("each rendering would replace the credentials");
        assertThat(helm("template murmur chart --set security.mode=off" + clients)
                        .output())
                .contains("each rendering would replace the HTTP token");
        assertThat(helm(template).output()).contains("whether the NetworkPolicy is new");
        assertThat(secrets(parse(helm(template + clients).orFail()))).isEmpty();
    }

    @Test
    void serviceMonitorScrapesEachNodeOnceAsTheMonitorUser() throws IOException {
        JsonNode objects = render("chart --set serviceMonitor.enabled=true");
        JsonNode monitor = objects.path("ServiceMonitor murmur");

        assertThat(monitor.at("/spec/selector/matchLabels"))
                .isEqualTo(objects.at("/Service murmur-nodes/metadata/labels"))
                .isNotEqualTo(objects.at("/Service murmur/metadata/labels"));
        JsonNode credentials = monitor.findPath("credentials");
        assertThat(secret(
                        objects,
                        credentials.path("name").asText(),
                        credentials.path("key").asText()))
                .isEqualTo(secret(objects, "murmur-user-monitor", "password"));
    }

    @Test
    void usesTheGivenNodeCaDigestServiceAccountAndVolumes() throws IOException {
        String digest = "sha256:" + "0".repeat(64);
        JsonNode objects = render("chart --set " + OWN_SECRETS + ",security.nodeCaSecret=nodes,image.digest=" + digest
                + ",serviceAccount.name=mine,extraVolumes[0].name=logs,extraVolumes[0].emptyDir.medium=Memory"
                + ",extraVolumeMounts[0].name=logs,extraVolumeMounts[0].mountPath=/logs");
        JsonNode set = objects.path("StatefulSet murmur-a");

        assertThat(objects.findValuesAsText("image")).containsOnly("murmur:local@" + digest);
        assertThat(set.findValuesAsText("serviceAccountName")).containsOnly("mine");
        assertThat(objects.has("ServiceAccount murmur")).isFalse();
        assertThat(environment(set)).containsEntry("MURMUR_TLS_PEER_TRUST", "/etc/murmur/node-ca/ca.crt");
        assertThat(set.findValuesAsText("mountPath")).contains("/etc/murmur/node-ca", "/logs");
        assertThat(set.findPath("volumes").findValuesAsText("name")).contains("node-ca", "logs");
        assertThat(objects.path("Job murmur-rollout").findValuesAsText("secretName"))
                .containsOnly("nodes");
    }

    @Test
    void argoRunsTheRolloutJobBeforeThePodsAreHealthy() throws IOException {
        JsonNode annotations = render("chart").path("Job murmur-rollout").at("/metadata/annotations");

        assertThat(annotations.path("argocd.argoproj.io/hook").asText()).isEqualTo("Sync");
    }

    @Test
    void backupJobRunsAValidCommandWithItsOwnAccount() throws IOException {
        JsonNode objects = render("chart --set backup.schedule=@daily,backup.s3=s3://backups/shop,backup.keySecret=key"
                + ",backup.env.AWS_REGION=eu-west-1,backup.envSecret=aws,backup.serviceAccount.annotations.role=s3");
        JsonNode job = objects.path("CronJob murmur-backup");
        String[] arguments =
                job.findPath("args").valueStream().map(JsonNode::asText).toArray(String[]::new);

        assertThat(Main.commandLine()
                        .parseArgs(arguments)
                        .subcommand()
                        .subcommand()
                        .matchedArgs())
                .flatMap(argument -> argument.stringValues())
                .containsExactly("s3://backups/shop", "7", "/etc/murmur/backup/backup.key");
        assertThat(job.at("/spec/jobTemplate/spec/activeDeadlineSeconds").asInt())
                .isEqualTo(43_200);
        assertThat(environment(job)).containsEntry("AWS_REGION", "eu-west-1");
        assertThat(job.findPath("secretRef").path("name").asText()).isEqualTo("aws");
        assertThat(job.findValuesAsText("serviceAccountName")).containsOnly("murmur-backup");
        assertThat(objects.path("ServiceAccount murmur-backup").findValuesAsText("role"))
                .containsOnly("s3");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            replicaCount=5               | replicaCount
            zones.a.nodes=0              | /zones/a/nodes
            zones.East.nodes=1           | East
            persistence.size=10GB        | /persistence/size
            resources.limits.memory=null | /resources/limits
            config.timeouts.drain=3s     | /config/timeouts
            zones.c=null                 | 2 nodes cannot hold 3 replicas
            config.port=7000             | the chart manages the setting
            security.mode=yes            | /security/mode
            security.nodeCaSecret=ca     | needs security.tlsSecret
            security.users.app.token=x   | token
            security.users.shop.channels={a} | set security.users.shop.rights
            image.digest=latest          | /image/digest
            backup.schedule=@daily       | exactly one of backup.s3 and backup.volumeClaim
            security.usersSecret=users,serviceMonitor.enabled=true | set serviceMonitor.tokenSecret
            """)
    void rejectsInvalidValues(String values, String error) {
        Shell.Outcome outcome = helm("template murmur chart --set " + values + OFFLINE);

        assertThat(outcome.exitCode()).isOne();
        assertThat(outcome.output()).contains(error);
    }

    /** Logs in with the user's generated Secret, and returns the user's permissions on all caches. */
    private static List<Permission> permissions(Security security, JsonNode objects, String name) {
        String secret = "murmur-user-" + name;
        var login =
                new WireCredentials.Password(secret(objects, secret, "username"), secret(objects, secret, "password"));
        CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        security.authenticator().check(login, new EmbeddedChannel(), verdict::complete);
        User user = ((Verdict.Authenticated) verdict.join()).user();
        return Stream.of(Permission.values())
                .filter(permission -> user.hasPermission(permission, User.ANY_CACHE))
                .toList();
    }

    private static Map<String, String> environment(JsonNode workload) {
        Map<String, String> environment = new HashMap<>();
        for (JsonNode variable : workload.findPath("env")) {
            String value = variable.path("value").asText("value-from-kubernetes");
            environment.put(variable.path("name").asText(), value.replace("$(POD_NAME)", "murmur-a-2"));
        }
        return environment;
    }

    private static Stream<String> secrets(JsonNode objects) {
        return objects.propertyStream().map(Map.Entry::getKey).filter(key -> key.startsWith("Secret "));
    }

    private static String secret(JsonNode objects, String name, String key) {
        String encoded =
                objects.required("Secret " + name).path("data").required(key).asText();
        return new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
    }

    private static JsonNode render(String arguments) throws IOException {
        return parse(helm("template murmur " + arguments + OFFLINE).orFail());
    }

    /** Returns the rendered objects, with keys such as "Service murmur". */
    private static JsonNode parse(String text) throws IOException {
        YAMLMapper yaml = new YAMLMapper();
        Map<String, JsonNode> objects = new HashMap<>();
        try (MappingIterator<JsonNode> documents =
                yaml.readerFor(JsonNode.class).readValues(text)) {
            for (JsonNode object : documents.readAll()) {
                objects.put(
                        object.path("kind").asText() + " "
                                + object.at("/metadata/name").asText(),
                        object);
            }
        }
        return yaml.valueToTree(objects);
    }

    private static Shell.Outcome helm(String arguments) {
        return Shell.run(Path.of("."), Duration.ofMinutes(1), List.of(("./kubernetes helm " + arguments).split(" ")));
    }
}
