package io.murmur.node.http.endpoints;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.murmur.antientropy.SyncCounter;
import io.murmur.datatypes.page.PageCounter;
import io.murmur.datatypes.page.PageStore;
import io.murmur.engine.Cleanup;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EngineShard;
import io.murmur.engine.Latencies;
import io.murmur.engine.eviction.CacheUsage;
import io.murmur.gossip.EndpointView;
import io.murmur.handoff.DropReason;
import io.murmur.handoff.HintCounter;
import io.murmur.handoff.HintShard;
import io.murmur.handoff.HintStatistics;
import io.murmur.model.CacheSettings;
import io.murmur.model.Counters;
import io.murmur.model.Slots;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.model.stats.DurationBuckets;
import io.murmur.node.config.Release;
import io.murmur.node.control.Health;
import io.murmur.node.http.HttpEndpointGroup;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.node.inspect.Diagnosis;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.Availability;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.server.RespServer;
import io.murmur.security.Security;
import io.murmur.spi.Rebuild;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.File;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /metrics} for Prometheus. Each shard copies its counters on its own event loop; the HTTP worker thread
 * sums them and renders the response.
 */
final class Metrics implements HttpEndpointGroup {

    private final NodeView node;

    Metrics(NodeView node) {
        this.node = node;
    }

    /** One shard's counters. {@code hints} is null until the hints have been loaded from disk. */
    private record Sample(
            Counters<QuorumCounter> quorum,
            Latencies latencies,
            Counters<SyncCounter> sync,
            @Nullable HintStatistics hints,
            int damagedSlots,
            Map<String, CacheUsage> caches) {}

    private record NodeSample(List<Sample> samples, Health health, Optional<SurveyMetrics> survey) {}

    @Override
    public void addTo(Routes routes) {
        routes.getMetrics("/metrics", (request, responder) -> responder.respondAsync(scrape()));
    }

    private CompletableFuture<Response> scrape() {
        return SurveyMetrics.collect(node.engine().survey())
                .thenCompose(survey -> EngineShard.queryAll(node.shards(), this::sample)
                        .thenCombine(
                                node.readiness().health(health -> health),
                                (samples, health) -> new NodeSample(samples, health, survey)))
                .thenCombineAsync(node.engine().queryCluster(view -> view), this::render, node.httpWorker());
    }

    /** Copies a shard's counters. Must run on the shard's event loop. */
    private Sample sample(EngineShard shard) {
        HintShard hints = shard.hints().hintStore();
        return new Sample(
                shard.quorum().statistics(),
                shard.latencies().snapshot(),
                shard.sync().statistics(),
                hints == null ? null : hints.statistics(),
                damagedSlots(shard),
                shard.cache().usageByCache());
    }

