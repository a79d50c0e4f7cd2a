package io.murmur.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.Glob;
import io.murmur.model.Units;

/** Validates and matches the patterns of key rules and channel rules. Thread-safe. */
final class RulePatterns {

    /** The pattern that matches every name. */
    static final String ALL = "*";

    private RulePatterns() {}

    /** Returns the pattern of a rule, or throws an {@link IllegalArgumentException} that quotes the rule. */
    static String checked(String pattern, String rule) {
        if (pattern.isEmpty() || pattern.getBytes(UTF_8).length > Glob.MAX_BYTES) {
            throw new IllegalArgumentException("the rule '" + rule + "' needs a pattern of 1 to "
                    + Units.bytes(Glob.MAX_BYTES) + ", such as shop:*");
        }
        if (pattern.chars().anyMatch(c -> c == ' ' || Character.isISOControl(c))) {
            throw new IllegalArgumentException("the rule '" + rule + "' contains a space or a control character;"
                    + " separate rules with commas, and match such a character with ?");
        }
        return pattern;
    }

    static boolean matches(String pattern, byte[] name) {
        // A Glob is not thread-safe, and costs nothing to create.
        return new Glob(pattern.getBytes(UTF_8)).matches(name);
    }
}
