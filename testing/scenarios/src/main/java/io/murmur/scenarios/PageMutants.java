package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.droppingWrites;
import static io.murmur.scenarios.Mutations.onAbsentKey;
import static io.murmur.scenarios.Mutations.onRequester;
import static io.murmur.scenarios.Mutations.onStep;
import static io.murmur.scenarios.Mutations.reporting;

import io.murmur.datatypes.page.Fallback;
import io.murmur.datatypes.page.OwnerRecord;
import io.murmur.datatypes.page.PageDeletion;
import io.murmur.datatypes.page.PageKeys;
import io.murmur.datatypes.page.PageSettings;
import io.murmur.datatypes.page.RootSteps;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientRequest;
import io.murmur.spi.CellObserver;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Mutants of the page store and its sweeper. */
final class PageMutants {

    private static final int MAX_FALLBACK_BYTES = 4 << 20;

    /** A page counts as durable once one replica has it. */
    static final Mutant WRITE_PAGES_AT_ONE =
            new Mutant("PageRulesTest#pagesStayInlineUntilAMajorityHasThem", new Mutation() {
                @Override
                ClientRequest mutatePageRequest(ClientRequest request) {
                    return request instanceof ClientRequest.PutAll put
                            ? new ClientRequest.PutAll(
                                    0, 0, put.deadlineNanos(), put.entries(), put.timeToLiveMillis(), Consistency.ONE)
                            : request;
                }
            });

    /** A replica stores and acknowledges pages while a backup takes its snapshots. */
    static final Mutant WRITE_PAGES_DURING_BACKUP =
            new Mutant("PageRulesTest#backupOfAMajorityHasAllPagesOfItsNewestRoot", new Mutation() {
                @Override
                boolean endsBackupPause(PeerRequest request) {
                    return request instanceof PeerRequest.Write && PageKeys.nameOf(request.key()) != null;
                }
            });

    /** A page counts as missing if the nearest replica lacks it. */
    static final Mutant READ_PAGES_AT_ONE = new Mutant("PageRulesTest#fetchesFromOtherReplicas", new Mutation() {
        @Override
        ClientRequest mutatePageRequest(ClientRequest request) {
            return request instanceof ClientRequest.GetAll get
                    ? new ClientRequest.GetAll(0, 0, get.deadlineNanos(), get.keys(), Consistency.ONE)
                    : request;
        }
    });

    /** A rewrite drops inline pages that have not been written. */
    static final Mutant DROP_UNWRITTEN_PAGES = new Mutant(
            "PageRulesTest#pagesStayInlineUntilAMajorityHasThem",
            onStep(RootSteps.DropInline.class, step -> new RootSteps.DropInline(name -> true)));

    /** Pages are written without an owner record. */
    static final Mutant SKIP_OWNER_RECORD =
            new Mutant("PageRulesTest#ownerRecordFollowsTheRoot", onStep(OwnerRecord.Create.class, step -> skipped()));

    /** A flush replaces the owner record of a renamed collection. */
    static final Mutant FLUSH_OVERWRITES_OWNER = new Mutant(
            "PageRulesTest#lateFlushDoesNotUndoARename", onStep(OwnerRecord.Create.class, step -> onAbsentKey(step)));

    /** A rename leaves the owner record unchanged. */
    static final Mutant RENAME_KEEPS_OWNER =
            new Mutant("PageRulesTest#ownerRecordFollowsTheRoot", droppingWrites(key -> SystemCache.is(key.cache())));

    /** A transaction keeps waiting for its locks after the lease of its new pages has ended. */
    static final Mutant OUTLIVE_PAGE_LEASE =
            new Mutant("RerunTest#transactionDoesNotOutliveTheLeaseOfItsPages", onRequester(requester -> () -> true));

    /** The sweeper deletes an owner record that has changed since it was read. */
    static final Mutant RETIRE_CHANGED_OWNER =
            new Mutant("PageRulesTest#commitOfAnUploadOvertakesTheSweeper", onStep(OwnerRecord.Retire.class, step ->
                    (UpdateFunction<Boolean>) (current, now) -> new UpdateFunction.Update.Remove<>(true)));

    /** The sweeper trusts the absence of a root that a minority of the replicas has accepted. */
    static final Mutant SKIP_ROOT_FENCE = new Mutant(
            "PageRulesTest#rootThatOneReplicaAcceptedCannotReturn",
            onStep(RootSteps.Read.class, step -> new RootSteps.Read(false)));

    /** The sweeper treats an upload like a deleted collection. */
    static final Mutant UPLOAD_WITHOUT_LEASE = new Mutant(
            "PageRulesTest#uploadSurvivesAPause",
            onStep(OwnerRecord.Renew.class, renew -> new OwnerRecord.Renew(renew.key(), Duration.ZERO)));

