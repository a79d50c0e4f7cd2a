package io.murmur.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the decisions of the commands while security is being turned on. */
class SecurityStatusTest {

    private static JsonNode json(String text) throws IOException {
        return AdminHttpClient.JSON.readTree(text.replace('\'', '"'));
    }

    private static SecurityStatus status(String mode, String more) throws IOException {
        return new SecurityStatus(json("{'members': [{'node': 'a', 'security': '" + mode + "'}]" + more + "}"));
    }

    @Test
    void allowsSecurityOnOnlyIfEveryNodeAndClientIsReady() throws IOException {
        assertThat(status("optional", "").blockers()).isEmpty();
        assertThat(status("off", "").blockers()).containsExactly("a needs 'security: optional' first");
        assertThat(status("optional", ", 'missing': [{'node': 'b', 'reason': 'it is down'}]")
                        .blockers())
                .containsExactly("b has not answered: it is down");
        assertThat(status("optional", ", 'insecureClients': [{}]").blockers()).hasSize(1);
    }

    @Test
    void rolloutUsesPlaintextOnlyWhereKubernetesDoes() throws IOException {
        String pod = "{'spec': {'containers': [{'name': 'murmur', 'readinessProbe': {'httpGet': {'scheme': '@'}}}]}}";

        assertThat(RolloutCommand.isProbedInPlaintext(json(pod.replace("@", "HTTP"))))
                .isTrue();
        assertThat(RolloutCommand.isProbedInPlaintext(json(pod.replace("@", "HTTPS"))))
                .isFalse();
        assertThat(RolloutCommand.isProbedInPlaintext(json("{}"))).isFalse();
    }
}
