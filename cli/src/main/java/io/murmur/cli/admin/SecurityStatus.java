package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Prints the response of {@code /inspect/security}, and decides whether security may be turned on. */
record SecurityStatus(JsonNode json) {

    /** Returns the reasons why {@code security: on} would make requests fail, or is not known to be safe. */
    List<String> blockers() {
        List<String> blockers = new ArrayList<>();
        for (JsonNode missing : json.path("missing")) {
            blockers.add(text(missing, "node") + " has not answered: " + text(missing, "reason"));
        }
        for (JsonNode member : json.path("members")) {
            if (text(member, "security").equals("off")) {
                blockers.add(text(member, "node") + " needs 'security: optional' first");
            }
        }
        if (!json.path("insecureClients").isEmpty()) {
            blockers.add("the clients above have connected without TLS or login in the last minute");
        }
        return blockers;
    }

    void print(PrintWriter out) {
        TextTable members = new TextTable("node", "security", "expires", "issued by", "trusts");
        for (JsonNode member : json.path("members")) {
            members.row(
                    text(member, "node"),
                    text(member, "security"),
                    text(member, "expiresAt"),
                    joined(member, "issuedBy"),
                    joined(member, "trusts"));
        }
        members.print(out);
        printClients(out);
        List<String> blockers = blockers();
        if (!blockers.isEmpty()) {
            out.println("Not ready for 'security: on': " + String.join("; ", blockers));
        } else if (json.path("members").findValuesAsText("security").contains("optional")) {
            out.println("Ready for 'security: on'");
        }
    }

    private void printClients(PrintWriter out) {
        if (json.path("insecureClients").isEmpty()) {
            return;
        }
        TextTable clients = new TextTable("node", "protocol", "from", "name", "lacks", "connections");
        for (JsonNode client : json.path("insecureClients")) {
            clients.row(
                    text(client, "node"),
                    text(client, "protocol"),
                    text(client, "host"),
                    text(client, "name"),
                    joined(client, "lacks"),
                    text(client, "connections"));
        }
        out.println();
        clients.print(out);
    }

    private static String text(JsonNode object, String field) {
        return object.path(field).asText("");
    }

    private static String joined(JsonNode object, String field) {
        return object.path(field).valueStream().map(JsonNode::asText).collect(Collectors.joining(", "));
    }
}
