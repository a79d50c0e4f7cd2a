package io.murmur.node.http.pages;

import com.google.common.collect.Maps;
import io.murmur.antientropy.SyncStatistics;
import io.murmur.cache.eviction.CacheUse;
import io.murmur.cluster.Rebuild;
import io.murmur.engine.ClusterView;
import io.murmur.engine.EngineShard;
import io.murmur.engine.Latencies;
import io.murmur.gossip.EndpointView;
import io.murmur.handoff.DropReason;
import io.murmur.handoff.HintShard;
import io.murmur.handoff.HintStatistics;
import io.murmur.model.CacheSettings;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.node.control.Control;
import io.murmur.node.http.Pages;
import io.murmur.node.http.Response;
import io.murmur.node.http.Routes;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.quorum.common.QuorumStatistics;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.server.RespServer;
import io.murmur.storage.runtime.Durations;
import io.murmur.storage.runtime.StoreCounters;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /metrics} for Prometheus. Each shard copies its counters on its own event loop; the page thread adds them
 * up and renders the response.
 */
final class Metrics implements Pages {

    private final NodeView node;

    Metrics(NodeView node) {
        this.node = node;
    }

    /** @param hints null until they have been read back */
    private record Sample(
            QuorumStatistics quorum,
            Latencies latencies,
            SyncStatistics sync,
            @Nullable HintStatistics hints,
            int damagedSlots,
            Map<String, CacheUse> caches) {}

    private record Known(List<Sample> samples, boolean isReady) {}

    @Override
    public void addTo(Routes routes) {
        routes.get("/metrics", (request, answer) -> answer.when(scrape()));
    }

    private CompletableFuture<Response> scrape() {
        return EngineShard.askEach(node.shards(), this::sample)
                .thenCombine(node.readiness().lacking(), (samples, reason) -> new Known(samples, reason.isEmpty()))
                .thenCombineAsync(node.engine().look(ClusterView::endpoints), this::render, node.pageThread());
    }

    /** On the shard's loop. */
    private Sample sample(EngineShard shard) {
        HintShard hints = shard.hints().opened();
        return new Sample(
                shard.quorum().statistics(),
                shard.latencies().snapshot(),
                shard.sync().statistics(),
                hints == null ? null : hints.statistics(),
                damagedSlots(shard),
                shard.cache().uses());
    }

