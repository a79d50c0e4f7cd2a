package io.murmur.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the outcome of a change after a later change has ended too. */
class RingChangeProgressTest {
    private static boolean isDone(String kind, String subject) throws IOException {
        String json = """
                {"epoch": 9, "lastChange": {"kind": "Join", "subject": "later", "epoch": 9, "completed": true},
                 "nodes": [{"id": "in", "role": "member"}, {"id": "out", "role": "none"}]}""";
        ClusterStatus status = ApiJson.read(AdminHttpClient.JSON.readTree(json), ClusterStatus.class);
        return RingChangeProgress.isDone(new ChangeStatus("", kind, subject), 5, status, true);
    }

    @ParameterizedTest
    @CsvSource({"Leave, out, in", "Remove, out, in", "Join, in, out", "Replace, in, out"})
    void membersShowOutcome(String kind, String completed, String aborted) throws IOException {
        assertThat(isDone(kind, completed)).isTrue();
        assertThat(isDone(kind, aborted)).isFalse();
    }

    @Test
    void unknownOutcomeIsAnError() {
        assertThatThrownBy(() -> isDone("Move", "in")).hasMessageContaining("may have been aborted");
    }
}
