package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that all reports agree that a node is needed while the link between the two others is cut. */
@Tag("faults")
class SafeToStopTest {

    private static final int THIRD = 2;

    @Test
    void nodeBetweenTheEndsOfACutLinkMustNotStop(@TempDir Path folder) throws Exception {
        try (PeerRelays relays = new PeerRelays(folder);
                Nodes nodes = Nodes.start("safe-to-stop", relays)) {
            Nodes.await("the node may stop", () -> nodes.isSafeToStop(THIRD));
            assertThat(nodes.getText(THIRD, "/metrics")).contains("murmur_safe_to_stop 1");

            relays.whileLinkIsCut(0, 1, () -> {
                assertThat(nodes.isSafeToStop(THIRD)).isFalse();
                assertThat(status(nodes, THIRD, "--safe-to-stop", "c")).startsWith("Not safe to stop c");
                Nodes.await(
                        "gossip reports the cut",
                        () -> String.valueOf(nodes.getText(THIRD, "/metrics")).contains("murmur_safe_to_stop 0"));
                assertThat(status(nodes, THIRD))
                        .contains(
                                "Replication: degraded",
                                "Some running members cannot be reached",
                                "which has a cut link");
                for (int asked = 0; asked < Nodes.FOUNDERS; asked++) {
                    assertThat(status(nodes, asked, "--safe-to-stop", "c")).startsWith("Not safe to stop c");
                }
            });

            Nodes.await("the node may stop again", () -> nodes.isSafeToStop(THIRD));
        }
    }

    private static String status(Nodes nodes, int asked, String... options) {
        return nodes.murmur(asked, "status " + String.join(" ", options)).output();
    }
}