    /** An uploaded root is committed without checking its owner record. */
    static final Mutant COMMIT_EXPIRED_UPLOAD =
            new Mutant("PageRulesTest#rejectsAnExpiredUpload", onStep(OwnerRecord.Renew.class, step -> skipped()));

    /** Pages that a failed change has written ahead never become garbage. */
    static final Mutant KEEP_UNCOMMITTED_PAGES = new Mutant(
            "PageRulesTest#deletesThePagesOfAChangeThatNeverCommits",
            onStep(RootSteps.SkipNumbers.class, step -> skipped()));

    /** The sweeper ignores the roots of other regions. */
    static final Mutant SWEEP_IN_ONE_REGION =
            new Mutant("PageRulesTest#keepsThePagesOfARegionThatIsCutOff", new Mutation() {
                @Override
                ClientRequest mutatePageRequest(ClientRequest request) {
                    return request instanceof ClientRequest.DeleteAll all
                            ? new ClientRequest.DeleteAll(
                                    0, 0, all.deadlineNanos(), all.keys(), Consistency.LOCAL_QUORUM, false, null)
                            : request;
                }

                @Override
                Consistency mutatePageStepLevel(UpdateFunction<?> step, Consistency level) {
                    return Consistency.LOCAL_SERIAL;
                }
            });

    /** A rename moves a collection's pages to the new key, although another region may keep the old key. */
    static final Mutant RENAME_MOVES_PAGES_IN_REGIONS =
            new Mutant("RegionalPagesTest#renameLeavesThePagesToAnotherRegionsChange", new Mutation() {
                @Override
                Ring mutatePageRing(Ring ring) {
                    return RingPlanner.first(1, 1, ring.members().subList(0, 1));
                }
            });

