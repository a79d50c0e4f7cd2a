package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.onInbox;
import static io.murmur.scenarios.Mutations.onStorage;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Expiration;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.spi.CellObserver;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Mutants of expiry and its events (docs/design/eviction.md#expiry). */
final class ExpiryMutants {

    /** A hash does not record up to which time its fields have expired. */
    static final Mutant FORGET_EXPIRED_FIELDS =
            new Mutant("ExpiryTest#mutantRevivesAField", onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                    Cell altered = cell;
                    if (cell instanceof Cell.Live live
                            && live.kind() == TypedValue.Kind.HASH
                            && ExpiringValue.firstElementExpiry(live) != Cell.NEVER) {
                        byte[] bytes = live.bytes().clone();
                        Arrays.fill(bytes, 1 + 3 * Long.BYTES, 1 + 4 * Long.BYTES, (byte) 0);
                        altered = live.withValue(live.value().withBytes(bytes));
                    }
                    storage.write(key, altered, durability, callback);
                }
            }));

    /** A put knows only the version of the value that it replaces. */
    static final Mutant OVERWRITE_EXPIRED_VALUE =
            new Mutant("ExpiryTest#mutantOverwritesWithoutAnEvent", onStorage(storage -> new AlteredStorage(storage) {
                @Override
                public ReadOutcome.@Nullable Found readFromMemory(Key key) {
                    ReadOutcome.Found found = storage.readFromMemory(key);
                    Cell cell = found == null ? null : found.cell();
                    return cell == null ? found : new ReadOutcome.Found(new Cell.Tombstone(cell.version()));
                }
            }));

    /** Replicas do not remember the expiries that another node has committed. */
    static final Mutant TRUST_WRITER_OF_EXPIRY = new Mutant("ExpiryTest#repeatsEventsOfAFailedNode", new Mutation() {
        @Override
        CellObserver mutateSweepObserver(CellObserver observer) {
            return Mutations.reporting(observer, (key, previous, now) -> {
                if (Expiration.recordedIn(now) == null) {
                    observer.overwritten(key, now, true);
                }
            });
        }
    });

    /** Repairs purge expired values whose events are still missing. */
    static final Mutant PURGE_BEFORE_EVENT =
            new Mutant("ExpiryTest#keepsExpiredValuesUntilTheirEvents", onInbox((engine, environment) -> {
                engine.shards().forEach(shard -> shard.sync().limitPurges(() -> Long.MAX_VALUE));
                return new TransactionInbox(engine);
            }));

    private ExpiryMutants() {}
}
