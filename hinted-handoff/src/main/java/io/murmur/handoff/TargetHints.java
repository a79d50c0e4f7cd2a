package io.murmur.handoff;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One node, and the hints for it. */
final class TargetHints {

    /**
     * A living node that has not taken so long a cell has too much to do: to send it once more would add to that, and to write it to the disk here
     * as well. Anti-entropy sees to it later.
     */
    private static final int LONG_CELL_BYTES = 64 << 10;

    /** So many hints are dropped in one task. */
    private static final int EXPIRED_AT_ONCE = 1_000;

    private final HintContext context;
    private final NodeId target;
    private final HintLog log;
    private final HintDelivery handover;
    private final Allowance whileAlive;

    /** Since when it has not been seen alive; null while it is. */
    private @Nullable Long awaySinceNanos;

    /** Until more of the old hints are dropped. */
    private @Nullable Timer dropping;

    /** When the oldest of the hints that were there at start was written; null when there were none. */
    private @Nullable Long oldestFoundMillis;

    TargetHints(HintContext context, NodeId target, HintDelivery.Redirection redirection) {
        HintSettings settings = context.settings();
        this.context = context;
        this.target = target;
        this.log = new HintLog(context, target);
        this.handover = new HintDelivery(context, target, log, redirection);
        this.whileAlive = new Allowance(
                settings.hintsPerSecondToTheLiving(), settings.bytesPerSecondToTheLiving(), context.nowNanos());
    }

    NodeId target() {
        return target;
    }

    HintLog log() {
        return log;
    }

    /**
     * Keeps a cell.
     *
     * @param isRedirected whether it came from another's hints: then it is kept however the node is
     */
    void keep(Key key, Cell cell, boolean isRedirected, Consumer<Boolean> then) {
        look();
        long epoch = context.environment().ring().current().epoch();
        HintFormat.Kept kept = new HintFormat.Kept(key, cell, epoch, isRedirected);
        DropReason refusal = refusal(cell, isRedirected);
        if (refusal != null) {
            refuse(kept, refusal, then);
            return;
        }
        int cellHash = cell.hashCode();
        switch (log.queue().standing(key, cell.version(), cellHash)) {
            case COVERED -> then.accept(true);
            case AMBIGUOUS -> refuse(kept, DropReason.AMBIGUOUS, then);
            case NEWER -> append(kept, cellHash, then);
        }
    }

    private @Nullable DropReason refusal(Cell cell, boolean isRedirected) {
        if (!context.window().admits(cell.version(), context.wallMillis(), 0)) {
            return DropReason.EXPIRED;
        }
        Long away = awaySinceNanos;
        if (isRedirected) {
            return null;
        }
        if (away == null) {
            return cell.weightBytes() >= LONG_CELL_BYTES ? DropReason.TARGET_IS_ALIVE : null;
        }
        return context.window().isShorterThan(context.nowNanos() - away) ? DropReason.AWAY_TOO_LONG : null;
    }

    private void append(HintFormat.Kept kept, int cellHash, Consumer<Boolean> then) {
        byte[] hint = kept.toBytes();
        int bytes = HintFormat.recordBytes(hint.length);
        DropReason refusal =
                context.usage().refusal(context.settings().bounds(), log.bytes(), bytes, kept.isRedirected());
        if (refusal == null
                && awaySinceNanos == null
                && !kept.isRedirected()
                && !whileAlive.take(bytes, context.nowNanos())) {
            refusal = DropReason.TARGET_IS_ALIVE;
        }
        if (refusal != null) {
            refuse(kept, refusal, then);
        } else {
            log.append(kept, cellHash, hint, then);
        }
    }

    private void refuse(HintFormat.Kept kept, DropReason why, Consumer<Boolean> then) {
        context.lost(
                context.environment().ring().current().partitionOf(kept.key().slot()), why);
        then.accept(false);
    }

    /** Whether it is there, and since when not. */
    private void look() {
        if (context.environment().isAlive(target)) {
            awaySinceNanos = null;
        } else if (awaySinceNanos == null) {
            awaySinceNanos = context.nowNanos();
        }
    }

    /** A file that was there at start; told before this {@link #begin}s, on whatever thread reads it. */
    void found(String name, long size, List<HintFormat.Found> hints, long sureBytes) {
        log.found(name, size, hints, sureBytes);
        for (HintFormat.Found found : hints) {
            HintFormat.Kept kept = found.kept();
            if (kept != null) {
                long writtenMillis = kept.cell().version().wallMillis();
                oldestFoundMillis =
                        oldestFoundMillis == null ? writtenMillis : Math.min(oldestFoundMillis, writtenMillis);
            }
        }
    }

    /** From now on hints are kept. A node for which there are hints of so long ago has been away for that long, if it is away. */
    void begin() {
        Long oldest = oldestFoundMillis;
        if (oldest != null && !context.environment().isAlive(target)) {
            long agoMillis = Math.max(0, context.wallMillis() - oldest);
            awaySinceNanos =
                    context.nowNanos() - Math.min(agoMillis, context.window().millis()) * 1_000_000;
        }
        log.begin();
    }

    /** Each second. */
    void tick() {
        look();
        dropTheOld();
        log.tidyUp();
        handover.look();
    }

    /** The oldest are in front, but for those that were put behind; they are judged before they are sent in any case. */
    private void dropTheOld() {
        if (dropping != null) {
            dropping.cancel();
        }
        HintQueue queue = log.queue();
        for (int dropped = 0; dropped < EXPIRED_AT_ONCE; dropped++) {
            Hint first = queue.first();
            if (first == null || context.window().admits(first.version(), context.wallMillis(), 0)) {
                return;
            }
            queue.forget(first);
            context.lost(
                    context.environment()
                            .ring()
                            .current()
                            .partitionOf(first.key().slot()),
                    DropReason.EXPIRED);
        }
        // There may be more; what else the shard has to do comes first.
        dropping = context.environment().timers().after(Duration.ZERO, this::dropTheOld);
    }

    void ringChanged() {
        handover.ringChanged();
    }

    /** Whether nothing is lost when this is forgotten. */
    boolean isNeedless() {
        boolean mayReturn =
                awaySinceNanos != null && context.environment().ring().current().member(target) != null;
        return !mayReturn && log.isIdle() && log.queue().isEmpty() && handover.isIdle();
    }

    void end(Runnable then) {
        if (dropping != null) {
            dropping.cancel();
        }
        handover.end();
        log.end(then);
    }

    HintedNode report() {
        HintQueue queue = log.queue();
        Hint first = queue.first();
        return new HintedNode(
                target,
                awaySinceNanos == null,
                queue.size(),
                queue.bytes(),
                queue.onTheWay(),
                first == null ? null : first.version().wallMillis(),
                !handover.isIdle(),
                handover.bytesPerSecond());
    }
}
