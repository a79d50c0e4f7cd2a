package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import io.murmur.security.InsecureClients;
import io.murmur.security.Security;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reports how far the cluster has come in turning on security or changing its CA: each node's mode and CAs, and the
 * clients that still lack TLS or a login.
 */
public final class SecurityQuery implements ClusterQuery<SecurityQuery.Answer> {

    private static final int FINGERPRINT_DIGITS = 8;

    /**
     * One node's state.
     *
     * @param mode the setting {@code security}
     * @param issuers the trusted CAs that have issued the node's certificate; normally one
     * @param expires the earliest expiry in that certificate's chain, or null if security is off
     */
    public record Answer(
            String mode,
            List<String> issuers,
            @Nullable String expires,
            List<String> trusted,
            List<InsecureClients.Entry> insecureClients) {}

    private final @Nullable Security security;

    /** Creates the query for a node. {@code security} is null if security is off. */
    public SecurityQuery(@Nullable Security security) {
        this.security = security;
    }

    @Override
    public String name() {
        return "security";
    }

    @Override
    public CompletableFuture<Answer> answerLocally() {
        return CompletableFuture.completedFuture(
                security == null
                        ? new Answer("off", List.of(), null, List.of(), List.of())
                        : new Answer(
                                security.isOptional() ? "optional" : "on",
                                describe(security.issuers()),
                                security.firstToExpire()
                                        .getNotAfter()
                                        .toInstant()
                                        .toString(),
                                describeTrusted(security),
                                security.insecureClients().list()));
    }

    /**
     * Describes the trusted CAs. Marks those that {@code tls.peer-trust} lacks, because nodes with their certificates
     * would be rejected.
     */
    private static List<String> describeTrusted(Security security) {
        Set<X509Certificate> ofNodes = security.nodeAuthorities();
        return security.authorities().stream()
                .map(authority -> describe(authority) + (ofNodes.contains(authority) ? "" : " for clients only"))
                .sorted()
                .toList();
    }

    private static List<String> describe(Collection<X509Certificate> authorities) {
        return authorities.stream().map(SecurityQuery::describe).sorted().toList();
    }

    /**
     * Returns a CA's name with the start of its SHA-256 fingerprint, because the CA's successor may have the same name.
     */
    private static String describe(X509Certificate authority) {
        try {
            String fingerprint =
                    Hashing.sha256().hashBytes(authority.getEncoded()).toString();
            return authority.getSubjectX500Principal().getName() + " (" + fingerprint.substring(0, FINGERPRINT_DIGITS)
                    + ")";
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a certificate that was read from a file", e);
        }
    }

    @Override
    public ObjectNode merge(Map<String, Answer> answersByNode, KeyNames keys) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        ArrayNode members = json.putArray("members");
        ArrayNode clients = json.putArray("insecureClients");
        answersByNode.forEach((node, answer) -> {
            ObjectNode member = members.addObject().put("node", node).put("security", answer.mode());
            if (answer.expires() != null) {
                member.put("expiresAt", answer.expires());
            }
            answer.issuers().forEach(member.putArray("issuedBy")::add);
            answer.trusted().forEach(member.putArray("trusts")::add);
            answer.insecureClients().forEach(entry -> write(clients.addObject().put("node", node), entry));
        });
        return json;
    }

    private static void write(ObjectNode line, InsecureClients.Entry entry) {
        InsecureClients.Client client = entry.client();
        line.put("protocol", client.protocol().name().toLowerCase(Locale.ROOT))
                .put("host", client.host())
                .put("name", client.name())
                .put("connections", entry.connections())
                .put("idleMillis", entry.idleMillis());
        ArrayNode lacks = line.putArray("lacks");
        if (client.lacksTls()) {
            lacks.add("TLS");
        }
        if (client.lacksLogin()) {
            lacks.add("login");
        }
    }
}
