package io.murmur.cluster.wire;

import io.murmur.cluster.Storage;
import io.murmur.cluster.message.Ballot;
import io.murmur.cluster.message.CellId;
import io.murmur.cluster.message.ChangeTimes;
import io.murmur.cluster.message.ClockMessage;
import io.murmur.cluster.message.ClusterModePorts;
import io.murmur.cluster.message.CompareDigests;
import io.murmur.cluster.message.DigestsCompared;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointDigest;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointState;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.ExternalAddress;
import io.murmur.cluster.message.ForwardedOperation;
import io.murmur.cluster.message.ForwardedResult;
import io.murmur.cluster.message.GossipMessage;
import io.murmur.cluster.message.InspectMessage;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.PubSubMessage;
import io.murmur.cluster.message.Publication;
import io.murmur.cluster.message.RingMessage;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.cluster.message.SyncReply;
import io.murmur.cluster.message.SyncRequest;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.Uptime;
import io.murmur.cluster.message.VersionMessage;
import io.murmur.cluster.message.WritesStored;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Durability;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Glob;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.WireCredentials;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.Delivery;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.protocol.wire.MessageCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.arbitraries.StringArbitrary;
import org.jspecify.annotations.Nullable;

/**
 * Generates valid messages of every type for property tests. Deadlines are within ten seconds of {@link #NOW_NANOS}.
 */
final class Messages {

    /** The sender's monotonic time when the messages are created. */
    static final long NOW_NANOS = 5_000_000_000L;

    private Messages() {}

