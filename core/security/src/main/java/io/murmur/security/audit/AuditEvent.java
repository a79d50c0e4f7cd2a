package io.murmur.security.audit;

/**
 * An entry of the audit log. Its texts may come from clients, but must contain no secret or cache value. They are
 * truncated to {@value #MAX_TEXT_LENGTH} characters, and are empty where they do not apply.
 *
 * @param action the command, route or kind of request; one of a fixed set of names
 * @param target the key, channel, setting or other object of the action
 * @param reason why the action was denied or has failed
 */
public record AuditEvent(
        Type type, Actor actor, String action, String cache, String target, Outcome outcome, String reason) {

    public static final int MAX_TEXT_LENGTH = 256;

    /** The kind of an event. */
    public enum Type {
        LOGIN,
        /** A connection was rejected or closed, for example because its TLS handshake failed. */
        CONNECTION,
        /** A request lacked a permission. */
        PERMISSION,
        /** An administrative command that only reads the node's state, such as {@code CONFIG GET}. */
        INSPECTION,
        /** A change of the cluster or the node, or access to all data. */
        ADMIN
    }

    /** The result of an action. */
    public enum Outcome {
        SUCCESS,
        /** The action was allowed, but ended with an error. It may have had a partial effect. */
        FAILURE,
        DENIED
    }

    public AuditEvent {
        cache = truncate(cache);
        target = truncate(target);
        reason = truncate(reason);
    }

    static String truncate(String text) {
        return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH - 3) + "...";
    }

    /**
     * Returns an event that stands for all events of this actor with the same action and outcome. A success keeps its
     * cache, so that harmless requests cannot hide which cache is cleared next.
     */
    AuditEvent withoutDetails() {
        String keptCache = outcome == Outcome.SUCCESS ? cache : "";
        return new AuditEvent(
                type, actor, action, keptCache, "", outcome, "details omitted: too many different events");
    }
}
