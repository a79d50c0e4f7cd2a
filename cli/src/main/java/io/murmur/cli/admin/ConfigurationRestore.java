package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Maps;
import io.murmur.cli.backup.Backup;
import io.murmur.node.config.Setting;
import io.murmur.node.http.api.CacheStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Restores the cache settings and the users of a backup. Also the picocli mixin with the options for that. */
final class ConfigurationRestore {

    /** Matches the settings that identify a node or its files, and {@code caches}, which is restored from the ring. */
    private static final String UNSAVED_SETTINGS = "name|data|seeds|zone|instance-id|join|replace|caches|initial-.*"
            + "|.*host|.*port|http.token.*|tls.(certificate|key|.*trust)";

    @Option(
            names = "--replace-settings",
            negatable = true,
            description = "give existing caches their saved settings (default: only without --cache, in a"
                    + " new cluster without keys)")
    private @Nullable Boolean replacesSettings;

    @Option(
            names = "--replace-users",
            negatable = true,
            description = "replace all users with the saved ones (default: as for --replace-settings, if the"
                    + " cluster still has its initial users)")
    private @Nullable Boolean replacesUsers;

    private final List<String> report = new ArrayList<>();
    private final List<ObjectNode> cacheChanges = new ArrayList<>();
    private @Nullable JsonNode users;

    /** Returns the settings of the contacted node that a backup saves, by key. */
    static Map<String, String> settingsOf(AdminHttpClient node) throws IOException, InterruptedException {
        Map<String, String> settings =
                new TreeMap<>(Maps.transformValues(node.config().settings(), value -> value.value()));
        settings.keySet().removeIf(key -> key.matches(UNSAVED_SETTINGS));
        settings.put(Setting.REPLICAS.key(), Integer.toString(node.ring().replicas()));
        return settings;
    }

    static boolean isSecure(Map<String, String> settings) {
        return "on".equals(settings.get(Setting.SECURITY.key()));
    }

    /**
     * Decides which settings of the wanted caches to restore, without changing anything.
     *
     * @param isNew whether a whole backup is restored into a new, empty cluster. A cluster that is in use keeps its
     *     settings and users.
     * @return the settings that each wanted cache will have, by its name
     */
    Map<String, Map<String, String>> planCaches(AdminHttpClient node, List<CacheStatus> wanted, boolean isNew)
            throws IOException, InterruptedException {
        Map<String, Map<String, String>> planned = new TreeMap<>();
        Map<String, CacheStatus> existing = Maps.uniqueIndex(node.caches().caches(), CacheStatus::name);
        int maxReplicas = node.ring().replicas();
        for (CacheStatus saved : wanted) {
            String name = saved.name();
            CacheStatus current = existing.get(name);
            Map<String, String> next = saved.settings();
            // Another replication factor for an existing cache would move data.
            int replicas = current == null ? Math.min(maxReplicas, saved.replicas()) : current.replicas();
            next.put("replicas", Integer.toString(replicas));
            String notRestored = "not restored: cache '" + name + "' has %s=%s, not %s; ";
            describe(notRestored + "see 'murmur ring replicas'", next, saved.settings());
            if (current == null) {
                addChange("create", name, next);
            } else if (Objects.requireNonNullElse(replacesSettings, isNew)) {
                describe("cache '" + name + "' now has %s=%s, not %s", next, current.settings());
                addChange("set", name, Maps.filterKeys(next, key -> !key.equals("replicas")));
            } else {
                describe(notRestored + "add --replace-settings", current.settings(), next);
                next = current.settings();
            }
            planned.put(name, next);
        }
        return planned;
    }

    private void addChange(String kind, String cache, Map<String, String> settings) {
        ObjectNode change = AdminHttpClient.changeRequest(kind).put("cache", cache);
        settings.forEach(change::put);
        cacheChanges.add(change);
    }

    /** Reports each setting that differs, with a format that receives its key, its actual value and the other value. */
    private void describe(String format, Map<String, String> actual, Map<String, String> other) {
        Maps.difference(actual, other)
                .entriesDiffering()
                .forEach((key, values) ->
                        report.add(format.formatted(key, orUnset(values.leftValue()), orUnset(values.rightValue()))));
    }

    private static String orUnset(String value) {
        return value.isEmpty() ? "unset" : value;
    }

    /** Decides whether to restore the users, and compares the nodes' settings. Changes nothing. */
    void planCluster(AdminHttpClient node, Backup backup, boolean isNew) throws IOException, InterruptedException {
        Map<String, String> settings = settingsOf(node);
        describe(
                "not restored: the node has %s=%s, not %s; change it in the nodes' configuration",
                settings, backup.settings());
        report.add("not restored: the nodes' files (configuration, certificates, users file, HTTP token, audit log),"
                + " and the CONFIG SET parameters that apply to one node");
        if (backup.users().isEmpty() || backup.users().equals("[]")) {
            report.add("not restored: users, because the backup has none");
        } else if (!isSecure(settings)) {
            report.add("not restored: the users, because they need 'security: on'");
        } else if (replacesUsers != null
                ? replacesUsers
                : isNew && node.get("/users/all").path("initial").asBoolean()) {
            users = AdminHttpClient.JSON.readTree(backup.users());
        } else {
            report.add("not restored: the users, because the cluster keeps its own; add --replace-users");
        }
    }

    /** Changes the caches as planned, and prints what has changed and what is not restored. */
    void restoreCaches(AdminHttpClient node, PrintWriter out) throws IOException, InterruptedException {
        for (ObjectNode change : cacheChanges) {
            node.changeCache(change);
        }
        report.forEach(out::println);
        out.flush();
    }

    /** Replaces the users if that was planned. Call it last, because it may end this command's own login. */
    void restoreUsers(AdminHttpClient node, PrintWriter out) throws IOException, InterruptedException {
        if (users != null) {
            JsonNode response = node.changeUsers("/users/all", users);
            out.println(users.size()
                    + " users were restored, and replace all others; log in with their secrets from now on");
            response.path("unconfirmed")
                    .forEach(name -> out.println("node '" + name.asText()
                            + "' has not confirmed the users, and applies them when it reconnects"));
        }
    }
}
