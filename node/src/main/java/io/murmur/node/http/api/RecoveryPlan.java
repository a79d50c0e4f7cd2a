package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.util.List;

/**
 * The response to a dry run of {@code POST /ring/recovery}.
 *
 * @param started false in a dry run; otherwise the response has the properties of {@link ChangeStatus.Started}
 * @param confirm the code that starts the recovery
 * @param aborts the ring change that the recovery would abort, or an empty string
 */
public record RecoveryPlan(
        boolean started,
        String confirm,
        List<String> lost,
        List<String> survivors,
        int voters,
        long lostVoters,
        @JsonInclude(Include.NON_EMPTY) String aborts,
        int partitions,
        List<Loss> caches) {

    /** The number of a cache's partitions that have lost some, a majority, or all of their replicas. */
    public record Loss(String name, int someLost, int majorityLost, int allLost) {}
}
