package io.murmur.security.audit;

import io.murmur.protocol.WireCredentials;
import io.murmur.security.User;
import io.murmur.security.Users;
import io.murmur.security.audit.AuditEvent.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * The client or node that causes audit events.
 *
 * @param user the name of an existing user, or an empty string for an anonymous client
 * @param address the client's IP address, without the port, which differs for each connection
 */
public record Actor(Protocol protocol, String user, String address) {

    /** The user name of a client with the node's HTTP token. No real user's name has a colon. */
    public static final String HTTP_TOKEN = "murmur:http-token";

    /** The user name of another node. */
    public static final String NODE = "murmur:node";

    /** This node, for events that no client has requested. */
    public static final Actor SELF = new Actor(Protocol.LOCAL, "", "");

    /** The port of a request. */
    public enum Protocol {
        /** The port of Java clients and other nodes. */
        CLUSTER,
        REDIS,
        HTTP,
        /** No port: the node itself has acted. */
        LOCAL
    }

    /** Returns a client that has logged in as {@code user}, or an anonymous one if that is null. */
    public static Actor of(Protocol protocol, @Nullable User user, String address) {
        return new Actor(protocol, user == null ? "" : user.name(), address);
    }

    /**
     * Returns a client whose login has failed. It has a name only if that user exists, because an unknown name is often
     * a password in the wrong argument.
     */
    public static Actor claiming(
            Protocol protocol, @Nullable WireCredentials credentials, Users users, String address) {
        return of(
                protocol,
                credentials instanceof WireCredentials.Password password ? users.named(password.user()) : null,
                address);
    }

    /** Returns the event of a successful login. */
    public AuditEvent loggedIn() {
        return new AuditEvent(AuditEvent.Type.LOGIN, this, "login", "", "", Outcome.SUCCESS, "");
    }

    /** Returns the event of a node that is admitted although it has not proved its identity. */
    public AuditEvent admittedWithoutCertificate() {
        return new AuditEvent(AuditEvent.Type.LOGIN, this, "login", "", "", Outcome.SUCCESS, "without a certificate");
    }

    /** Returns the event of a failed login. */
    public AuditEvent failedLogin(String reason) {
        return new AuditEvent(AuditEvent.Type.LOGIN, this, "login", "", "", Outcome.DENIED, reason);
    }

    /** Returns the event of a connection that is rejected or closed for a reason other than a failed login. */
    public AuditEvent rejected(String reason) {
        return new AuditEvent(AuditEvent.Type.CONNECTION, this, "connect", "", "", Outcome.DENIED, reason);
    }

    /** Returns the event of a request that lacks a permission. */
    public AuditEvent denied(String action, String cache, String target, String reason) {
        return new AuditEvent(AuditEvent.Type.PERMISSION, this, action, cache, target, Outcome.DENIED, reason);
    }

    /**
     * Returns the event of a completed administrative request.
     *
     * @param error the error's code, or null on success; not its message, which may quote a secret
     */
    public AuditEvent completed(
            AuditEvent.Type type, String action, String cache, String target, @Nullable String error) {
        return error == null
                ? new AuditEvent(type, this, action, cache, target, Outcome.SUCCESS, "")
                : new AuditEvent(type, this, action, cache, target, Outcome.FAILURE, error);
    }
}
