package io.murmur.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.ring.ClusterUsers;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Adds, changes or removes one of the cluster's users. Ring consensus applies it to the newest users, so its checks also
 * hold for concurrent changes. {@link #apply} throws an {@link IllegalArgumentException} if a check fails.
 *
 * @param kind {@code add}, {@code change} or {@code remove}
 * @param fields the name, the fields to set in the format of the users file, and optionally {@code keepPrevious}: true
 *     to keep accepting the secret that is replaced, or false to stop accepting it
 * @param file the users in this node's file
 * @param requester the administrator, or null for the holder of the node's HTTP token
 */
record UserChange(
        String kind,
        ObjectNode fields,
        Users file,
        @Nullable User requester) implements UnaryOperator<ClusterUsers> {

    @Override
    public ClusterUsers apply(ClusterUsers current) {
        Users cluster = Users.decode(current);
        Users before = file.overriding(cluster);
        requireAdministrator(requester, before);
        String name = Users.checkedName(fields.path("name").asText(""));
        String hidden = cluster.named(name) == null ? "" : ", and repeat this command for the cluster's user";
        require(file.named(name) == null, "user '" + name + "' is in the users file; edit it on every node" + hidden);
        Map<String, ObjectNode> entries = cluster.entries();
        ObjectNode entry = entries.remove(name);
        if (kind.equals("add")) {
            require(entry == null, "user '" + name + "' already exists; use 'murmur user change'");
            entries.put(name, fields);
        } else if (entry == null) {
            throw new IllegalArgumentException("there is no user '" + name + "'; see 'murmur user list'");
        } else if (kind.equals("change")) {
            removeSecrets(entry);
            // The default channels depend on the rights, so new rights could otherwise allow all channels.
            if (Objects.requireNonNull(cluster.named(name)).channels().equals(ChannelRules.NONE)) {
                entry.putArray("channels");
            }
            entries.put(name, entry.setAll(fields.deepCopy().<ObjectNode>without("keepPrevious")));
        }
        // No node could start with a ring that it cannot decode, for example because of deeply nested JSON.
        Users next = Users.decode(Users.parse(entries.values()).encode());
        require(
                before.administrators().findAny().isEmpty()
                        || file.overriding(next).administrators().findAny().isPresent(),
                "user '" + name + "' is the last administrator; first add another with --right '*=admin'");
        return next.encode();
    }

    /** Validates the users of a backup, and returns them as the successors of the current ones. */
    static ClusterUsers replace(ClusterUsers current, ClusterUsers saved, Users file, @Nullable User requester) {
        requireAdministrator(requester, file.overriding(Users.decode(current)));
        Users next = Users.decode(saved);
        require(next.count() > 0, "expected a JSON array with at least one user");
        require(
                file.overriding(next).administrators().findAny().isPresent(),
                "no administrator would remain; first add one to the file of the setting 'users'");
        return next.encode();
    }

    /** A node that was cut off may have authenticated an administrator who had already been removed. */
    private static void requireAdministrator(@Nullable User requester, Users users) {
        require(
                requester == null || users.administrators().anyMatch(requester::hasSameLogin),
                "you are no longer an administrator; log in as another user");
    }

    /** Removes the secrets that this change replaces, or keeps the current one as {@code previous}. */
    private void removeSecrets(ObjectNode entry) {
        JsonNode current = secretOf(entry);
        JsonNode next = secretOf(fields);
        JsonNode keepsPrevious = fields.path("keepPrevious");
        require(keepsPrevious.isMissingNode() || keepsPrevious.isBoolean(), "\"keepPrevious\" must be true or false");
        if (!keepsPrevious.booleanValue() && (keepsPrevious.isBoolean() || !next.isMissingNode())) {
            entry.remove("previous");
        } else if (!next.isMissingNode() && !next.equals(current)) {
            require(
                    !entry.has("previous") || entry.path("previous").equals(next),
                    "the user already has two secrets; first run 'murmur user change --drop-previous'");
            entry.set("previous", current);
        }
        if (!next.isMissingNode()) {
            entry.remove(List.of("password", "token"));
        }
    }

    private static JsonNode secretOf(ObjectNode entry) {
        return entry.path(entry.has("token") ? "token" : "password");
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
