package io.murmur.gossip;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.InvariantError;
import io.murmur.peer.EndpointState;
import org.junit.jupiter.api.Test;

class EndpointTest {

    @Test
    void stateThatIsNotNewerFailsCheck() {
        EndpointState state = new GossipFixture(GossipSettings.DEFAULT).self.state();
        Endpoint endpoint = new Endpoint(state, new FailureDetector.NodeHealth(new PhiAccrual(10, 2_000, 500, 0), 0));

        assertThatThrownBy(() -> endpoint.updateHeartbeat(state.digest())).isInstanceOf(InvariantError.class);
        assertThatThrownBy(() -> endpoint.updateAttributes(state)).isInstanceOf(InvariantError.class);
        assertThatThrownBy(() -> endpoint.restart(state)).isInstanceOf(InvariantError.class);
    }
}
