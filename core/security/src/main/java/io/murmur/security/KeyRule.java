package io.murmur.security;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Grants permissions on the keys that match a pattern, like {@code ~}, {@code %R~} and {@code %W~} in Redis' ACLs.
 *
 * @param pattern a Redis glob pattern
 * @param permissions {@link Permission#READ}, {@link Permission#WRITE} or both
 */
public record KeyRule(String pattern, Set<Permission> permissions) {

    private static final Pattern SYNTAX = Pattern.compile("(?:%([RWrw]+))?~(.*)", Pattern.DOTALL);

    /**
     * Parses a rule in Redis' syntax.
     *
     * @throws IllegalArgumentException if the rule is invalid
     */
    static KeyRule parse(String text) {
        Matcher rule = SYNTAX.matcher(text);
        if (!rule.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not one of read, write, monitor, admin, or a key rule"
                    + " in quotes: \"~shop:*\" to read and write, \"%R~shop:*\" to read, \"%W~shop:*\" to write");
        }
        String flags = rule.group(1) == null ? "RW" : rule.group(1).toUpperCase(Locale.ROOT);
        Set<Permission> permissions = EnumSet.noneOf(Permission.class);
        flags.chars().forEach(flag -> permissions.add(flag == 'R' ? Permission.READ : Permission.WRITE));
        return new KeyRule(RulePatterns.checked(rule.group(2), text), permissions);
    }

    boolean matches(byte[] key) {
        return RulePatterns.matches(pattern, key);
    }

    /** Returns true only if all keys that start with the prefix match. */
    boolean matchesPrefix(byte[] prefix) {
        return pattern.endsWith("*") && !pattern.endsWith("\\*") && matches(prefix);
    }

    boolean matchesAllKeys() {
        return pattern.equals(RulePatterns.ALL);
    }

    /** Returns a rule for the same pattern that also has the permissions of another rule. */
    public KeyRule plus(KeyRule other) {
        Set<Permission> both = EnumSet.copyOf(permissions);
        both.addAll(other.permissions());
        return new KeyRule(pattern, both);
    }

    /** Formats the rule in Redis' syntax. */
    public String text() {
        return (permissions.size() > 1 ? "~" : permissions.contains(Permission.READ) ? "%R~" : "%W~") + pattern;
    }
}
