package io.murmur.security;

import io.murmur.model.Database;
import java.util.Map;
import java.util.Set;

/**
 * A user account.
 *
 * @param permissions the permissions by cache name; those under {@link #ANY_CACHE} also apply to every cache
 */
public record User(String name, SecretHash secret, Map<String, Set<Permission>> permissions) {

    /** The wildcard that matches all caches. It is not a valid cache name. */
    public static final String ANY_CACHE = "*";

    /**
     * Returns whether this user has a permission on a cache. Permissions on a cache extend to its numbered databases.
     */
    public boolean hasPermission(Permission permission, String cache) {
        return has(permission, cache)
                || has(permission, ANY_CACHE)
                || has(permission, Database.of(cache).parent());
    }

    private boolean has(Permission permission, String cache) {
        Set<Permission> granted = permissions.get(cache);
        return granted != null && (granted.contains(permission) || granted.contains(Permission.ADMIN));
    }
}