    /** A root carries no fallback while it needs pages that only one region has. */
    static final Mutant SKIP_FALLBACK =
            new Mutant("RegionalPagesTest#collectionReturnsToItsLastCompleteState", new Mutation() {
                @Override
                <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
                    return (UpdateFunction.OfCell<R>) (cell, wallMillis) -> {
                        UpdateFunction.Update<R> update = function.applyToCell(cell, wallMillis);
                        return update instanceof UpdateFunction.Update.Put<R> put
                                        && put.value().isPaged()
                                ? new UpdateFunction.Update.Put<>(
                                        StoredRoot.of(put.value()).withFallback(null),
                                        put.expiresAtMillis(),
                                        put.result())
                                : update;
                    };
                }
            });

    /** A string with tags is converted to pages, which drops its tags. */
    static final Mutant PAGE_TAGGED_STRING = new Mutant("PagedStringRulesTest#stringWithTagsStaysFlat", new Mutation() {
        @Override
        <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
            return (UpdateFunction.OfCell<R>) function::applyToCell;
        }
    });

    /** A string that is too large for a fallback is truncated to fit, so that it is converted to pages anyway. */
    static final Mutant PAGE_OVERSIZED_STRING =
            new Mutant("PagedStringRulesTest#stringThatIsTooLargeForAFallbackIsNotConvertedDuringACut", new Mutation() {
                @Override
                <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
                    return (UpdateFunction.OfCell<R>)
                            (cell, wallMillis) -> function.applyToCell(truncated(cell), wallMillis);
                }
            });

    /** A region changes a root whose pages it cannot reach. */
    static final Mutant CHANGE_ROOT_WITHOUT_PAGES = new Mutant(
            "RegionalPagesTest#regionContinuesWithoutPagesThatHaveNotArrived",
            onStep(Fallback.Restore.class, restore -> new Fallback.Confirm(restore.expected(), "")));

    /** The sweeper deletes the pages that only a root's fallback needs. */
    static final Mutant SWEEP_PAGES_OF_FALLBACK =
            new Mutant("RegionalPagesTest#keepsThePagesOfAFallback", new Mutation() {
                @Override
                UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
                    UpdateFunction<Optional<Cell.Live>> withoutFallback =
                            (current, now) -> new UpdateFunction.Update.Keep<>(Optional.ofNullable(current)
                                    .map(live -> Fallback.of(live) == null
                                            ? live
                                            : live.withValue(
                                                    StoredRoot.of(live.value()).withFallback(null))));
                    return step instanceof RootSteps.Read ? withoutFallback : step;
                }
            });

    /** A fallback is removed although the root has gained pages in one region since its pages were checked. */
    static final Mutant CONFIRM_CHANGED_ROOT = new Mutant(
            "RegionalPagesTest#fallbackStaysIfTheRootChangesDuringTheCheck",
            onStep(Fallback.Confirm.class, confirm -> (UpdateFunction<Boolean>) (current, now) -> new Fallback.Confirm(
                            Objects.requireNonNullElse(Fallback.of(current), confirm.expected()), confirm.quorumId())
                    .apply(current, now)));

    /** Pages count as stored in every region although their owner record is in only one. */
    static final Mutant OWNER_IN_ONE_REGION =
            new Mutant("RegionalPagesTest#pagesWithoutTheirOwnerRecordDoNotCount", new Mutation() {
                @Override
                Consistency mutatePageStepLevel(UpdateFunction<?> step, Consistency level) {
                    return step instanceof OwnerRecord.Exists ? Consistency.LOCAL_SERIAL : level;
                }
            });

    /** After a recovery, the sweeper deletes an ownerless page although a flush has written it again. */
    static final Mutant DELETE_REWRITTEN_PAGE = new Mutant(
            "RegionalPagesTest#deletionOfOwnerlessPagesDoesNotOvertakeAFlush", onStep(PageDeletion.class, step ->
                    (UpdateFunction<Boolean>) (current, now) -> new UpdateFunction.Update.Remove<>(true)));

    /** A region assumes that it still has its pages after a recovery. */
    static final Mutant TRUST_PAGES_AFTER_RECOVERY =
            new Mutant("RegionalPagesTest#changeAfterARecoveryIsNotUndone", new Mutation() {
                @Override
                Ring mutatePageRing(Ring ring) {
                    return ring.withFenced(List.of());
                }
            });

    /** Unreachable pages are deleted without waiting for their readers. */
    static final Mutant SWEEP_WITHOUT_GRACE =
            new Mutant("PageRulesTest#deletedCollectionStaysReadableForTheGracePeriod", new Mutation() {
                @Override
                PageSettings mutatePageSettings(PageSettings settings) {
                    return new PageSettings(
                            settings.shape(),
                            settings.cacheBytes(),
                            settings.maxInlineBytes(),
                            Duration.ZERO,
                            settings.uploadLease(),
                            settings.heapBytes());
                }
            });

    /** The sweeper leaves expired hash fields and set members to the next command. */
    static final Mutant KEEP_EXPIRED_ELEMENTS =
            new Mutant("ExpiredElementsTest#deletesExactlyTheExpiredFields", new Mutation() {
                @Override
                <R> UpdateFunction<R> mutateSweeperChange(UpdateFunction<R> function) {
                    return (current, wallMillis) -> function.apply(null, wallMillis);
                }
            });

    /** The sweeper also deletes the hash fields and set members that expire later. */
    static final Mutant DELETE_UNEXPIRED_ELEMENTS =
            new Mutant("ExpiredElementsTest#deletesExactlyTheExpiredFields", new Mutation() {
                @Override
                <R> UpdateFunction<R> mutateSweeperChange(UpdateFunction<R> function) {
                    return (current, wallMillis) -> function.apply(
                            current, wallMillis + Duration.ofHours(1).toMillis());
                }
            });

    /** The sweeper does not notice that a hash gets a field with a TTL. */
    static final Mutant IGNORE_FLAT_HASH_WRITES =
            new Mutant("ExpiredElementsTest#deletesExpiredFieldOfFlatHash", new Mutation() {
                @Override
                CellObserver mutateSweepObserver(CellObserver observer) {
                    return reporting(observer, (key, previous, now) -> {
                        if (!(now instanceof Cell.Live live && live.kind() == TypedValue.Kind.HASH)) {
                            observer.overwritten(key, now, true);
                        }
                    });
                }
            });

    /** The sweeper does not notice page writes. */
    static final Mutant IGNORE_LATE_PAGES = new Mutant("PageRulesTest#deletesAPageThatIsWrittenAgain", new Mutation() {
        @Override
        CellObserver mutateSweepObserver(CellObserver observer) {
            return new CellObserver() {
                @Override
                public void changed(Key key, @Nullable CellView previous, Cell current) {
                    overwritten(key, current, true);
                }

                @Override
                public void overwritten(Key key, Cell written, boolean isVisible) {
                    if (PageKeys.nameOf(key) == null) {
                        observer.overwritten(key, written, isVisible);
                    }
                }

                @Override
                public void changed(int firstSlot, int lastSlot) {}
            };
        }
    });

    private PageMutants() {}

    /** Returns an atomic operation that reports success without changing anything. */
    private static UpdateFunction<Boolean> skipped() {
        return (current, wallMillis) -> new UpdateFunction.Update.Keep<>(true);
    }

    private static Cell truncated(Cell cell) {
        return cell instanceof Cell.Live live
                        && live.value().isString()
                        && live.value().length() > MAX_FALLBACK_BYTES
                ? live.withValue(TypedValue.string(Arrays.copyOf(live.bytes(), MAX_FALLBACK_BYTES)))
                : cell;
    }
}
