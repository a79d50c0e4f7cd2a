package io.murmur.membership;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.InvariantError;
import io.murmur.model.NodeId;
import io.murmur.peer.Ballot;
import org.junit.jupiter.api.Test;

class VoteTest {

    @Test
    void lowerBallotFailsCheck() {
        NodeId node = new NodeId(1, 1);
        Vote vote = Vote.none(1).promise(new Ballot(2, node));

        assertThatThrownBy(() -> vote.promise(new Ballot(1, node))).isInstanceOf(InvariantError.class);
    }
}
