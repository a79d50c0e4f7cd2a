package io.murmur.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The coordinator's trace of one operation: its requests to the replicas, and their replies. Durations are measured
 * from the start of the operation. Immutable.
 */
public interface RequestTrace {

    /** Returns {@code get}, {@code put}, {@code delete}, or {@code change} for any atomic operation. */
    String operation();

    /** Returns the effective consistency level. */
    String consistency();

    /** Returns the name of the node that coordinated the operation. */
    String coordinator();

    /** Returns the key's partition. */
    int partition();

    /** Returns a summary such as {@code succeeded on 2 replicas}, or the name of the failure. */
    String outcome();

    /** Returns the total duration. */
    Duration duration();

    /** Returns the requests, in the order in which they were sent. */
    List<ReplicaRequest> steps();

    /** Returns the number of further steps that were not recorded. */
    int omittedSteps();

    /** One request to a replica or a fallback node. Immutable. */
    interface ReplicaRequest {

        /** Returns the name of the node that the request was sent to. */
        String node();

        /** Returns the request type; for a hint, also the replica that it is for. */
        String request();

        /** Returns why the request was sent. */
        String reason();

        /** Returns the attempt number. */
        int attempt();

        /** Returns when the request was sent. */
        Duration sentAfter();

        /** Returns when the reply arrived; empty if there was none. */
        Optional<Duration> respondedAfter();

        /** Returns a summary of the reply, or {@code "none"}. */
        String response();
    }
}
