package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onClientRequest;

import io.murmur.model.Consistency;
import io.murmur.model.TagRecord;
import io.murmur.protocol.ClientRequest;
import io.murmur.quorum.call.RequestRouter;
import java.util.List;

/** Mutants of invalidation by tag. */
final class TagMutants {

    /** Tags are validated against a single replica, which may have missed an invalidation or a new record. */
    static final Mutant READ_TAGS_AT_ONE =
            new Mutant("TagRecordsTest#replicaThatMissedTheInvalidationServesNoStaleEntry", new Mutation() {
                @Override
                RequestRouter mutateTagRouter(RequestRouter router) {
                    return (key, request, callback) -> router.route(
                            key,
                            request instanceof ClientRequest.Get
                                    ? new ClientRequest.Get(0, 0, request.deadlineNanos(), key, Consistency.ONE)
                                    : request,
                            callback);
                }
            });

    /** A tag is invalidated by overwriting its record on one replica. */
    static final Mutant INVALIDATE_TAGS_AT_ONE = new Mutant(
            Scenario.TAGS,
            onClientRequest(
                    ClientRequest.Delete.class,
                    delete -> new ClientRequest.Put(
                            delete.id(),
                            delete.epoch(),
                            delete.deadlineNanos(),
                            delete.key(),
                            TagRecord.value(delete.deadlineNanos()),
                            ClientRequest.TTL_NONE,
                            Consistency.ONE,
                            false,
                            false,
                            delete.origin(),
                            List.of())));

    /** A tag's record is not extended together with the TTL of an entry. */
    static final Mutant SKIP_TAG_EXTENSION =
            new Mutant("TagRecordsTest#recordIsExtendedWithTheTtlOfAnEntry", new Mutation() {
                @Override
                RequestRouter mutateTagRouter(RequestRouter router) {
                    return (key, request, callback) -> {
                        if (request instanceof ClientRequest.Get) {
                            router.route(key, request, callback);
                        }
                    };
                }
            });

    private TagMutants() {}
}
