package io.murmur.migration.check;

import java.util.function.Consumer;

/** Prints the findings of a check, and counts the blockers. */
final class CheckReport {
    private final Consumer<String> out;
    private int blockers;

    CheckReport(Consumer<String> out) {
        this.out = out;
    }

    void ok(String finding) {
        out.accept("ok      " + finding);
    }

    /** Reports a finding as harmless, or else as a warning that ends with {@code advice}. */
    void okOrWarning(boolean isHarmless, String finding, String advice) {
        out.accept(isHarmless ? "ok      " + finding : "warning " + finding + advice);
    }

    /** Prints a finding that does not prevent the migration. */
    void warning(String finding) {
        out.accept("warning " + finding);
    }

    /** Prints a finding that prevents the migration. It must say what to do. */
    void blocker(String finding) {
        blockers++;
        out.accept("blocker " + finding);
    }

    /** Prints the result, and returns whether there is no blocker. */
    boolean conclude() {
        out.accept(
                blockers == 0
                        ? "check passed"
                        : "check failed: " + blockers + (blockers == 1 ? " blocker" : " blockers"));
        return blockers == 0;
    }
}
