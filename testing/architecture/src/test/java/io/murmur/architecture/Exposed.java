package io.murmur.architecture;

/** Has a field that {@link RuleViolations} reads, to show that the rule against such access can fail. */
final class Exposed {
    int count;
}