    private int damagedSlots(EngineShard shard) {
        Rebuild rebuild = node.store().rebuild(shard.index());
        int damaged = 0;
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            if (node.shardOfSlot(slot) == shard.index() && rebuild.needsRebuild(slot)) {
                damaged++;
            }
        }
        return damaged;
    }

    private Response render(NodeSample nodeSample, ClusterView view) {
        List<EndpointView> endpoints = view.endpoints();
        List<Sample> samples = nodeSample.samples();
        Scrape scrape = new Scrape();
        requests(scrape, samples);
        quorum(scrape, samples);
        scrape.counter(
                "murmur_slow_requests_total",
                "Requests of Redis and Java clients that entered the slow log.",
                node.slowLog().total());
        hints(scrape, samples);
        sync(scrape, samples);
        health(scrape, nodeSample.health());
        problems(scrape, node.diagnose(view, nodeSample.health()));
        cluster(scrape, endpoints);
        store(scrape, node.store().counters());
        cleanup(scrape, node.engine().cleanup());
        pages(scrape, node.engine().pages());
        File data = node.configuration().data().toFile();
        scrape.gauge("murmur_disk_size_bytes", "Size of the data directory's file system.", data.getTotalSpace());
        scrape.gauge(
                "murmur_disk_free_bytes", "Usable space on the data directory's file system.", data.getUsableSpace());
        long maxBytes = node.caches().maxBytes();
        scrape.gauge(
                "murmur_max_bytes",
                "Size limit of all caches on this node together, or 0 if there is none.",
                maxBytes == Long.MAX_VALUE ? 0 : maxBytes);
        caches(scrape, samples);
        nodeSample
                .survey()
                .ifPresent(survey -> survey.write(scrape, node.caches().names()));
        scrape.gauge(
                "murmur_store_damaged_slots",
                "Slots (of 16384) that lost data to a damaged file and await a rebuild.",
                samples.stream().mapToInt(Sample::damagedSlots).sum());
        scrape.gauge(
                "murmur_connections",
                "Open incoming connections from clients and nodes.",
                node.server().connections());
        Security security = node.security();
        scrape.gauge(
                "murmur_security_optional",
                "1 if security is optional, which leaves the node unprotected.",
                security != null && security.isOptional() ? 1 : 0);
        scrape.gauge(
                "murmur_certificate_expiry_timestamp_seconds",
                "When each certificate of the node's chain and each trusted CA expires; +Inf if security is off.",
                security == null ? Map.of(Labels.EMPTY, Double.POSITIVE_INFINITY) : certificateExpiries(security));
        scrape.counter(
                "murmur_insecure_connections_total",
                "Connections and HTTP requests without TLS or login while security is optional.",
                security == null ? 0 : security.insecureClients().total());
        scrape.counter(
                "murmur_malformed_frames_total",
                "Malformed frames, each of which closed its connection.",
                node.server().malformed());
        scrape.gauge(
                "murmur_client_buffer_bytes",
                "Memory held for clients that have not read their replies or messages.",
                node.server().buffers().usedBytes());
        scrape.counter(
                "murmur_evicted_clients_total",
                "Slow clients that were disconnected because the buffers of all clients were full.",
                node.server().buffers().evictions());
        scrape.counter(
                "murmur_dropped_messages_total",
                "Messages dropped because the peer was disconnected or congested.",
                node.peerTraffic().droppedMessages());
        scrape.gauge(
                "murmur_http_connections",
                "Connections to the HTTP port.",
                node.http().connections());
        scrape.gauge(
                "murmur_http_streams",
                "Open streaming HTTP responses.",
                node.http().streams());
        RespServer resp = node.respServer();
        if (resp != null) {
            redisClients(scrape, resp, resp.statistics());
        }
        ProcessMetrics.write(scrape);
        scrape.gauge("murmur_shard_threads", "Threads that currently run the shards.", node.shardThreads());
        return scrape.render();
    }

    private static Map<Labels, Double> certificateExpiries(Security security) {
        Map<Labels, Double> expiries = new HashMap<>();
        Map.of("chain", security.chain(), "trust", security.authorities())
                .forEach((use, certificates) -> certificates.forEach(certificate -> expiries.merge(
                        Labels.of(
                                "use",
                                use,
                                "subject",
                                certificate.getSubjectX500Principal().getName(),
                                "serial",
                                certificate.getSerialNumber().toString(16)),
                        (double) certificate.getNotAfter().toInstant().getEpochSecond(),
                        Math::min)));
        return expiries;
    }

    private static void redisClients(Scrape scrape, RespServer server, Statistics statistics) {
        scrape.gauge("murmur_resp_connections", "Open Redis client connections.", server.count());
        scrape.counter(
                "murmur_resp_refused_connections_total",
                "Redis connections rejected at the connection limit.",
                statistics.rejectedConnections());
        scrape.counter("murmur_resp_received_bytes_total", "Bytes received from Redis clients.", statistics.bytesIn());
        scrape.counter("murmur_resp_sent_bytes_total", "Bytes sent to Redis clients.", statistics.bytesOut());
        scrape.counter(
                "murmur_resp_protocol_errors_total",
                "Connections closed because of a RESP protocol error.",
                statistics.protocolErrors());
        scrape.by("command", statistics.commands())
                .summary(
                        "murmur_resp_command_seconds",
                        "Execution time of Redis commands.",
                        counts -> counts.nanos() / 1e9,
                        counts -> counts.calls());
        scrape.by("code", statistics.errors())
                .counter(
                        "murmur_resp_errors_total",
                        "Error replies to Redis clients, by error code.",
                        Long::doubleValue);
    }

    private void problems(Scrape scrape, Diagnosis diagnosis) {
        Map<Labels, Double> causes = new LinkedHashMap<>();
        for (Diagnosis.Cause cause : Diagnosis.Cause.values()) {
            causes.put(Labels.of("cause", cause.label()), diagnosis.find(cause).isPresent() ? 1.0 : 0.0);
        }
        scrape.gauge(
                "murmur_problem", "1 if `murmur status` on this node lists a problem with this cause, else 0.", causes);
    }

    private void health(Scrape scrape, Health health) {
        scrape.gauge(
                "murmur_ready",
                "1 if this node is ready for clients, regardless of other nodes, else 0.",
                health.notReadyReason() == null ? 1 : 0);
        scrape.gauge(
                "murmur_safe_to_stop",
                "1 if this node can be stopped without losing a quorum, else 0.",
                health.stopBlocker(node.self()) == null ? 1 : 0);
        Availability availability = health.availability();
        if (availability != null) {
            scrape.gauge(
                    "murmur_partitions_unavailable",
                    "Partitions in which this node reaches too few replicas for a cache's default levels.",
                    availability.unavailablePartitions());
            scrape.gauge(
                    "murmur_partitions_under_replicated",
                    "Partitions with a replica that this node cannot reach.",
                    availability.underReplicatedPartitions());
            scrape.gauge(
                    "murmur_members_unreachable",
                    "Ring members that this node cannot reach.",
                    availability.unreachableMembers().size());
            scrape.gauge(
                    "murmur_ring_quorum",
                    "1 if this node reaches a majority of the ring's voters, else 0.",
                    availability.hasRingQuorum() ? 1 : 0);
        }
    }

    private void cluster(Scrape scrape, List<EndpointView> endpoints) {
        scrape.info(
                "murmur_build_info",
                "The release, and the newest cluster version that it supports; the value is always 1.",
                Labels.of(
                        "release",
                        Release.VERSION,
                        "newest_version",
                        Integer.toString(ClusterVersion.SUPPORTED.newest())));
        scrape.by("state", Maps.toMap(ClusterJson.STATES, state -> state))
                .gauge(
                        "murmur_nodes",
                        "Known nodes, including this one, by liveness state.",
                        state -> endpoints.stream()
                                .filter(view -> ClusterJson.state(view).equals(state))
                                .count());
        scrape.by(
                        "zone",
                        node.peerTraffic()
                                .sentBytesByZone(Lists.transform(
                                        endpoints,
                                        view -> view.state().attributes().member())))
                .counter(
                        "murmur_zone_sent_bytes_total",
                        "Bytes of messages sent to other nodes, by their region/zone, without TLS, TCP and IP overhead.",
                        Long::doubleValue);
        scrape.counter(
                "murmur_cluster_mismatches_total",
                "Handshakes rejected because the peer belongs to another cluster.",
                node.server().clusterMismatches());
        Ring ring = node.ringIfFormed();
        scrape.gauge(
                "murmur_ring_epoch",
                "Current ring epoch, or 0 if the node has no ring.",
                ring == null ? 0 : ring.epoch());
        scrape.gauge(
                "murmur_upgrade_pending",
                "1 if this node supports a newer cluster version than the ring has, else 0.",
                ring != null && ring.version() < ClusterVersion.SUPPORTED.newest() ? 1 : 0);
        scrape.gauge("murmur_ring_partitions", "Partitions in the ring.", ring == null ? 0 : ring.partitions());
        scrape.gauge(
                "murmur_ring_moving_partitions", "Partitions being moved to new owners.", count(ring, Ring::isMoving));
        scrape.gauge(
                "murmur_ring_owned_partitions",
                "Partitions that this node owns.",
                count(ring, (of, partition) -> of.owners(partition).contains(node.self())));
    }

    private static long count(@Nullable Ring ring, BiPredicate<Ring, Integer> filter) {
        return ring == null
                ? 0
                : IntStream.range(0, ring.partitions())
                        .filter(partition -> filter.test(ring, partition))
                        .count();
    }

    private static void requests(Scrape scrape, List<Sample> samples) {
        Latencies all = new Latencies();
        samples.forEach(sample -> all.add(sample.latencies()));
        List<HistogramDataPointSnapshot> durations = new ArrayList<>();
        all.histograms()
                .forEach((operation, histogram) -> durations.add(Scrape.durations(
                        Labels.of("operation", operation.name().toLowerCase(Locale.ROOT)),
                        DurationBuckets.METRICS.boundsMicros(),
                        histogram.counts(),
                        histogram.sumNanos())));
        scrape.histogram(
                "murmur_request_duration_seconds",
                "Request latency at the coordinator. Requests served immediately are sampled 1 in 16.",
                durations);
        scrape.by("reason", all.failures())
                .counter("murmur_request_failures_total", "Failed requests, by reason.", Long::doubleValue);
    }

    private static void quorum(Scrape scrape, List<Sample> samples) {
        Counters<QuorumCounter> sums = Counters.sum(QuorumCounter.class, Lists.transform(samples, Sample::quorum));
        Series<QuorumCounter> series = new Series<>(scrape, sums::get);
        series.counter("murmur_reads_total", "Keys read.", QuorumCounter.READS);
        series.counter(
                "murmur_reads_in_zone_total",
                "Keys read without a request to another zone.",
                QuorumCounter.READS_IN_ZONE);
        series.counter(
                "murmur_reads_leased_total",
                "Keys read with a read lease instead of a request to a second replica.",
                QuorumCounter.READS_LEASED);
        series.counter(
                "murmur_read_lease_waits_total",
                "Changes that waited on this replica for the release of a read lease.",
                QuorumCounter.LEASE_WAITS);
        series.counter(
                "murmur_read_lease_timeouts_total",
                "Read leases that ran out while a change was waiting for their release.",
                QuorumCounter.LEASE_TIMEOUTS);
        series.counter("murmur_writes_total", "Keys written.", QuorumCounter.WRITES);
        series.counter("murmur_reads_failed_total", "Keys whose read failed.", QuorumCounter.READS_FAILED);
        series.counter("murmur_writes_failed_total", "Keys whose write failed.", QuorumCounter.WRITES_FAILED);
        series.counter(
                "murmur_digest_mismatches_total", "Reads whose replicas disagreed.", QuorumCounter.DIGEST_MISMATCHES);

        series.counter("murmur_read_repairs_total", "Read repairs sent to stale replicas.", QuorumCounter.REPAIRS);
        series.counter(
                "murmur_shared_repairs_total",
                "Reads that waited for another read's repair.",
                QuorumCounter.REPAIRS_SHARED);
        series.counter("murmur_hedged_reads_total", "Hedged reads sent to additional replicas.", QuorumCounter.HEDGES);
        series.counter(
                "murmur_background_repairs_total",
                "Background read repairs sent after a read at ONE.",
                QuorumCounter.BACKGROUND_REPAIRS);
        series.counter(
                "murmur_hints_stored_total", "Hints stored for unreachable replicas.", QuorumCounter.HINTS_STORED);
        series.counter(
                "murmur_hints_refused_total",
                "Hints that could not be stored; anti-entropy repairs these writes.",
                QuorumCounter.HINTS_REJECTED);
        series.counter(
                "murmur_fallback_acknowledgements_total",
                "Hints that counted towards a write's consistency level.",
                QuorumCounter.HINTED_ACKS);
        series.counter(
                "murmur_restamped_writes_total",
                "Writes retried with a new version because a replica had a higher one.",
                QuorumCounter.RESTAMPS);
        series.counter("murmur_changes_total", "Completed atomic operations.", QuorumCounter.CHANGES);
        series.counter("murmur_changes_failed_total", "Failed atomic operations.", QuorumCounter.CHANGES_FAILED);
        series.counter(
                "murmur_changes_unknown_total",
                "Atomic operations with an unknown outcome.",
                QuorumCounter.CHANGES_UNKNOWN);
        series.counter(
                "murmur_change_conflicts_total",
                "Paxos proposals preempted by a competing proposal.",
                QuorumCounter.CHANGE_CONFLICTS);
        series.counter(
                "murmur_changes_combined_total",
                "Atomic operations batched with others on the same key.",
                QuorumCounter.CHANGES_COMBINED);
        series.counter(
                "murmur_changes_in_one_trip_total",
                "Paxos proposals that needed only one round trip.",
                QuorumCounter.CHANGES_IN_ONE_TRIP);
        series.counter(
                "murmur_rejected_ballots_total",
                "Paxos ballots and proposals rejected by the local replica.",
                QuorumCounter.BALLOTS_REJECTED);
        series.counter(
                "murmur_delta_misses_total",
                "Proposals that the local replica requested in full, because it lacked the previous value.",
                QuorumCounter.DELTA_MISSES);
        series.counter(
                "murmur_transactions_total",
                "Successful requests that ran as a transaction.",
                QuorumCounter.TRANSACTIONS);
        series.counter(
                "murmur_transactions_failed_total",
                "Failed requests that ran as a transaction.",
                QuorumCounter.TRANSACTIONS_FAILED);
        series.counter(
                "murmur_transaction_commits_total",
                "Committed batches of transactions that changed a key.",
                QuorumCounter.TRANSACTION_COMMITS);
        series.counter(
                "murmur_transaction_conflicts_total",
                "Batches of transactions restarted because of a competitor or a ring change.",
                QuorumCounter.TRANSACTION_CONFLICTS);
        series.counter(
                "murmur_transaction_reruns_total",
                "Transactions that ran again because an undeclared key did not have the guessed value.",
                QuorumCounter.TRANSACTION_RERUNS);
        scrape.counter(
                "murmur_transaction_wait_seconds_total",
                "Time that batches of transactions waited for their locks, including the round trips.",
                sums.get(QuorumCounter.TRANSACTION_WAIT_MICROS) / 1e6);
        series.counter(
                "murmur_transaction_recoveries_total",
                "Lookups of the outcome of a transaction that its coordinator had abandoned.",
                QuorumCounter.TRANSACTION_RECOVERIES);
        series.counter(
                "murmur_transaction_implicit_commits_total",
                "Batches of transactions that the votes of all replicas have committed in one round trip.",
                QuorumCounter.TRANSACTION_IMPLICIT_COMMITS);
        series.counter("murmur_rerouted_calls_total", "Requests rerouted after a ring change.", QuorumCounter.REROUTES);
        series.counter(
                "murmur_parked_requests_total",
                "Requests that waited for a newer ring, or for the snapshots of a backup.",
                QuorumCounter.PARKED_REQUESTS);
        series.counter(
                "murmur_replica_rejections_total",
                "Coordinator requests rejected by the local replica.",
                QuorumCounter.REPLICA_REJECTIONS);
        series.counter(
                "murmur_expired_requests_total",
                "Requests dropped because their deadline had passed.",
                QuorumCounter.EXPIRED_REQUESTS);
        series.counter(
                "murmur_overloaded_total",
                "Requests rejected because the node was overloaded.",
                QuorumCounter.OVERLOADED);
        series.gauge("murmur_pending_calls", "Requests in flight.", QuorumCounter.PENDING);
    }

    private static void hints(Scrape scrape, List<Sample> samples) {
        List<HintStatistics> shards =
                samples.stream().map(Sample::hints).filter(Objects::nonNull).toList();
        Series<HintCounter> series = new Series<>(
                scrape, Counters.sum(HintCounter.class, Lists.transform(shards, HintStatistics::counters))::get);
        series.gauge("murmur_hints_held", "Hints awaiting delivery.", HintCounter.QUEUED);
        series.gauge("murmur_hints_held_bytes", "Size of the hints awaiting delivery.", HintCounter.QUEUED_BYTES);
        series.gauge("murmur_hints_disk_bytes", "Size of the hint files on disk.", HintCounter.DISK_BYTES);
        series.gauge("murmur_hints_in_flight", "Hints sent but not yet acknowledged.", HintCounter.IN_FLIGHT);
        series.gauge(
                "murmur_hints_partitions_to_repair",
                "Partitions that need anti-entropy repair because hints were dropped.",
                HintCounter.PARTITIONS_TO_REPAIR);
        series.counter("murmur_hints_delivered_total", "Hints delivered to their target node.", HintCounter.DELIVERED);
        series.counter(
                "murmur_hints_redirected_total", "Hints redirected to a key's new replicas.", HintCounter.REDIRECTED);
        series.counter(
                "murmur_hints_superseded_total",
                "Hints replaced by a newer hint for the same key.",
                HintCounter.SUPERSEDED);
        series.counter(
                "murmur_hints_delivery_rejections_total",
                "Hint deliveries rejected by the target node.",
                HintCounter.REJECTIONS);
        series.counter("murmur_hints_delivery_timeouts_total", "Hint deliveries that timed out.", HintCounter.TIMEOUTS);
        series.counter("murmur_hints_damaged_files_total", "Damaged hint files detected.", HintCounter.DAMAGED_FILES);
        scrape.by("reason", Maps.uniqueIndex(List.of(DropReason.values()), RepairJson::label))
                .counter(
                        "murmur_hints_dropped_total",
                        "Hints dropped before delivery, by reason; anti-entropy repairs these writes.",
                        Counters.sum(DropReason.class, Lists.transform(shards, HintStatistics::drops))::get);
    }

    private static void sync(Scrape scrape, List<Sample> samples) {
        Series<SyncCounter> series =
                new Series<>(scrape, Counters.sum(SyncCounter.class, Lists.transform(samples, Sample::sync))::get);
        series.counter(
                "murmur_anti_entropy_received_bytes_total",
                "Uncompressed bytes pulled from other nodes for repair or bootstrap.",
                SyncCounter.BYTES_RECEIVED);
        series.counter(
                "murmur_anti_entropy_sent_bytes_total",
                "Uncompressed bytes served to other nodes for repair or bootstrap.",
                SyncCounter.BYTES_SENT);
        series.counter(
                "murmur_anti_entropy_received_keys_total",
                "Keys pulled from other nodes for repair or bootstrap.",
                SyncCounter.ENTRIES_RECEIVED);
        series.counter(
                "murmur_anti_entropy_sent_keys_total",
                "Keys served to other nodes for repair or bootstrap.",
                SyncCounter.ENTRIES_SENT);
        series.counter(
                "murmur_anti_entropy_repaired_keys_total",
                "Received keys that were missing or stale locally.",
                SyncCounter.KEYS_REPAIRED);
        series.gauge(
                "murmur_anti_entropy_catch_ups",
                "Partitions being bootstrapped from other nodes.",
                SyncCounter.CATCH_UPS);
        series.gauge("murmur_anti_entropy_rounds", "Anti-entropy rounds in progress.", SyncCounter.ROUNDS);
        series.gauge("murmur_anti_entropy_rebuilds", "Damaged partitions being rebuilt.", SyncCounter.REBUILDS);

        series.counter(
                "murmur_anti_entropy_completed_partitions_total",
                "Partition repairs coordinated by this node that compared all replicas.",
                SyncCounter.PARTITIONS_COMPLETED);
        series.counter(
                "murmur_anti_entropy_incomplete_partitions_total",
                "Partition repairs coordinated by this node that missed a replica.",
                SyncCounter.PARTITIONS_INCOMPLETE);
        series.counter(
                "murmur_anti_entropy_differing_partitions_total",
                "Partition repairs coordinated by this node that found differences.",
                SyncCounter.PARTITIONS_DIFFERING);
        series.counter(
                "murmur_anti_entropy_round_repaired_keys_total",
                "Keys repaired by anti-entropy rounds that this node coordinated.",
                SyncCounter.KEYS_REPAIRED_BY_ROUNDS);
        series.counter(
                "murmur_anti_entropy_pushed_keys_total",
                "Keys pushed to other replicas by repair.",
                SyncCounter.ENTRIES_PUSHED);
        series.counter(
                "murmur_anti_entropy_pushed_bytes_total",
                "Uncompressed bytes pushed to other replicas by repair.",
                SyncCounter.BYTES_PUSHED);
        series.counter(
                "murmur_anti_entropy_pushed_keys_received_total",
                "Keys pushed to this node by other replicas.",
                SyncCounter.PUSHED_ENTRIES_RECEIVED);
        series.counter(
                "murmur_anti_entropy_stale_keys_deleted_total",
                "Stale keys deleted because the other replicas had already purged them.",
                SyncCounter.STALE_KEYS_DELETED);
        scrape.gauge(
                "murmur_anti_entropy_oldest_repair_age_seconds",
                "Longest time since any local partition was last fully repaired.",
                samples.stream()
                                .mapToLong(sample -> sample.sync().get(SyncCounter.LONGEST_UNSYNCED_MILLIS))
                                .max()
                                .orElse(0)
                        / 1e3);
    }

    private void caches(Scrape scrape, List<Sample> samples) {
        Map<String, CacheUsage> all = new TreeMap<>();
        samples.forEach(sample -> sample.caches().forEach((name, use) -> all.merge(name, use, CacheUsage::plus)));
        Scrape.Labelled<CacheUsage> each = scrape.by("cache", all);
        each.counter("murmur_cache_hits_total", "Keys read and found, by cache.", CacheUsage::hits);
        each.counter("murmur_cache_misses_total", "Keys read and not found.", CacheUsage::misses);
        each.counter(
                "murmur_cache_expired_total",
                "Expiries with an event, and misses caused by other expiries.",
                CacheUsage::expired);
        Scrape.Labelled<CacheUsage> limited = scrape.by("cache", Maps.filterKeys(all, this::isBounded));
        limited.gauge(
                "murmur_cache_entries", "Entries stored on this node, for size-limited caches.", CacheUsage::entries);
        limited.gauge(
                "murmur_cache_bytes", "Bytes counted against the cache's size limit on this node.", CacheUsage::bytes);
        limited.counter("murmur_cache_evicted_total", "Approximate number of evicted entries.", CacheUsage::evicted);
        limited.gauge(
                "murmur_cache_evicted_age_seconds",
                "Age of the most recently evicted entries.",
                use -> use.evictedAgeMillis() / 1e3);
        limited.counter(
                "murmur_cache_forecast_reads_total",
                "Reads sampled to estimate the hit ratio at other size limits.",
                use -> use.forecast().reads());
        limited.counter(
                "murmur_cache_forecast_half_hits_total",
                "Sampled reads that would hit with half the size limit.",
                use -> use.forecast().hitsOfHalf());
        limited.counter(
                "murmur_cache_forecast_twice_hits_total",
                "Sampled reads that would hit with twice the size limit.",
                use -> use.forecast().hitsOfTwice());
    }

    private boolean isBounded(String cache) {
        CacheSettings settings = node.caches().get(cache);
        return settings != null && node.caches().isBounded(settings);
    }

    /** Adds metrics whose values are summed over all shards. */
    private record Series<E extends Enum<E>>(Scrape scrape, ToLongFunction<E> values) {

        void counter(String name, String help, E counter) {
            scrape.counter(name, help, values.applyAsLong(counter));
        }

        void gauge(String name, String help, E counter) {
            scrape.gauge(name, help, values.applyAsLong(counter));
        }
    }

    private static void pages(Scrape scrape, PageStore pages) {
        Series<PageCounter> series = new Series<>(scrape, pages::count);
        series.counter(
                "murmur_pages_fetched_total", "Pages of large collections read from replicas.", PageCounter.FETCHED);
        series.counter(
                "murmur_pages_written_total", "Pages of large collections written to replicas.", PageCounter.WRITTEN);
        series.counter(
                "murmur_pages_deleted_total", "Unreachable pages of large collections deleted.", PageCounter.DELETED);
        series.counter(
                "murmur_pages_missing_total",
                "Commands that failed because a page is missing or damaged.",
                PageCounter.MISSING);
    }

    private static void cleanup(Scrape scrape, Cleanup cleanup) {
        scrape.gauge(
                "murmur_cleanup_pending_partitions",
                "Partitions with data that this node no longer owns and has yet to remove.",
                cleanup.pendingPartitions());
        scrape.counter(
                "murmur_cleanup_freed_bytes_total",
                "Disk space freed by removing data that this node no longer owns.",
                cleanup.freedBytes());
    }

    private static void store(Scrape scrape, StoreCounters store) {
        Series<StoreCounter> series = new Series<>(scrape, store::get);
        series.counter("murmur_store_writes_total", "Writes to local storage.", StoreCounter.WRITES);
        series.counter(
                "murmur_store_refused_writes_total", "Writes rejected by local storage.", StoreCounter.REJECTED_WRITES);
        series.counter("murmur_log_groups_total", "Group commits written to the commit log.", StoreCounter.LOG_GROUPS);
        series.counter("murmur_log_bytes_total", "Bytes written to the commit log.", StoreCounter.LOG_BYTES);
        scrape.histogram(
                "murmur_log_sync_duration_seconds",
                "Commit log fsync latency.",
                List.of(Scrape.durations(
                        Labels.EMPTY,
                        DurationBuckets.METRICS.boundsMicros(),
                        store.logSyncs().counts(),
                        store.logSyncs().sumNanos())));
        scrape.gauge("murmur_log_segments", "Commit log segments.", store.logSegments());
        series.counter("murmur_row_cache_hits_total", "Reads served from the row cache.", StoreCounter.ROW_CACHE_HITS);
        series.counter("murmur_memtable_hits_total", "Reads served from memtables.", StoreCounter.MEMTABLE_HITS);
        series.counter("murmur_sstable_reads_total", "Reads that accessed SSTables.", StoreCounter.SSTABLE_READS);
        series.counter(
                "murmur_bloom_skips_total", "SSTable lookups avoided by a Bloom filter.", StoreCounter.BLOOM_SKIPS);
        series.counter("murmur_flushes_total", "Memtables flushed to SSTables.", StoreCounter.FLUSHES);
        series.counter("murmur_compactions_total", "SSTable compactions.", StoreCounter.COMPACTIONS);
        series.counter(
                "murmur_compactions_without_space_total",
                "Compactions that were due, but did not fit on the disk.",
                StoreCounter.COMPACTIONS_WITHOUT_SPACE);
        series.counter(
                "murmur_store_purged_cells_total",
                "Tombstones and expired entries purged by compaction.",
                StoreCounter.PURGED);
        series.counter(
                "murmur_sstable_faults_total",
                "Damaged SSTables and failed SSTable reads.",
                StoreCounter.SSTABLE_FAULTS);
        scrape.gauge("murmur_memtable_bytes", "Bytes in memtables.", store.memtableBytes());
        scrape.gauge("murmur_sstables", "Number of SSTables.", store.tables());
        scrape.gauge("murmur_sstable_bytes", "Total size of all SSTables.", store.tableBytes());
    }
}
