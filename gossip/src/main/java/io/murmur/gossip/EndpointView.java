package io.murmur.gossip;

import io.murmur.peer.EndpointState;

/**
 * A snapshot of a node's gossip state and liveness, for monitoring.
 *
 * @param state the latest state received
 * @param liveness the local failure detector's verdict
 * @param phi the suspicion level; 0 for the local node
 * @param sinceMillis milliseconds since the node last changed between up and down, excluding local pauses
 */
public record EndpointView(EndpointState state, LivenessState liveness, double phi, long sinceMillis) {

    /** Returns the state that operators see: alive, suspect, unreachable, dead, stopped or left. */
    public String stateName() {
        return switch (liveness) {
            case ALIVE -> "alive";
            case SUSPECT -> "suspect";
            case UNREACHABLE -> "unreachable";
            case DEAD ->
                switch (state.attributes().status()) {
                    case LEFT -> "left";
                    case STOPPING -> "stopped";
                    case JOINING, UP, LEAVING -> "dead";
                };
        };
    }
}
