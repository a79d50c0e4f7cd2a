package io.murmur.cli.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the <i>cut</i> to which a backup is rolled forward: the state of several caches after all changes with versions
 * before one time. All cells of a transaction have one version, so a cut has all of them or none.
 */
public final class RecoveryPoint {

    private RecoveryPoint() {}

    /**
     * Returns the replays that reach the latest cut of all given caches that is not after the target, or none if no cut
     * follows the backup. Blocks.
     *
     * @param backupEnd the time by which the backup's snapshots were taken
     * @throws IOException if that state is too old, or one of its segments is damaged or missing
     */
    public static List<ChangeArchive.Replay> replays(
            List<ChangeArchive> archives, Instant backupStart, Instant backupEnd, Instant target) throws IOException {
        Map<ChangeArchive, List<ChangeSegment>> segments = new LinkedHashMap<>();
        List<ChangeSegment> candidates = new ArrayList<>();
        Instant oldestLastCut = Instant.MAX;
        String lagging = "";
        for (ChangeArchive archive : archives) {
            List<ChangeSegment> all = archive.segments();
            segments.put(archive, all);
            List<ChangeSegment> cuts = all.stream()
                    .filter(segment -> !segment.completeUntil().isAfter(target))
                    .toList();
            Instant lastCut = cuts.stream()
                    .map(ChangeSegment::completeUntil)
                    .max(Comparator.naturalOrder())
                    .orElse(Instant.EPOCH);
            if (lastCut.isBefore(oldestLastCut)) {
                oldestLastCut = lastCut;
                lagging = archive.cache();
            }
            candidates.addAll(cuts);
        }
        // Even an idle cache records its cuts regularly, so later segments need not be read.
        Instant latest = archives.isEmpty() ? target : oldestLastCut.plus(ChangeArchive.MAX_GAP);
        candidates.removeIf(segment -> segment.completeUntil().isAfter(latest)
                || !segment.completeUntil().isAfter(backupEnd));
        candidates.sort(Comparator.comparing(ChangeSegment::completeUntil).reversed());
        for (ChangeSegment candidate : candidates) {
            List<List<ChangeSegment>> untilCut = segmentsUntil(candidate, segments);
            if (untilCut.size() == archives.size()) {
                ChangeArchive.requireRecent(lagging, candidate.completeUntil(), target);
                List<ChangeArchive.Replay> replays = new ArrayList<>();
                for (List<ChangeSegment> until : untilCut) {
                    replays.add(until.getLast().archive().replay(until, backupStart, candidate.completeUntil()));
                }
                return Collections.unmodifiableList(replays);
            }
        }
        ChangeArchive.requireRecent(lagging, backupEnd, target);
        return List.of();
    }

    /**
     * Returns the segments up to a segment's cut, for each archive that has the cut. The archiver may have left out a
     * cache, or stopped before it had written all segments.
     */
    private static List<List<ChangeSegment>> segmentsUntil(
            ChangeSegment candidate, Map<ChangeArchive, List<ChangeSegment>> segments) throws IOException {
        ChangeSegment.History history;
        try {
            history = candidate.read().history();
        } catch (StoreUnavailableException e) {
            throw e;
        } catch (IOException e) {
            throw ChangeArchive.unusable(List.of(String.valueOf(e.getMessage())));
        }
        Map<String, Long> numbers = history == null ? Map.of() : history.lastSegments();
        List<List<ChangeSegment>> found = new ArrayList<>();
        segments.forEach((archive, all) -> {
            long number = numbers.getOrDefault(archive.cache(), -1L);
            // After a crash, the next archiver gives that number to a segment without this cut.
            int last = ChangeArchive.lastIndex(
                    all,
                    segment -> segment.number() == number
                            && segment.completeUntil().isAfter(Instant.EPOCH)
                            && !segment.completeUntil().isAfter(candidate.completeUntil()));
            if (last >= 0) {
                found.add(all.subList(0, last + 1));
            }
        });
        return found;
    }
}
