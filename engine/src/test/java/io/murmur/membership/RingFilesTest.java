package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.membership.legacy.Version7Rings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.peer.Ballot;
import java.io.ByteArrayOutputStream;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that the ring files keep the format of their cluster version. See CONTRIBUTING.md. */
class RingFilesTest {

    @Test
    void writesReleasedFormats() {
        NodeId node = new NodeId(1, 2);
        Ring ring = new Ring(3, 1, 2, List.of(new Member(node, "n", "h", 7000, "r", "z", 4)), List.of(List.of(node)))
                .withVersion(Version7Rings.VERSION);
        ByteArrayOutputStream files = new ByteArrayOutputStream();
        files.writeBytes(RingFiles.ring(ring));
        files.writeBytes(RingFiles.vote(Vote.none(3).accept(new Ballot(6, node), ring)));
        files.writeBytes(RingFiles.number(7));
        files.writeBytes(RingFiles.pledge(new VersionPledge(8, 9)));

        assertThat(Base64.getEncoder().encodeToString(files.toByteArray()))
                .isEqualTo("BQcAAAAAAAAAAAAAAAAAAAAAAwECAQAAAAAAAAABAAAAAAAAAAIBbgFo2DYBcgF6BAEAAQAAAAAAAAAB"
                        + "AAAAAAAAAAIGAAAAAAAFAwYAAAAAAAAAAQAAAAAAAAACAQYAAAAAAAAAAQAAAAAAAAACBwAAAAAAAAAA"
                        + "AAAAAAAAAAADAQIBAAAAAAAAAAEAAAAAAAAAAgFuAWjYNgFyAXoEAQABAAAAAAAAAAEAAAAAAAAAAgYA"
                        + "AAAAAAUHBQgJ");
    }
}