    private int damagedSlots(EngineShard shard) {
        Rebuild rebuild = node.store().rebuild(shard.index());
        int damaged = 0;
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            if (node.shardOfSlot(slot) == shard.index() && rebuild.isDue(slot)) {
                damaged++;
            }
        }
        return damaged;
    }

    private Response render(Known known, List<EndpointView> heard) {
        List<Sample> samples = known.samples();
        Scrape page = new Scrape();
        requests(page, samples);
        quorum(page, samples);
        hints(page, samples);
        sync(page, samples);
        cluster(page, heard, known.isReady());
        store(page, node.store().counters());
        caches(page, samples);
        page.gauge(
                "murmur_store_damaged_slots",
                "Slots that have lost cells to a damaged file and are not yet rebuilt, of 16384.",
                samples.stream().mapToInt(Sample::damagedSlots).sum());
        page.gauge(
                "murmur_connections",
                "Accepted connections of clients and nodes.",
                node.server().connections());
        page.counter(
                "murmur_malformed_frames_total",
                "Frames that cost their sender the connection.",
                node.server().malformed());
        page.gauge(
                "murmur_client_buffer_bytes",
                "Memory held for clients that have not read their replies or messages.",
                node.server().buffers().usedBytes());
        page.counter(
                "murmur_evicted_clients_total",
                "Slow clients that were disconnected because the buffers of all clients were full.",
                node.server().buffers().evictions());
        page.counter(
                "murmur_dropped_messages_total",
                "Messages to nodes that were not connected or congested.",
                node.droppedMessages());
        page.gauge(
                "murmur_http_connections",
                "Connections to the HTTP port.",
                node.http().connections());
        page.gauge(
                "murmur_http_streams",
                "Those of them whose answer goes on.",
                node.http().streams());
        RespServer resp = node.respServer();
        if (resp != null) {
            redisClients(page, resp, resp.statistics());
        }
        ProcessMetrics.write(page);
        return page.render();
    }

    private static void redisClients(Scrape page, RespServer server, Statistics statistics) {
        page.gauge("murmur_resp_connections", "Connections of Redis clients.", server.count());
        page.counter(
                "murmur_resp_refused_connections_total",
                "Connections of Redis clients that were one too many.",
                statistics.refusedConnections());
        page.counter("murmur_resp_received_bytes_total", "Bytes that Redis clients have sent.", statistics.bytesIn());
        page.counter("murmur_resp_sent_bytes_total", "Bytes of answers to Redis clients.", statistics.bytesOut());
        page.counter(
                "murmur_resp_protocol_errors_total",
                "Connections that were closed because what they sent was no RESP.",
                statistics.allMalformed());
        page.summary(
                "murmur_resp_command_seconds",
                "Redis' commands, from beginning to answer.",
                "command",
                statistics.commands(),
                counts -> counts.nanos() / 1e9,
                counts -> counts.calls());
        page.counter(
                "murmur_resp_errors_total",
                "Errors answered to Redis clients, by code.",
                "code",
                statistics.errors(),
                Long::doubleValue);
    }

    private void cluster(Scrape page, List<EndpointView> heard, boolean isReady) {
        page.info(
                "murmur_build_info",
                "The release, always 1.",
                Labels.of("release", Control.RELEASE, "protocol", Integer.toString(MessageCodec.PROTOCOL)));
        page.gauge("murmur_ready", "Whether every call at its cache's level can be served, 1 or 0.", isReady ? 1 : 0);
        page.gauge(
                "murmur_nodes",
                "Nodes heard of, this one included, by what is believed of them.",
                "state",
                Maps.toMap(ClusterJson.STATES, state -> state),
                state -> heard.stream()
                        .filter(view -> ClusterJson.state(view).equals(state))
                        .count());
        page.counter(
                "murmur_strangers_refused_total",
                "Greetings between this node and nodes or clients of another cluster.",
                node.server().strangers());
        Ring ring = node.ringIfFormed();
        page.gauge("murmur_ring_epoch", "Epoch of the ring, 0 while there is none.", ring == null ? 0 : ring.epoch());
        page.gauge("murmur_ring_partitions", "Partitions of the ring.", ring == null ? 0 : ring.partitions());
        page.gauge(
                "murmur_ring_moving_partitions",
                "Partitions that are to have other owners.",
                count(ring, Ring::isMoving));
        page.gauge(
                "murmur_ring_owned_partitions",
                "Partitions that this node owns.",
                count(ring, (of, partition) -> of.owners(partition).contains(node.self())));
    }

    private static long count(@Nullable Ring ring, BiPredicate<Ring, Integer> such) {
        return ring == null
                ? 0
                : IntStream.range(0, ring.partitions())
                        .filter(partition -> such.test(ring, partition))
                        .count();
    }

    private static void requests(Scrape page, List<Sample> samples) {
        Latencies all = new Latencies();
        samples.forEach(sample -> all.add(sample.latencies()));
        List<HistogramDataPointSnapshot> durations = new ArrayList<>();
        all.histograms()
                .forEach((operation, histogram) -> durations.add(Scrape.durations(
                        Labels.of("operation", operation.name().toLowerCase(Locale.ROOT)),
                        Latencies.boundsMicros(),
                        histogram.buckets(),
                        histogram.sumNanos())));
        page.histogram(
                "murmur_request_duration_seconds",
                "How long calls took at their coordinator; of those answered at once one in 16 is timed.",
                durations);
        page.counter(
                "murmur_request_failures_total",
                "Calls that failed, by name.",
                "reason",
                all.failures(),
                Long::doubleValue);
    }

    private static void quorum(Scrape page, List<Sample> samples) {
        Series<QuorumStatistics> series = new Series<>(
                page, new Sums<>(samples.stream().map(Sample::quorum).toList()));
        series.counter("murmur_reads_total", "Keys read.", QuorumStatistics::reads);
        series.counter("murmur_writes_total", "Keys written.", QuorumStatistics::writes);
        series.counter("murmur_reads_failed_total", "Keys whose read failed.", QuorumStatistics::readsFailed);
        series.counter("murmur_writes_failed_total", "Keys whose write failed.", QuorumStatistics::writesFailed);
        series.counter(
                "murmur_digest_mismatches_total", "Reads whose owners disagreed.", QuorumStatistics::digestMismatches);
        series.counter(
                "murmur_slow_requests_total",
                "Keys read or written that took slow-request-threshold or longer.",
                QuorumStatistics::slowCalls);
        series.counter("murmur_read_repairs_total", "Joins sent to stale owners.", QuorumStatistics::repairs);
        series.counter(
                "murmur_shared_repairs_total",
                "Reads that waited for a repair which another had begun.",
                QuorumStatistics::repairsShared);
        series.counter("murmur_hedged_reads_total", "Extra owners asked.", QuorumStatistics::hedges);
        series.counter(
                "murmur_background_repairs_total",
                "Joins sent to stale owners after a read at ONE had been answered.",
                QuorumStatistics::backgroundRepairs);
        series.counter("murmur_hints_stored_total", "Hints kept for owners away.", QuorumStatistics::hintsKept);
        series.counter(
                "murmur_hints_refused_total",
                "Hints that were not kept: left to anti-entropy.",
                QuorumStatistics::hintsRefused);
        series.counter(
                "murmur_fallback_acknowledgements_total",
                "Hints that counted towards a write's level.",
                QuorumStatistics::standInsCounted);
        series.counter(
                "murmur_restamped_writes_total",
                "Writes that met a greater version and were stamped anew.",
                QuorumStatistics::restamps);
        series.counter("murmur_changes_total", "Atomic operations done.", QuorumStatistics::changes);
        series.counter(
                "murmur_changes_failed_total", "Atomic operations that failed.", QuorumStatistics::changesFailed);
        series.counter(
                "murmur_changes_unknown_total",
                "Operations of which it is unknown whether they took effect.",
                QuorumStatistics::changesUnknown);
        series.counter(
                "murmur_change_conflicts_total",
                "Proposals of atomic operations that another came before.",
                QuorumStatistics::changeConflicts);
        series.counter(
                "murmur_changes_combined_total",
                "Atomic operations done together with others on their key.",
                QuorumStatistics::changesCombined);
        series.counter(
                "murmur_changes_in_one_trip_total",
                "Proposals of atomic operations that needed one round trip.",
                QuorumStatistics::changesInOneTrip);
        series.counter(
                "murmur_rejected_ballots_total",
                "Ballots and cells of atomic operations refused by this node's replica.",
                QuorumStatistics::outbidHere);
        series.counter(
                "murmur_rerouted_calls_total",
                "Calls sent again because the ring had changed.",
                QuorumStatistics::reroutes);
        series.counter(
                "murmur_parked_requests_total",
                "Requests that waited for a newer ring, or for the snapshots of a backup.",
                QuorumStatistics::parkedRequests);
        series.counter(
                "murmur_replica_refusals_total",
                "Requests of coordinators refused by this node's replica.",
                QuorumStatistics::replicaRefusals);
        series.counter(
                "murmur_expired_requests_total",
                "Requests dropped because their deadline had passed.",
                QuorumStatistics::expiredRequests);
        series.counter("murmur_overloaded_total", "Calls refused as overloaded.", QuorumStatistics::overloaded);
        series.gauge("murmur_pending_calls", "Calls on their way.", QuorumStatistics::pending);
    }

    private static void hints(Scrape page, List<Sample> samples) {
        Sums<HintStatistics> sums = new Sums<>(
                samples.stream().map(Sample::hints).filter(Objects::nonNull).toList());
        Series<HintStatistics> series = new Series<>(page, sums);
        series.gauge("murmur_hints_held", "Hints held for nodes that were away.", HintStatistics::held);
        series.gauge("murmur_hints_held_bytes", "Bytes of the hints held.", HintStatistics::heldBytes);
        series.gauge("murmur_hints_disk_bytes", "Bytes of the files of hints.", HintStatistics::diskBytes);
        series.gauge("murmur_hints_in_flight", "Hints on their way to their nodes.", HintStatistics::inFlight);
        series.gauge(
                "murmur_hints_owed_partitions",
                "Partitions that anti-entropy owes a round, for hints that were dropped.",
                HintStatistics::owed);
        series.counter("murmur_hints_delivered_total", "Hints that their node holds now.", HintStatistics::delivered);
        series.counter(
                "murmur_hints_redirected_total",
                "Hints given to a key's new owners instead.",
                HintStatistics::redirected);
        series.counter(
                "murmur_hints_superseded_total",
                "Hints that a newer one for the same key made needless.",
                HintStatistics::superseded);
        series.counter(
                "murmur_hints_delivery_refusals_total",
                "Answers by which a node did not take a hint.",
                HintStatistics::refusals);
        series.counter("murmur_hints_delivery_timeouts_total", "Hints not answered in time.", HintStatistics::timeouts);
        series.counter(
                "murmur_hints_damaged_files_total", "Files of hints found damaged.", HintStatistics::damagedFiles);
        page.counter(
                "murmur_hints_dropped_total",
                "Hints not kept, or no longer, though not handed over: left to anti-entropy.",
                "reason",
                Maps.uniqueIndex(List.of(DropReason.values()), RepairJson::word),
                why -> sums.of(one -> one.lost(why)));
    }

    private static void sync(Scrape page, List<Sample> samples) {
        Series<SyncStatistics> series =
                new Series<>(page, new Sums<>(samples.stream().map(Sample::sync).toList()));
        series.counter("murmur_sync_received_bytes_total", "Taken from others.", SyncStatistics::bytesReceived);
        series.counter("murmur_sync_sent_bytes_total", "Given to others.", SyncStatistics::bytesSent);
        series.counter("murmur_sync_received_entries_total", "Cells taken.", SyncStatistics::entriesReceived);
        series.counter("murmur_sync_sent_entries_total", "Cells given.", SyncStatistics::entriesSent);
        series.counter("murmur_sync_mended_keys_total", "Cells that were news.", SyncStatistics::keysMended);
        series.gauge("murmur_sync_partitions", "Partitions being caught up with.", SyncStatistics::catchUps);
        series.gauge("murmur_sync_rounds", "Rounds of anti-entropy under way.", SyncStatistics::rounds);
        series.gauge("murmur_sync_rebuilds", "Damaged partitions being rebuilt.", SyncStatistics::rebuilds);
        series.gauge("murmur_sync_known_slots", "Slots whose digest is kept in memory.", SyncStatistics::knownSlots);
        series.counter(
                "murmur_sync_completed_partitions_total",
                "Partitions compared among all their owners, led by this node.",
                SyncStatistics::partitionsCompleted);
        series.counter(
                "murmur_sync_incomplete_partitions_total",
                "Partitions of which an owner was not compared, led by this node.",
                SyncStatistics::partitionsIncomplete);
        series.counter(
                "murmur_sync_differing_partitions_total",
                "Partitions of which owners differed, led by this node.",
                SyncStatistics::partitionsDiffering);
        series.counter(
                "murmur_sync_round_mended_keys_total",
                "Cells that an owner lacked and has now, by rounds led by this node.",
                SyncStatistics::keysMendedByRounds);
        series.counter(
                "murmur_sync_pushed_entries_total",
                "Cells that other owners lacked and have taken.",
                SyncStatistics::entriesPushed);
        series.counter("murmur_sync_pushed_bytes_total", "Bytes of those.", SyncStatistics::bytesPushed);
        series.counter(
                "murmur_sync_taken_entries_total",
                "Cells that other owners have pushed.",
                SyncStatistics::entriesTaken);
        series.counter(
                "murmur_sync_buried_keys_total",
                "Cells held since before all owners had forgotten them.",
                SyncStatistics::keysBuried);
        page.gauge(
                "murmur_sync_oldest_unsynced_seconds",
                "How long the partition that has waited longest for a completed round has waited.",
                samples.stream()
                                .mapToLong(sample -> sample.sync().longestUnsyncedMillis())
                                .max()
                                .orElse(0)
                        / 1e3);
    }

    private void caches(Scrape page, List<Sample> samples) {
        Map<String, CacheUse> all = new TreeMap<>();
        samples.forEach(sample -> sample.caches().forEach((name, use) -> all.merge(name, use, CacheUse::plus)));
        page.counter("murmur_cache_hits_total", "Keys read and found, by cache.", "cache", all, CacheUse::hits);
        page.counter("murmur_cache_misses_total", "Keys read and not found.", "cache", all, CacheUse::misses);
        page.counter(
                "murmur_cache_expired_total", "Misses that met an expired value.", "cache", all, CacheUse::expired);
        Map<String, CacheUse> bounded = new TreeMap<>(all);
        bounded.keySet().removeIf(name -> !isBounded(name));
        page.gauge(
                "murmur_cache_entries", "Values held, of caches with a budget.", "cache", bounded, CacheUse::entries);
        page.gauge("murmur_cache_bytes", "Bytes of those, as a budget counts.", "cache", bounded, CacheUse::bytes);
        page.counter("murmur_cache_evicted_total", "Values evicted, about.", "cache", bounded, CacheUse::evicted);
        page.gauge(
                "murmur_cache_evicted_age_seconds",
                "How old the values were that were evicted last.",
                "cache",
                bounded,
                use -> use.evictedAgeMillis() / 1e3);
        page.counter(
                "murmur_cache_forecast_reads_total",
                "Reads that were tried with other budgets.",
                "cache",
                bounded,
                use -> use.forecast().reads());
        page.counter(
                "murmur_cache_forecast_half_hits_total",
                "Hits of those with half the budget.",
                "cache",
                bounded,
                use -> use.forecast().hitsOfHalf());
        page.counter(
                "murmur_cache_forecast_twice_hits_total",
                "Hits of those with twice the budget.",
                "cache",
                bounded,
                use -> use.forecast().hitsOfTwice());
    }

    private boolean isBounded(String cache) {
        CacheSettings settings = node.caches().get(cache);
        return settings != null && node.caches().isBounded(settings);
    }

    /** One number of each part, added up. */
    private record Series<T>(Scrape page, Sums<T> sums) {

        void counter(String name, String help, ToLongFunction<T> value) {
            page.counter(name, help, sums.of(value));
        }

        void gauge(String name, String help, ToLongFunction<T> value) {
            page.gauge(name, help, sums.of(value));
        }
    }

    private static void store(Scrape page, StoreCounters store) {
        page.counter("murmur_store_writes_total", "Writes to this store.", store.writes());
        page.counter("murmur_store_refused_writes_total", "Writes refused by this store.", store.refusedWrites());
        page.counter("murmur_log_groups_total", "Writes to the commit log.", store.logGroups());
        page.counter("murmur_log_bytes_total", "Bytes written to the commit log.", store.logBytes());
        page.histogram(
                "murmur_log_sync_duration_seconds",
                "How long fsyncs of the commit log took.",
                List.of(Scrape.durations(
                        Labels.EMPTY,
                        Durations.boundsMicros(),
                        store.logSyncs().buckets(),
                        store.logSyncs().sumNanos())));
        page.gauge("murmur_log_segments", "Segments of the commit log.", store.logSegments());
        page.counter("murmur_row_cache_hits_total", "Reads answered by the row cache.", store.rowCacheHits());
        page.counter("murmur_memtable_hits_total", "Reads answered by memtables.", store.memtableHits());
        page.counter("murmur_sstable_reads_total", "Reads that went to tables.", store.sstableReads());
        page.counter("murmur_bloom_skips_total", "Tables skipped by their Bloom filter.", store.bloomSkips());
        page.counter("murmur_flushes_total", "Memtables written as tables.", store.flushes());
        page.counter("murmur_compactions_total", "Merges of tables.", store.compactions());
        page.counter(
                "murmur_store_purged_cells_total",
                "Deleted and expired cells that merges have dropped for good.",
                store.purged());
        page.counter("murmur_sstable_faults_total", "Damaged tables and failed reads of them.", store.sstableFaults());
        page.gauge("murmur_memtable_bytes", "Bytes in memtables.", store.memtableBytes());
        page.gauge("murmur_sstables", "Tables.", store.tables());
        page.gauge("murmur_sstable_bytes", "Bytes in tables.", store.tableBytes());
    }
}