    /** Returns one generator per message type. A test checks that no type is missing. */
    static Map<Class<? extends Message>, Arbitrary<? extends Message>> byKind() {
        Map<Class<? extends Message>, Arbitrary<? extends Message>> kinds =
                new TreeMap<>(Comparator.comparing(Class::getName));
        Arbitrary<Publication> publications = Combinators.combine(
                        keys().map(Key::cache),
                        keys().map(Key::cache),
                        booleans(),
                        bytes(100),
                        bytes(1000),
                        messageOrigins())
                .as(Publication::new);
        addPubSubRequests(kinds);
        kinds.put(
                PubSubMessage.Data.class,
                Combinators.combine(longs(), millis(), millis(), publications).as(PubSubMessage.Data::new));
        kinds.put(
                PubSubMessage.Heartbeat.class,
                Combinators.combine(longs(), millis(), millis(), booleans()).as(PubSubMessage.Heartbeat::new));
        kinds.put(
                PubSubMessage.Ack.class,
                Combinators.combine(longs(), millis(), booleans()).as(PubSubMessage.Ack::new));
        Arbitrary<String> words = Arbitraries.strings().alpha().ofMaxLength(InspectMessage.MAX_NAME_BYTES);
        kinds.put(
                InspectMessage.Query.class, Combinators.combine(longs(), words).as(InspectMessage.Query::new));
        kinds.put(
                InspectMessage.Answer.class,
                Combinators.combine(longs(), bytes(1000)).as(InspectMessage.Answer::new));
        kinds.put(
                InspectMessage.Failed.class, Combinators.combine(longs(), words).as(InspectMessage.Failed::new));
        kinds.put(VersionMessage.Query.class, longs().map(VersionMessage.Query::new));
        kinds.put(
                VersionMessage.Pledge.class,
                Combinators.combine(longs(), longs(), protocols()).as(VersionMessage.Pledge::new));
        kinds.put(
                VersionMessage.Supported.class,
                Combinators.combine(longs(), versionRanges()).as(VersionMessage.Supported::new));
        kinds.put(
                ClockMessage.Probe.class,
                Combinators.combine(longs(), booleans(), uptimes().injectNull(0.5))
                        .as(ClockMessage.Probe::new));
        kinds.put(
                ClockMessage.Reading.class,
                Combinators.combine(longs(), longs(), longs(), longs(), booleans())
                        .as(ClockMessage.Reading::new));
        kinds.put(TrackingMessage.Watch.class, keys().map(TrackingMessage.Watch::new));
        kinds.put(
                TrackingMessage.KeyVersion.class,
                Combinators.combine(keys(), versions()).as(TrackingMessage.KeyVersion::new));
        kinds.put(
                TrackingMessage.Track.class,
                Combinators.combine(
                                longs(),
                                keys().map(Key::cache).list().ofMaxSize(3),
                                Arbitraries.of(TrackingMessage.Purpose.class),
                                millis(),
                                nodes().list().ofMaxSize(3))
                        .as(TrackingMessage.Track::new));
        kinds.put(
                TrackingMessage.Changes.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                Arbitraries.integers().between(0, 255),
                                Arbitraries.integers().between(1, 256),
                                Arbitraries.longs().greaterOrEqual(0),
                                Combinators.combine(
                                                keys(),
                                                versions(),
                                                Combinators.combine(Arbitraries.integers(), cells().injectNull(0.5))
                                                        .as(TrackingMessage.StoredCell::new)
                                                        .injectNull(0.3))
                                        .as(TrackingMessage.Change::new)
                                        .list()
                                        .ofMaxSize(4),
                                keys().list().ofMaxSize(3),
                                Combinators.combine(
                                                millis(),
                                                millis(),
                                                Combinators.combine(
                                                                Arbitraries.integers()
                                                                        .between(0, Slots.COUNT - 1),
                                                                Arbitraries.integers()
                                                                        .between(0, Slots.COUNT - 1))
                                                        .as(TrackingMessage.SlotRange::new)
                                                        .list()
                                                        .ofMaxSize(3))
                                        .as(TrackingMessage.AsOf::new))
                        .as(TrackingMessage.Changes::new));
        kinds.put(
                Handshake.Hello.class,
                Combinators.combine(
                                versionRanges(),
                                names(),
                                nodes().injectNull(0.3),
                                names(),
                                credentials().injectNull(0.5),
                                claims().injectNull(0.5))
                        .as((protocol, cluster, node, name, credentials, claim) -> new Handshake.Hello(
                                protocol, cluster, node, name, claim == null ? credentials : null, claim)));
        kinds.put(
                Handshake.Welcome.class,
                Combinators.combine(
                                protocols(),
                                names(),
                                nodes(),
                                names(),
                                longs(),
                                clusters().injectNull(0.3))
                        .as(Handshake.Welcome::new));
        kinds.put(
                Handshake.Rejected.class,
                Combinators.combine(texts(200), Arbitraries.of(Handshake.Cause.class))
                        .as(Handshake.Rejected::new));
        kinds.put(Handshake.GoAway.class, Arbitraries.just(new Handshake.GoAway()));
        kinds.put(
                ClientRequest.Get.class,
                Combinators.combine(longs(), longs(), deadlines(), keys(), levels(), booleans())
                        .as(ClientRequest.Get::new));
        kinds.put(
                ClientRequest.Put.class,
                Combinators.combine(longs(), deadlines(), keys(), values(), timesToLive(), levels(), flags(), origins())
                        .flatAs((id, deadline, key, value, timeToLive, level, flags, origin) -> tags().map(
                                        tags -> new ClientRequest.Put(
                                                id,
                                                id,
                                                deadline,
                                                key,
                                                TypedValue.string(value.bytes()),
                                                timeToLive,
                                                level,
                                                flags.get(0),
                                                flags.get(1),
                                                origin,
                                                tags))));
        kinds.put(
                ClientRequest.Delete.class,
                Combinators.combine(longs(), longs(), deadlines(), keys(), levels(), booleans(), booleans(), origins())
                        .as(ClientRequest.Delete::new));
        kinds.put(
                ClientRequest.GetAll.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys().list().ofMaxSize(5),
                                levels(),
                                Arbitraries.of(false, true))
                        .as(ClientRequest.GetAll::new));
        Arbitrary<List<ClientRequest.PutEntry>> entries = Combinators.combine(keys(), values())
                .as(ClientRequest.PutEntry::new)
                .list()
                .ofMaxSize(4);
        kinds.put(
                ClientRequest.PutAll.class,
                Combinators.combine(
                                longs(), deadlines(), entries, timesToLive(), levels(), booleans(), origins(), tags())
                        .as((id, deadline, all, timeToLive, level, sloppy, origin, tags) -> new ClientRequest.PutAll(
                                id, ~id, deadline, all, timeToLive, level, sloppy, origin, tags)));
        Arbitrary<List<ClientRequest.BulkEntry>> bulkEntries = Combinators.combine(keys(), values(), longs())
                .as(ClientRequest.BulkEntry::new)
                .list()
                .ofMaxSize(4);
        kinds.put(
                ClientRequest.BulkPut.class,
                Combinators.combine(longs(), longs(), deadlines(), bulkEntries, levels(), origins())
                        .as(ClientRequest.BulkPut::new));
        kinds.put(
                ClientRequest.AcquireTag.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys().map(Key::cache),
                                tagNames(),
                                timesToLive(),
                                levelsOrQuorum())
                        .as(ClientRequest.AcquireTag::new));
        kinds.put(
                ClientRequest.DeleteAll.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys().list().ofMaxSize(5),
                                levels(),
                                booleans(),
                                origins())
                        .as(ClientRequest.DeleteAll::new));
        kinds.put(
                ClientRequest.GetRing.class,
                Combinators.combine(longs(), longs(), deadlines()).as(ClientRequest.GetRing::new));
        kinds.put(
                ClientRequest.Clear.class,
                Combinators.combine(
                                longs(), longs(), deadlines(), keys(), origins(), levelsOrQuorum(), partitionsToClear())
                        .as((id, epoch, deadline, key, origin, level, partitions) -> new ClientRequest.Clear(
                                id,
                                epoch,
                                deadline,
                                key.cache(),
                                origin,
                                level,
                                origin != null && origin.hasClientId() ? partitions : List.of())));
        kinds.put(
                ClientRequest.ManageCache.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                Arbitraries.of(ClientRequest.ManageCache.Action.class),
                                keys(),
                                Arbitraries.strings()
                                        .alpha()
                                        .ofMaxLength(60)
                                        .list()
                                        .ofMaxSize(4))
                        .as((id, epoch, deadline, action, key, settings) ->
                                new ClientRequest.ManageCache(id, epoch, deadline, action, key.cache(), settings)));
        kinds.put(
                ClientRequest.GetKeys.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys(),
                                Arbitraries.integers().between(0, Slots.COUNT - 1),
                                keys().injectNull(0.5),
                                Combinators.combine(Arbitraries.integers().between(1, SyncRequest.MAX_HEADS), millis())
                                        .as(Map::entry),
                                levels())
                        .as((id, epoch, deadline, key, slot, after, limit, level) -> new ClientRequest.GetKeys(
                                id,
                                epoch,
                                deadline,
                                key.cache(),
                                slot,
                                after,
                                limit.getKey(),
                                level,
                                limit.getValue(),
                                slot % 2 == 0 ? null : key.bytes())));
        kinds.put(
                ClientRequest.GetInvalidations.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys().map(Key::cache),
                                longs(),
                                millis(),
                                Arbitraries.integers().between(0, ClientRequest.GetInvalidations.MAX_WAIT_MILLIS))
                        .as(ClientRequest.GetInvalidations::new));
        kinds.put(
                ClientRequest.GetChanges.class,
                Combinators.combine(
                                longs(),
                                deadlines(),
                                keys().map(Key::cache),
                                longs(),
                                millis(),
                                Arbitraries.integers().between(1, ClientRequest.MAX_BATCH),
                                Arbitraries.integers(),
                                Arbitraries.of(false, true))
                        .as((id, deadline, cache, journal, number, limit, shares, refusesEviction) ->
                                new ClientRequest.GetChanges(
                                        id, ~id, deadline, cache, journal, number, limit, shares, refusesEviction)));
        kinds.put(
                ClientRequest.AtomicUpdate.class,
                Combinators.combine(
                                longs(),
                                deadlines(),
                                keys(),
                                operations(),
                                booleans(),
                                origins(),
                                tags(),
                                Arbitraries.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL))
                        .as((id, deadline, key, operation, traced, origin, tags, level) ->
                                new ClientRequest.AtomicUpdate(
                                        id, ~id, deadline, key, operation, traced, origin, tags, level)));
        kinds.put(
                ClientRequest.Transfer.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys(),
                                Arbitraries.of(ClientRequest.TransferStep.class),
                                bytes(100),
                                booleans())
                        .as(ClientRequest.Transfer::new));
        kinds.put(
                ClientRequest.View.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys(),
                                viewOperations(),
                                timesToLive(),
                                levels(),
                                origins())
                        .as(ClientRequest.View::new));
        Arbitrary<ClientRequest.OneKey> operations = Arbitraries.oneOf(Stream.of(
                        ClientRequest.Get.class,
                        ClientRequest.Put.class,
                        ClientRequest.Delete.class,
                        ClientRequest.AtomicUpdate.class,
                        ClientRequest.View.class)
                .<Arbitrary<? extends ClientRequest.OneKey>>map(
                        kind -> Objects.requireNonNull(kinds.get(kind)).map(kind::cast))
                .toList());
        kinds.put(
                ClientRequest.Commit.class,
                Combinators.combine(
                                longs(),
                                deadlines(),
                                Combinators.combine(operations, bytes(32).injectNull(0.5))
                                        .as(ClientRequest.Step::new)
                                        .list()
                                        .ofMinSize(1)
                                        .ofMaxSize(3),
                                Arbitraries.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL),
                                origins())
                        .as((id, deadline, steps, level, origin) -> new ClientRequest.Commit(
                                id,
                                ~id,
                                deadline,
                                steps,
                                level,
                                origin == null ? null : new ClientRequest.CommitId(new UUID(id, -id), id + 1),
                                origin)));
        kinds.put(
                ClientRequest.Preview.class,
                Combinators.combine(longs(), deadlines(), operations, levels(), counts())
                        .as((id, deadline, operation, level, omitted) -> new ClientRequest.Preview(
                                id, ~id, deadline, List.of(operation, operation), level, -id, omitted)));
        kinds.put(
                ClientReply.One.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                Arbitraries.oneOf(
                                        results(), results(), viewResults(), commitResults(), pubSubResults()),
                                traces().injectNull(0.5))
                        .as(ClientReply.One::new));
        kinds.put(
                ClientReply.Many.class,
                Combinators.combine(longs(), longs(), results().list().ofMaxSize(4))
                        .as(ClientReply.Many::new));
        kinds.put(
                ClientReply.RingReply.class,
                Combinators.combine(longs(), longs(), rings(), longs(), longs()).as(ClientReply.RingReply::new));
        kinds.put(
                ClientReply.CachesReply.class,
                Combinators.combine(longs(), longs(), caches().list().ofMaxSize(3))
                        .as(ClientReply.CachesReply::new));
        kinds.put(
                PeerRequest.Write.class,
                Combinators.combine(longs(), longs(), deadlines(), keys(), cells(), origins())
                        .as((id, epoch, deadline, key, cell, origin) -> new PeerRequest.Write(
                                id,
                                epoch,
                                deadline,
                                key,
                                cell,
                                // Usually the write has not been restamped.
                                origin == null || id % 3 == 0
                                        ? origin
                                        : new IdempotencyKey(
                                                cell.version(),
                                                origin.sinceNanos(),
                                                origin.isRetry(),
                                                origin.clientId()))));
        kinds.put(
                PeerRequest.Hint.class,
                Combinators.combine(longs(), longs(), deadlines(), nodes(), keys(), cells())
                        .as(PeerRequest.Hint::new));
        kinds.put(
                PeerRequest.Read.class,
                Combinators.combine(longs(), longs(), deadlines(), keys(), Arbitraries.of(false, true))
                        .as(PeerRequest.Read::new));
        kinds.put(
                PeerRequest.ReadDigest.class,
                Combinators.combine(longs(), longs(), deadlines(), keys(), Arbitraries.of(false, true))
                        .as(PeerRequest.ReadDigest::new));
        kinds.put(
                PeerReply.WriteReply.class,
                Combinators.combine(longs(), longs(), versions().injectNull(0.5))
                        .as(PeerReply.WriteReply::new));
        kinds.put(
                PeerRequest.Prepare.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys(),
                                versions(),
                                versions().injectNull(0.5),
                                namedOrigins().list().ofMaxSize(3),
                                versions().injectNull(0.5))
                        .as(PeerRequest.Prepare::new));
        kinds.put(
                PeerRequest.Accept.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                keys(),
                                cells(),
                                links(),
                                versions().injectNull(0.5),
                                cells().map(Digest::of).injectNull(0.5))
                        .as(PeerRequest.Accept::new)
                        .flatMap(Messages::withBlindVariants));
        kinds.put(
                PeerReply.Promised.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                cells().injectNull(0.3),
                                booleans(),
                                links(),
                                appliedOperations(),
                                versions().list().ofMaxSize(3),
                                histories())
                        .as(PeerReply.Promised::new));
        kinds.put(
                PeerReply.Accepted.class, Combinators.combine(longs(), longs()).as(PeerReply.Accepted::new));
        kinds.put(
                PeerReply.BallotRejected.class,
                Combinators.combine(longs(), longs(), versions(), booleans()).as(PeerReply.BallotRejected::new));
        kinds.put(
                PeerReply.DuplicateWrite.class,
                Combinators.combine(longs(), longs(), versions().injectNull(0.5))
                        .as(PeerReply.DuplicateWrite::new));
        kinds.put(
                PeerReply.HintStored.class,
                Combinators.combine(longs(), longs()).as(PeerReply.HintStored::new));
        kinds.put(
                PeerReply.ReadReply.class,
                Combinators.combine(longs(), longs(), cells().injectNull(0.3), settledStates(), changeTimes(1))
                        .as(PeerReply.ReadReply::new));
        kinds.put(
                PeerReply.DigestReply.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                cells().map(Digest::of).injectNull(0.3),
                                settledStates(),
                                changeTimes(1))
                        .as(PeerReply.DigestReply::new));
        kinds.put(
                PeerReply.Refused.class,
                Combinators.combine(longs(), longs(), failures()).as(PeerReply.Refused::new));
        Arbitrary<PeerRequest.Store> batched = Arbitraries.of(PeerRequest.Write.class, PeerRequest.Accept.class)
                .flatMap(kind -> Objects.requireNonNull(kinds.get(kind)).map(PeerRequest.Store.class::cast));
        kinds.put(
                ForwardedOperation.class,
                Combinators.combine(longs(), longs(), deadlines(), keys(), cells().injectNull(0.3), origins())
                        .as(ForwardedOperation::new));
        kinds.put(
                ForwardedResult.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                versions().injectNull(0.3),
                                cells().injectNull(0.3),
                                Arbitraries.integers().between(0, Ring.MAX_OWNERS))
                        .as(ForwardedResult::new));
        kinds.put(
                StoreWrites.class,
                Combinators.combine(
                                longs(), longs(), deadlines(), batched.list().ofMaxSize(5))
                        .as(StoreWrites::new));
        kinds.put(
                WritesStored.class,
                Combinators.combine(longs(), longs(), longs()).as(WritesStored::new));
        transactionMessages(kinds);
        Arbitrary<CompareDigests.Read> compared = Combinators.combine(
                        longs(), longs(), keys(), Arbitraries.of(false, true), cells().map(Digest::of))
                .as(CompareDigests.Read::new);
        kinds.put(
                CompareDigests.class,
                Combinators.combine(
                                longs(), longs(), deadlines(), compared.list().ofMaxSize(5))
                        .as(CompareDigests::new));
        kinds.put(
                DigestsCompared.class,
                longs().flatMap(matching -> Combinators.combine(
                                longs(),
                                longs(),
                                Arbitraries.just(matching),
                                longs(),
                                changeTimes(Long.bitCount(matching)))
                        .as(DigestsCompared::new)));
        kinds.putAll(gossip());
        ringMessages(kinds);
        syncMessages(kinds);
        return kinds;
    }

    /** Generates a proposal, its blind form, and a blind form with the link that the codec abbreviates. */
    private static Arbitrary<PeerRequest.Accept> withBlindVariants(PeerRequest.Accept it) {
        Version basis = it.basis() == null ? null : it.basis().version();
        Arbitrary<List<PeerReply.ProposalRecord>> implied = appliedOperations()
                .map(operations ->
                        List.of(new PeerReply.ProposalRecord(it.cell().version(), basis, operations)));
        return Arbitraries.oneOf(
                Arbitraries.just(it),
                Arbitraries.oneOf(implied, Arbitraries.just(it.links()))
                        .map(links -> new PeerRequest.Accept(
                                it.id(),
                                it.epoch(),
                                it.deadlineNanos(),
                                it.key(),
                                it.cell(),
                                links,
                                it.next(),
                                it.basis(),
                                true)));
    }

    private static Arbitrary<List<Integer>> partitionsToClear() {
        return Arbitraries.of(List.of(), List.of(0), List.of(3, 200, 16_383));
    }

    /** Generates origins that are up to 30 minutes old. */
    private static Arbitrary<IdempotencyKey> namedOrigins() {
        return Combinators.combine(
                        versions(),
                        Arbitraries.integers().between(0, 1_800_000_000),
                        booleans(),
                        Arbitraries.oneOf(Arbitraries.just(0L), longs()))
                .as((version, ageMicros, again, clientId) -> new IdempotencyKey(
                        version,
                        NOW_NANOS - 1000L * ageMicros,
                        again,
                        clientId,
                        Math.max(0, version.wallMillis() - (clientId == 0 ? 0 : ageMicros % 1000))));
    }

    private static Arbitrary<@Nullable IdempotencyKey> origins() {
        return namedOrigins().injectNull(0.3);
    }

    private static Arbitrary<List<PeerReply.AppliedOperation>> appliedOperations() {
        Arbitrary<byte[]> values =
                Arbitraries.bytes().array(byte[].class).ofMaxSize(2 * PeerReply.MAX_SMALL_RESULT_BYTES);
        return Combinators.combine(versions(), booleans(), values.injectNull(0.5))
                .as(PeerReply.AppliedOperation::new)
                .list()
                .ofMaxSize(3);
    }

    private static Arbitrary<AtomicOperation> operations() {
        return anyOf(operationsByKind().values());
    }

    /** Returns one generator per atomic operation type. A test checks that no type is missing. */
    static Map<Class<? extends AtomicOperation>, Arbitrary<? extends AtomicOperation>> operationsByKind() {
        Map<Class<? extends AtomicOperation>, Arbitrary<? extends AtomicOperation>> kinds =
                new TreeMap<>(Comparator.comparing(Class::getName));
        Arbitrary<Integer> ints = Arbitraries.integers();
        kinds.put(
                AtomicOperation.AcquireLease.class,
                Combinators.combine(longs(), ints, ints, ints, ints).as(AtomicOperation.AcquireLease::new));
        kinds.put(AtomicOperation.RenewLease.class, longs().map(AtomicOperation.RenewLease::new));
        kinds.put(
                AtomicOperation.ReleaseLease.class,
                Combinators.combine(longs(), Arbitraries.of(true, false)).as(AtomicOperation.ReleaseLease::new));
        kinds.put(
                AtomicOperation.TakePermits.class,
                Combinators.combine(ints, ints, longs(), longs()).as(AtomicOperation.TakePermits::new));
        kinds.put(AtomicOperation.DowngradeLease.class, longs().map(AtomicOperation.DowngradeLease::new));
        kinds.put(
                AtomicOperation.SetRate.class,
                Combinators.combine(ints, longs(), Arbitraries.of(true, false)).as(AtomicOperation.SetRate::new));
        kinds.put(AtomicOperation.GetRate.class, Arbitraries.just(new AtomicOperation.GetRate()));
        kinds.put(
                AtomicOperation.PutIfAbsent.class,
                Combinators.combine(values(), timesToLive()).as(AtomicOperation.PutIfAbsent::new));
        kinds.put(
                AtomicOperation.Replace.class,
                Combinators.combine(values(), timesToLive()).as(AtomicOperation.Replace::new));
        kinds.put(
                AtomicOperation.CompareAndSet.class,
                Combinators.combine(values(), values(), timesToLive()).as(AtomicOperation.CompareAndSet::new));
        kinds.put(AtomicOperation.CompareAndRemove.class, values().map(AtomicOperation.CompareAndRemove::new));
        kinds.put(
                AtomicOperation.GetAndPut.class,
                Combinators.combine(values(), timesToLive()).as(AtomicOperation.GetAndPut::new));
        kinds.put(AtomicOperation.Expire.class, timesToLive().map(AtomicOperation.Expire::new));
        kinds.put(AtomicOperation.GetAndTouch.class, timesToLive().map(AtomicOperation.GetAndTouch::new));
        kinds.put(AtomicOperation.GetAndRemove.class, Arbitraries.just(new AtomicOperation.GetAndRemove()));
        kinds.put(
                AtomicOperation.Increment.class,
                Combinators.combine(Arbitraries.longs(), timesToLive()).as(AtomicOperation.Increment::new));
        return kinds;
    }

    private static void transactionMessages(Map<Class<? extends Message>, Arbitrary<? extends Message>> kinds) {
        kinds.put(
                TransactionMessage.Requests.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                versions(),
                                versions(),
                                listsOf(PeerRequest.class, kinds))
                        .as(TransactionMessage.Requests::new));
        kinds.put(
                TransactionMessage.ChangeLocks.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                versions(),
                                Arbitraries.of(TransactionMessage.LockAction.class),
                                Arbitraries.integers()
                                        .between(0, Slots.COUNT - 1)
                                        .list()
                                        .ofMaxSize(3))
                        .as(TransactionMessage.ChangeLocks::new));
        kinds.put(
                TransactionMessage.Replies.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                listsOf(PeerReply.class, kinds),
                                Arbitraries.of(TransactionMessage.Contention.class),
                                waiters())
                        .as(TransactionMessage.Replies::new));
        kinds.put(
                TransactionMessage.Transfer.class,
                Combinators.combine(
                                longs().list().ofSize(3),
                                versions().list().ofSize(3),
                                Arbitraries.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL),
                                keys(),
                                lockedKeys().list().ofMaxSize(3),
                                waiters())
                        .as((ids, versions, level, record, keys, waiters) -> new TransactionMessage.Transfer(
                                ids.get(0),
                                ids.get(1),
                                ids.get(2),
                                versions.get(0),
                                versions.get(1),
                                level,
                                record,
                                versions.get(2),
                                keys,
                                waiters)));
        kinds.put(
                TransactionMessage.Progress.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                Arbitraries.of(TransactionMessage.Status.class),
                                Arbitraries.integers().between(0, Integer.SIZE))
                        .as(TransactionMessage.Progress::new));
    }

    private static Arbitrary<List<TransactionMessage.Attempt>> waiters() {
        return Combinators.combine(nodes(), longs())
                .as(TransactionMessage.Attempt::new)
                .list()
                .ofMaxSize(TransactionMessage.MAX_WAITERS);
    }

    private static Arbitrary<TransactionMessage.LockedKey> lockedKeys() {
        return Combinators.combine(
                        keys(), longs(), versions(), cells().injectNull(0.2), booleans(), cells().injectNull(0.2))
                .as(TransactionMessage.LockedKey::new);
    }

    /** Returns short lists of the messages of a type that have been added so far. */
    private static <T> Arbitrary<List<T>> listsOf(
            Class<T> type, Map<Class<? extends Message>, Arbitrary<? extends Message>> kinds) {
        List<Arbitrary<? extends T>> matching = new ArrayList<>();
        kinds.forEach((kind, messages) -> {
            if (type.isAssignableFrom(kind)) {
                matching.add(messages.map(type::cast));
            }
        });
        return Arbitraries.<T>oneOf(matching).list().ofMaxSize(3);
    }

    private static void ringMessages(Map<Class<? extends Message>, Arbitrary<? extends Message>> kinds) {
        kinds.put(
                RingMessage.Prepare.class,
                Combinators.combine(longs(), longs(), ballots()).as(RingMessage.Prepare::new));
        kinds.put(
                RingMessage.Promise.class,
                Combinators.combine(longs(), longs(), ballots(), ballots(), rings().injectNull(0.5))
                        .as((id, epoch, ballot, in, ring) ->
                                new RingMessage.Promise(id, epoch, ballot, ring == null ? null : in, ring)));
        kinds.put(
                RingMessage.Accept.class,
                Combinators.combine(longs(), ballots(), rings()).as(RingMessage.Accept::new));
        kinds.put(
                RingMessage.Accepted.class,
                Combinators.combine(longs(), longs(), ballots()).as(RingMessage.Accepted::new));
        kinds.put(
                RingMessage.Preempted.class,
                Combinators.combine(longs(), longs(), ballots()).as(RingMessage.Preempted::new));
        kinds.put(
                RingMessage.Behind.class, Combinators.combine(longs(), longs()).as(RingMessage.Behind::new));
        kinds.put(
                RingMessage.FetchRing.class,
                Combinators.combine(longs(), longs()).as(RingMessage.FetchRing::new));
        kinds.put(
                RingMessage.Decided.class, Combinators.combine(longs(), rings()).as(RingMessage.Decided::new));
        kinds.put(
                RingMessage.Change.class,
                Combinators.combine(longs(), changes()).as(RingMessage.Change::new));
        kinds.put(
                RingMessage.ChangeReply.class,
                Combinators.combine(longs(), longs(), texts(60).injectNull(0.5)).as(RingMessage.ChangeReply::new));
        kinds.put(
                RingMessage.Recover.class,
                Combinators.combine(longs(), longs(), rings(), Arbitraries.of(true, false))
                        .as(RingMessage.Recover::new));
        kinds.put(
                RingMessage.RecoverReply.class,
                Combinators.combine(
                                longs(), Arbitraries.of(true, false), texts(60).injectNull(0.5))
                        .as(RingMessage.RecoverReply::new));
    }

    private static void syncMessages(Map<Class<? extends Message>, Arbitrary<? extends Message>> kinds) {
        Arbitrary<Integer> slots = Arbitraries.integers().between(0, Slots.COUNT - 1);
        Arbitrary<Integer> sizes = Arbitraries.integers().between(0, MessageCodec.MAX_BODY_BYTES);
        Arbitrary<Integer> replicas = Arbitraries.integers().between(0, Ring.MAX_REPLICAS);
        Arbitrary<Integer> leafBits = Arbitraries.integers().between(0, SyncRequest.MAX_LEAF_BITS);
        Arbitrary<List<Integer>> leaves = Arbitraries.integers()
                .between(0, (1 << SyncRequest.MAX_LEAF_BITS) - 1)
                .list()
                .ofMaxSize(5);
        Arbitrary<List<Integer>> partitions = slots.list().ofMinSize(1).ofMaxSize(5);
        Arbitrary<List<Storage.KeyedCell>> entries = Combinators.combine(keys(), cells())
                .as(Storage.KeyedCell::new)
                .list()
                .ofMinSize(1)
                .ofMaxSize(4);
        kinds.put(
                SyncRequest.NextEntries.class,
                Combinators.combine(
                                longs(), longs(), deadlines(), replicas, slots, slots, keys().injectNull(0.3), sizes)
                        .as((id, epoch, deadline, minReplicas, first, last, after, bytes) ->
                                new SyncRequest.NextEntries(
                                        id, epoch, deadline, last, minReplicas, first, last, after, bytes)));
        kinds.put(
                SyncRequest.Roots.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                replicas,
                                Combinators.combine(slots, longs(), longs())
                                        .as(SyncRequest.Root::new)
                                        .list()
                                        .ofMinSize(1)
                                        .ofMaxSize(5))
                        .as(SyncRequest.Roots::new));
        kinds.put(
                SyncRequest.SlotDigests.class,
                Combinators.combine(longs(), longs(), deadlines(), slots, replicas)
                        .as(SyncRequest.SlotDigests::new));
        kinds.put(
                SyncRequest.LeafDigests.class,
                Combinators.combine(longs(), longs(), deadlines(), slots, replicas, slots, leafBits)
                        .as(SyncRequest.LeafDigests::new));
        kinds.put(
                SyncRequest.SlotVersions.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                replicas,
                                slots,
                                leafBits,
                                leaves,
                                keys().injectNull(0.3))
                        .as((id, epoch, deadline, minReplicas, slot, bits, some, after) -> new SyncRequest.SlotVersions(
                                id, epoch, deadline, slot, minReplicas, slot, bits, some, after)));
        kinds.put(
                SyncRequest.Push.class,
                Combinators.combine(longs(), longs(), deadlines(), slots, entries)
                        .as(SyncRequest.Push::new));
        kinds.put(
                SyncRequest.Purge.class,
                Combinators.combine(longs(), longs(), deadlines(), longs(), partitions)
                        .as(SyncRequest.Purge::new));
        kinds.put(
                SyncRequest.Cells.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                slots,
                                keys().list().ofMaxSize(4))
                        .as(SyncRequest.Cells::new));
        kinds.put(
                SyncRequest.Heads.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                slots,
                                slots,
                                keys().injectNull(0.3),
                                Arbitraries.integers().between(1, SyncRequest.MAX_HEADS),
                                millis())
                        .as((id, epoch, deadline, first, last, after, limit, since) -> new SyncRequest.Heads(
                                id,
                                epoch,
                                deadline,
                                limit % 3 == 0 ? ascending(first, last) : List.of(first),
                                "sessions",
                                first,
                                last,
                                after,
                                limit,
                                since,
                                after != null && limit % 2 == 0 ? Glob.prefixPattern(after.bytes()) : null,
                                limit % 4 == 1 ? KeyKind.SCRIPT : KeyKind.ENTRY,
                                limit % 4 == 3 ? since : 0)));
        kinds.put(
                SyncRequest.CountKeys.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                slots.array(Integer[].class)
                                        .ofMinSize(1)
                                        .ofMaxSize(3)
                                        .map(Messages::ascending),
                                Arbitraries.just("sessions"),
                                slots,
                                slots,
                                millis())
                        .as(SyncRequest.CountKeys::new));
        Arbitrary<SyncReply.Shard> shards = Arbitraries.of(SyncReply.Shard.ONLY, new SyncReply.Shard(2, 3));
        kinds.put(
                SyncReply.KeysCounted.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                shards,
                                Combinators.combine(longs(), longs())
                                        .as(SyncReply.KeySetDigest::new)
                                        .optional(0.7)
                                        .list()
                                        .ofMinSize(1)
                                        .ofMaxSize(3))
                        .as(SyncReply.KeysCounted::new));
        Arbitrary<Boolean> more = Arbitraries.of(true, false);
        kinds.put(
                SyncReply.HeadsReply.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                shards,
                                versions().optional(0.5).list().ofMinSize(1).ofMaxSize(3),
                                Combinators.combine(keys(), versions(), longs(), more)
                                        .as(SyncReply.Head::new)
                                        .list()
                                        .ofMaxSize(4),
                                more)
                        .as(SyncReply.HeadsReply::new));
        kinds.put(
                SyncReply.Entries.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                Combinators.combine(keys(), cells())
                                        .as(Storage.KeyedCell::new)
                                        .list()
                                        .ofMaxSize(4),
                                more)
                        .as(SyncReply.Entries::new));
        kinds.put(
                SyncReply.LeafDigestsReply.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                Combinators.combine(longs(), longs(), longs())
                                        .as(SyncReply.SlotDigest::new)
                                        .list()
                                        .ofMaxSize(20))
                        .as(SyncReply.LeafDigestsReply::new));
        kinds.put(
                SyncReply.RootsReply.class,
                Combinators.combine(longs(), longs(), partitions, partitions).as(SyncReply.RootsReply::new));
        kinds.put(SyncReply.PushAck.class, Combinators.combine(longs(), longs()).as(SyncReply.PushAck::new));
        kinds.put(
                SyncReply.Purged.class,
                Combinators.combine(longs(), longs(), partitions).as(SyncReply.Purged::new));
        kinds.put(
                SyncReply.SlotDigestsReply.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                longs(),
                                longs(),
                                Combinators.combine(longs(), longs(), longs())
                                        .as(SyncReply.SlotDigest::new)
                                        .list()
                                        .ofMaxSize(20))
                        .as(SyncReply.SlotDigestsReply::new));
        kinds.put(
                SyncReply.SlotVersionsReply.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                Combinators.combine(keys(), cells().map(Digest::of))
                                        .as(SyncReply.KeyDigest::new)
                                        .list()
                                        .ofMaxSize(4),
                                more)
                        .as(SyncReply.SlotVersionsReply::new));
        kinds.put(
                SyncReply.Refused.class,
                Combinators.combine(longs(), longs(), failures()).as(SyncReply.Refused::new));
    }

    private static Arbitrary<PeerReply.SettledState> settledStates() {
        return Arbitraries.of(PeerReply.SettledState.class);
    }

    private static Arbitrary<Uptime> uptimes() {
        return Combinators.combine(longs(), longs()).as(Uptime::new);
    }

    private static Arbitrary<ChangeTimes> changeTimes(int count) {
        return Combinators.combine(uptimes(), longs().list().ofSize(count))
                .as(ChangeTimes::new)
                .injectNull(0.5);
    }

    private static Arbitrary<List<PeerReply.ProposalRecord>> links() {
        return Combinators.combine(versions(), versions().injectNull(0.3), appliedOperations())
                .as(PeerReply.ProposalRecord::new)
                .list()
                .ofMaxSize(4);
    }

    private static Arbitrary<Ballot> ballots() {
        return Combinators.combine(Arbitraries.longs().greaterOrEqual(0), nodes())
                .as(Ballot::new);
    }

    /** Returns one generator per ring change type. */
    static Map<Class<? extends RingChange>, Arbitrary<? extends RingChange>> changesByKind() {
        Map<Class<? extends RingChange>, Arbitrary<? extends RingChange>> kinds =
                new TreeMap<>(Comparator.comparing(Class::getName));
        kinds.put(RingChange.Join.class, members().map(RingChange.Join::new));
        kinds.put(RingChange.Leave.class, nodes().map(RingChange.Leave::new));
        kinds.put(RingChange.Remove.class, nodes().map(RingChange.Remove::new));
        kinds.put(
                RingChange.Replace.class,
                Combinators.combine(nodes(), members()).as(RingChange.Replace::new));
        kinds.put(
                RingChange.Move.class,
                Combinators.combine(nodes(), names(), Arbitraries.integers().between(1, Member.MAX_WEIGHT))
                        .as(RingChange.Move::new));
        kinds.put(
                RingChange.Relocate.class,
                Combinators.combine(nodes(), names(), Arbitraries.integers().between(1, 65535))
                        .as(RingChange.Relocate::new));
        kinds.put(RingChange.Abort.class, nodes().map(RingChange.Abort::new));
        kinds.put(RingChange.TestOnly.class, nodes().map(RingChange.TestOnly::new));
        kinds.put(
                RingChange.SetReplicas.class,
                Combinators.combine(
                                Arbitraries.of("default", "a.b").injectNull(0.5),
                                Arbitraries.integers().between(1, Ring.MAX_CONFIGURED_REPLICAS))
                        .as(RingChange.SetReplicas::new));
        return kinds;
    }

    private static Arbitrary<RingChange> changes() {
        return anyOf(changesByKind().values());
    }

    private static Map<Class<? extends Message>, Arbitrary<? extends Message>> gossip() {
        Arbitrary<List<EndpointDigest>> digests = endpointDigests().list().ofMaxSize(4);
        Arbitrary<List<NodeId>> requests = nodes().list().ofMaxSize(3);
        Arbitrary<List<EndpointState>> states = endpointStates().list().ofMaxSize(2);
        return Map.of(
                GossipMessage.Syn.class,
                Combinators.combine(longs(), digests).as(GossipMessage.Syn::new),
                GossipMessage.Ack.class,
                Combinators.combine(longs(), digests, requests, states).as(GossipMessage.Ack::new),
                GossipMessage.Ack2.class,
                Combinators.combine(longs(), requests, states).as(GossipMessage.Ack2::new),
                GossipMessage.Ping.class,
                longs().map(GossipMessage.Ping::new),
                GossipMessage.PingRequest.class,
                Combinators.combine(longs(), nodes()).as(GossipMessage.PingRequest::new),
                GossipMessage.Pong.class,
                Combinators.combine(longs(), endpointDigests()).as(GossipMessage.Pong::new));
    }

    private static Arbitrary<EndpointDigest> endpointDigests() {
        return Combinators.combine(nodes(), naturals(), naturals(), naturals(), naturals())
                .as(EndpointDigest::new);
    }

    private static Arbitrary<EndpointState> endpointStates() {
        Arbitrary<Integer> ports = Arbitraries.integers().between(0, 65535);
        Arbitrary<Integer> openPorts = Arbitraries.integers().between(1, 65535);
        Arbitrary<EndpointState> states = Combinators.combine(
                        Combinators.combine(naturals(), naturals(), naturals(), naturals())
                                .as(List::of),
                        members(),
                        Combinators.combine(ports, ports).as(List::of),
                        Arbitraries.of(EndpointStatus.class),
                        endpointLoads(),
                        names(),
                        versionRanges(),
                        Combinators.combine(names(), openPorts, ports, ports)
                                .as(ExternalAddress::new)
                                .injectNull(0.8))
                .as((numbers, member, both, status, load, release, protocol, external) -> new EndpointState(
                        new EndpointDigest(member.id(), numbers.get(0), numbers.get(1), numbers.get(2), numbers.get(3)),
                        new EndpointAttributes(
                                member, both.get(0), both.get(1), status, load, release, protocol, external, null)));
        return Combinators.combine(
                        states,
                        Combinators.combine(openPorts, openPorts)
                                .as(ClusterModePorts::new)
                                .injectNull(0.5))
                .as((state, clusterMode) ->
                        new EndpointState(state.digest(), state.attributes().withClusterMode(clusterMode)));
    }

    private static Arbitrary<EndpointLoad> endpointLoads() {
        return Combinators.combine(
                        naturals(),
                        naturals(),
                        naturals(),
                        naturals(),
                        Arbitraries.integers().between(0, 16384))
                .as(EndpointLoad::new);
    }

    static Arbitrary<Message> any() {
        return anyOf(byKind().values());
    }

    private static <T> Arbitrary<T> anyOf(Collection<Arbitrary<? extends T>> all) {
        List<Arbitrary<? extends T>> kinds = List.copyOf(all);
        return Arbitraries.integers()
                .between(0, kinds.size() - 1)
                .flatMap(kind -> kinds.get(kind).map(some -> some));
    }

    /** Returns one generator per failure type. A test checks that no type is missing. */
    static Map<Class<? extends Failure>, Arbitrary<? extends Failure>> failuresByKind() {
        Map<Class<? extends Failure>, Arbitrary<? extends Failure>> kinds =
                new TreeMap<>(Comparator.comparing(Class::getName));
        Arbitrary<Failure.Effect> effects = Arbitraries.of(Failure.Effect.class);
        kinds.put(
                Failure.Unavailable.class,
                Combinators.combine(counts(), counts()).as(Failure.Unavailable::new));
        kinds.put(
                Failure.Timeout.class,
                Combinators.combine(counts(), counts(), effects).as(Failure.Timeout::new));
        kinds.put(Failure.Overloaded.class, texts(60).map(Failure.Overloaded::new));
        kinds.put(
                Failure.ClockDrift.class, Combinators.combine(longs(), effects).as(Failure.ClockDrift::new));
        kinds.put(Failure.StaleRing.class, Combinators.combine(longs(), effects).as(Failure.StaleRing::new));
        kinds.put(
                Failure.StorageFailed.class,
                Combinators.combine(texts(60), effects).as(Failure.StorageFailed::new));
        kinds.put(Failure.BadRequest.class, texts(60).map(Failure.BadRequest::new));
        kinds.put(Failure.Forbidden.class, texts(60).map(Failure.Forbidden::new));
        kinds.put(Failure.CacheFull.class, keys().map(key -> new Failure.CacheFull(key.cache())));
        kinds.put(
                Failure.Superseded.class,
                Combinators.combine(versions(), effects, partitionsToClear()).as(Failure.Superseded::new));
        return kinds;
    }

    /** Generates the failures that a replica can report. */
    static Arbitrary<Failure> failures() {
        return anyOf(failuresByKind().values()).filter(failure -> !(failure instanceof Failure.Superseded));
    }

    static Arbitrary<Cell> cells() {
        return Arbitraries.oneOf(
                versions().map(Cell.Tombstone::new),
                liveCells(),
                Combinators.combine(versions(), versions()).as(Cell.Tombstone::new),
                Combinators.combine(versions(), millis(), values(), versions()).as(Cell.Live::new));
    }

    static Arbitrary<Ring> rings() {
        Arbitrary<Integer> partitions = Arbitraries.of(1, 2, 8, 16);
        Arbitrary<Integer> replicas = Arbitraries.integers().between(1, 4);
        Arbitrary<Ring> stable = Combinators.combine(
                        longs(),
                        partitions,
                        replicas,
                        members().list().uniqueElements(Member::id).ofMaxSize(6))
                .as((epoch, parts, wanted, members) -> {
                    Ring planned = RingPlanner.first(parts, wanted, members);
                    List<List<NodeId>> owners =
                            IntStream.range(0, parts).mapToObj(planned::owners).toList();
                    return new Ring(epoch, parts, wanted, members, owners);
                });
        Arbitrary<List<CacheSettings>> cacheLists =
                caches().list().uniqueElements(CacheSettings::name).ofMaxSize(3);
        return Combinators.combine(
                        stable,
                        changes().filter(change -> !(change instanceof RingChange.TestOnly)),
                        cacheLists,
                        members().list().ofMaxSize(2))
                .as((ring, change, caches, fenced) -> inTransition(ring, change)
                        .withFenced(fenced)
                        .withFixedSettings(Map.of("hint-window", caches.size() + "h"))
                        .withCaches(
                                caches,
                                caches.stream()
                                        .limit(1)
                                        .map(CacheSettings::name)
                                        .toList()));
    }

    private static Arbitrary<CacheSettings> caches() {
        Arbitrary<CacheSizeLimit> budgets = Combinators.combine(
                        Arbitraries.longs().greaterOrEqual(1),
                        Arbitraries.longs().greaterOrEqual(1),
                        Arbitraries.of(CacheSizeLimit.Eviction.class))
                .as(CacheSizeLimit::new);
        return Combinators.combine(
                        keys(),
                        Arbitraries.integers().between(1, Ring.MAX_REPLICAS),
                        levels().filter(level -> !Consistency.LOCAL_SERIAL.equals(level)),
                        Arbitraries.of(Durability.class),
                        Arbitraries.longs()
                                .between(1, 1L << 50)
                                .map(Duration::ofMillis)
                                .injectNull(0.3),
                        budgets,
                        Arbitraries.of(KeyEvent.class).set())
                .as((key, replicas, level, durability, live, budget, events) -> new CacheSettings(
                        key.cache(),
                        replicas,
                        Consistency.QUORUM,
                        level == null ? Consistency.ANY : level,
                        durability,
                        live,
                        budget,
                        events));
    }

    /** Returns the ring with a partly completed change, or the original ring if the change is rejected. */
    private static Ring inTransition(Ring ring, RingChange change) {
        try {
            RingChange possible = ring.members().isEmpty() || change instanceof RingChange.Join
                    ? change
                    : new RingChange.Leave(ring.members().get(0).id());
            Ring next = RingSteps.start(ring, possible);
            return RingSteps.pendingNodes(next).size() > 1
                    ? RingSteps.synced(
                            next, RingSteps.pendingNodes(next).iterator().next())
                    : next;
        } catch (RingSteps.Refused e) {
            return ring;
        }
    }

    private static Arbitrary<Member> members() {
        Arbitrary<Integer> ports = Arbitraries.integers().between(1, 65535);
        Arbitrary<Integer> weights = Arbitraries.integers().between(1, Member.MAX_WEIGHT);
        return Combinators.combine(
                        nodes(), names(), names(), ports, Arbitraries.of("east", "", "wést"), names(), weights)
                .as(Member::new);
    }

    private static void addPubSubRequests(Map<Class<? extends Message>, Arbitrary<? extends Message>> kinds) {
        Arbitrary<ChannelFilter> filters = Combinators.combine(
                        millis(),
                        Arbitraries.of(ChannelFilter.Kind.class),
                        bytes(100),
                        Arbitraries.of("", "orders"),
                        booleans())
                .as(ChannelFilter::new);
        kinds.put(
                ClientRequest.Publish.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                longs(),
                                millis(),
                                topicMessages().list().ofMaxSize(3))
                        .as(ClientRequest.Publish::new));
        kinds.put(
                ClientRequest.Subscribe.class,
                Combinators.combine(
                                longs(),
                                longs(),
                                deadlines(),
                                longs(),
                                millis().list().ofMaxSize(3),
                                filters.list().ofMaxSize(3))
                        .as(ClientRequest.Subscribe::new));
        kinds.put(
                ClientRequest.GetMessages.class,
                Combinators.combine(longs(), longs(), deadlines(), longs(), millis())
                        .as(ClientRequest.GetMessages::new));
    }

    private static Arbitrary<ClientReply.Result> pubSubResults() {
        Arbitrary<Delivery> deliveries = Combinators.combine(
                        millis().list().ofMaxSize(3), topicMessages().injectNull(0.3), messageOrigins())
                .as(Delivery::new);
        return Arbitraries.oneOf(
                Combinators.combine(booleans(), booleans()).as(ClientReply.Published::new),
                Combinators.combine(longs(), millis(), deliveries.list().ofMaxSize(3), booleans())
                        .as(ClientReply.Deliveries::new));
    }

    private static Arbitrary<TopicMessage> topicMessages() {
        return Combinators.combine(booleans(), bytes(100), bytes(1000)).as(TopicMessage::new);
    }

    private static Arbitrary<@Nullable MessageOrigin> messageOrigins() {
        return Combinators.combine(longs(), millis()).as(MessageOrigin::new).injectNull(0.5);
    }

    private static Arbitrary<String> tagNames() {
        return Arbitraries.of("a", "customer:42", "{wést}", "x".repeat(255));
    }

    private static Arbitrary<List<TagGeneration>> tags() {
        return Combinators.combine(tagNames(), longs())
                .as(TagGeneration::new)
                .list()
                .ofMaxSize(3);
    }

    private static Arbitrary<List<ViewElement>> viewElements() {
        return Combinators.combine(bytes(16), bytes(16).injectNull(0.3), longs())
                .as(ViewElement::new)
                .list()
                .ofMaxSize(3);
    }

    private static Arbitrary<ViewOperation> viewOperations() {
        return Combinators.combine(
                        Arbitraries.of(ViewOperation.Opcode.class),
                        viewElements(),
                        longs().list().ofSize(3))
                .as((type, elements, numbers) ->
                        new ViewOperation(type, elements, numbers.subList(0, type.parameterCount())));
    }

    private static Arbitrary<ClientReply.Result> commitResults() {
        return Arbitraries.oneOf(
                Arbitraries.of(ClientReply.Elements.KeyEffect.class)
                        .list()
                        .ofMaxSize(4)
                        .map(ClientReply.Committed::new),
                counts().map(ClientReply.Conflict::new));
    }

    private static Arbitrary<ClientReply.Result> viewResults() {
        return Combinators.combine(longs(), viewElements(), Arbitraries.of(ClientReply.Elements.KeyEffect.class))
                .as(ClientReply.Elements::new);
    }

    private static Arbitrary<ClientReply.Result> results() {
        Arbitrary<ClientReply.Result> found = Combinators.combine(liveCells(), counts(), tags())
                .as((cell, answered, tags) -> new ClientReply.Value(cell, cell.version(), answered, tags));
        Arbitrary<ClientReply.Result> nothing = Combinators.combine(versions().injectNull(0.5), counts())
                .as((seen, answered) -> new ClientReply.Value(null, seen, answered));
        Arbitrary<ClientReply.Result> written =
                Combinators.combine(versions(), counts(), counts(), counts()).as(ClientReply.Written::new);
        Arbitrary<ClientReply.Result> failed = anyOf(failuresByKind().values()).map(ClientReply.Failed::new);
        Arbitrary<ClientReply.Result> changed = Combinators.combine(
                        booleans(), values().injectNull(0.3), versions().injectNull(0.3))
                .as(ClientReply.Changed::new);
        Arbitrary<ClientReply.Result> listed = Combinators.combine(
                        keys().list().ofMaxSize(4),
                        Arbitraries.integers().between(ClientReply.Keys.NO_SLOT, Slots.COUNT - 1),
                        keys().injectNull(0.5))
                .as(ClientReply.Keys::new);
        Arbitrary<ClientReply.Result> followed = Combinators.combine(
                        longs(),
                        millis(),
                        millis(),
                        booleans(),
                        keys().list().ofMaxSize(4),
                        Arbitraries.oneOf(found, nothing)
                                .map(ClientReply.Value.class::cast)
                                .optional(0.6)
                                .list()
                                .ofSize(4))
                .as((journal, number, until, isWhole, keys, values) -> new ClientReply.ChangedKeys(
                        journal, number, until, isWhole, keys, values.subList(0, keys.size())));
        Arbitrary<ClientReply.Result> invalidations = Combinators.combine(
                        longs(),
                        millis(),
                        booleans(),
                        millis(),
                        millis(),
                        millis(),
                        Arbitraries.maps(keys(), versions()).ofMaxSize(4))
                .as(ClientReply.Invalidations::new);
        return Arbitraries.oneOf(found, nothing, written, changed, listed, followed, invalidations, failed);
    }

    private static Arbitrary<Long> millis() {
        return Arbitraries.longs().greaterOrEqual(0);
    }

    private static Arbitrary<Trace> traces() {
        Arbitrary<Integer> times = Arbitraries.integers().greaterOrEqual(0);
        Arbitrary<Trace.RequestOutcome> outcomes = Arbitraries.oneOf(
                Arbitraries.just(new Trace.RequestOutcome.InFlight()),
                counts().map(Trace.RequestOutcome.Done::new),
                failures().map(Trace.RequestOutcome.Failed::new));
        Arbitrary<Trace.StepResponse> answers = Arbitraries.oneOf(
                Arbitraries.of(Trace.StepResponse.Plain.class).map(plain -> plain),
                failures().map(Trace.StepResponse.Refused::new));
        Arbitrary<Trace.TracedCall> steps = Combinators.combine(
                        nodes(),
                        Arbitraries.of(Trace.Action.class),
                        nodes().injectNull(0.7),
                        Arbitraries.of(Trace.Reason.class),
                        times,
                        times,
                        Arbitraries.integers().greaterOrEqual(Trace.TracedCall.NEVER),
                        answers)
                .as(Trace.TracedCall::new);
        return Combinators.combine(
                        Arbitraries.of(Trace.Kind.class),
                        keys(),
                        nodes(),
                        levels().map(level -> level == null ? Consistency.QUORUM : level),
                        longs(),
                        times,
                        outcomes,
                        steps.list().ofMaxSize(5))
                .as((kind, key, coordinator, level, startedAt, micros, outcome, some) -> new Trace(
                        kind, key, key.slot(), coordinator, level, startedAt, micros, outcome, some, some.size()));
    }

    private static Arbitrary<List<Boolean>> flags() {
        return booleans().list().ofSize(2);
    }

    private static Arbitrary<Boolean> booleans() {
        return Arbitraries.of(false, true);
    }

    private static Arbitrary<Cell.Live> liveCells() {
        Arbitrary<Long> expiries = Arbitraries.oneOf(longs(), Arbitraries.just(Cell.NEVER));
        return Combinators.combine(versions(), expiries, values()).as(Cell.Live::new);
    }

    private static Arbitrary<Key> keys() {
        Arbitrary<String> caches = Arbitraries.strings()
                .withCharRange('a', 'z')
                .withChars("AZ09._-")
                .ofMinLength(1)
                .ofMaxLength(64);
        return Combinators.combine(caches, Arbitraries.of(KeyKind.class), bytes(40))
                .as(Key::new);
    }

    /** Favours QUORUM, for which some requests have a type code of their own. */
    private static Arbitrary<@Nullable Consistency> levelsOrQuorum() {
        return Arbitraries.oneOf(levels(), Arbitraries.just(Consistency.QUORUM));
    }

    private static Arbitrary<@Nullable Consistency> levels() {
        Arbitrary<Consistency> named = Arbitraries.of(Consistency.Named.class).map(level -> level);
        Arbitrary<Consistency> counted = Arbitraries.integers().between(1, 255).map(Consistency.Count::new);
        return Arbitraries.oneOf(named, counted).injectNull(0.2);
    }

    private static Arbitrary<Version> versions() {
        return Combinators.combine(longs(), nodes()).as(Version::new);
    }

    private static Arbitrary<NodeId> nodes() {
        return Combinators.combine(longs(), longs()).as(NodeId::new);
    }

    private static Arbitrary<Long> deadlines() {
        return Arbitraries.longs().between(NOW_NANOS - 10_000_000_000L, NOW_NANOS + 10_000_000_000L);
    }

    private static Arbitrary<Long> timesToLive() {
        return Arbitraries.oneOf(
                Arbitraries.of(ClientRequest.TTL_NONE, ClientRequest.TTL_CACHE_DEFAULT),
                Arbitraries.longs().greaterOrEqual(1));
    }

    private static Arbitrary<Long> longs() {
        return Arbitraries.longs();
    }

    private static Arbitrary<Long> naturals() {
        return Arbitraries.longs().greaterOrEqual(0);
    }

    private static Arbitrary<VersionRange> versionRanges() {
        Arbitrary<Integer> numbers = Arbitraries.integers().between(1, 300);
        return Combinators.combine(numbers, numbers)
                .as((oldest, count) -> new VersionRange(oldest, oldest + count - 1));
    }

    private static Arbitrary<Integer> protocols() {
        return Arbitraries.integers().greaterOrEqual(0);
    }

    private static Arbitrary<Integer> counts() {
        return Arbitraries.integers().between(0, 1000);
    }

    private static Arbitrary<TypedValue> values() {
        return Combinators.combine(Arbitraries.of(TypedValue.Kind.class), bytes(80))
                .as((kind, bytes) -> new TypedValue(
                        kind,
                        kind == TypedValue.Kind.EXPIRED_STUB ? Arrays.copyOf(bytes, ExpiredStub.VALUE_BYTES) : bytes));
    }

    private static Arbitrary<byte[]> bytes(int limit) {
        return Arbitraries.bytes().array(byte[].class).ofMaxSize(limit);
    }

    private static StringArbitrary names() {
        return texts(40);
    }

    /**
     * Generates credentials from any characters except surrogates, which do not survive UTF-8 encoding when unpaired.
     */
    private static Arbitrary<WireCredentials> credentials() {
        return Arbitraries.oneOf(
                Combinators.combine(texts(20), texts(160)).as(WireCredentials.Password::new),
                texts(160).map(WireCredentials.Token::new));
    }

    private static Arbitrary<IdentityClaim> claims() {
        return Combinators.combine(
                        clusters().injectNull(0.3),
                        texts(80),
                        longs(),
                        longs().list().ofMaxSize(10),
                        longs())
                .as(IdentityClaim::new);
    }

    private static Arbitrary<ClusterId> clusters() {
        return Combinators.combine(longs(), longs()).as(ClusterId::new);
    }

    private static StringArbitrary texts(int maxLength) {
        return Arbitraries.strings()
                .withCharRange(' ', '\uD7FF')
                .withCharRange('\uE000', '\uFFFF')
                .ofMaxLength(maxLength);
    }

    private static Arbitrary<PeerReply.History> histories() {
        Arbitrary<PeerReply.NotApplied> evidence =
                Combinators.combine(versions(), versions()).as(PeerReply.NotApplied::new);
        Arbitrary<List<CellId>> cells = versions().map(CellId::of).list().ofMaxSize(3);
        Arbitrary<PeerReply.AcknowledgedCells> acknowledged =
                Combinators.combine(cells, cells, cells).as(PeerReply.AcknowledgedCells::new);
        return Combinators.combine(
                        versions().injectNull(0.3), evidence.list().ofMaxSize(3), acknowledged.injectNull(0.5))
                .as(PeerReply.History::new);
    }

    private static List<Integer> ascending(Integer... numbers) {
        return Stream.of(numbers).distinct().sorted().toList();
    }
}
