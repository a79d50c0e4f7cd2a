package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell.Live;
import io.murmur.model.Cell.Tombstone;
import java.time.Duration;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple;
import org.junit.jupiter.api.Test;

class CellTest {

    private static final Version OLD = new Version(10 << 16, new NodeId(1, 1));
    private static final Version NEW = new Version(11 << 16, new NodeId(0, 0));

    /** Generates cells from few versions, expiry times and values, so that version ties are common. */
    @Provide
    Arbitrary<Cell> cells() {
        Arbitrary<Version> versions = Combinators.combine(
                        Arbitraries.of(0L, 1L, 2L, -1L), Arbitraries.of(new NodeId(0, 1), new NodeId(-1, 0)))
                .as(Version::new);
        Arbitrary<byte[]> bytes = Arbitraries.of((byte) 0, (byte) 1, (byte) -1)
                .array(byte[].class)
                .ofMaxSize(2);
        Arbitrary<TypedValue> values = Combinators.combine(
                        Arbitraries.of(TypedValue.Kind.STRING, TypedValue.Kind.HASH), bytes)
                .as(TypedValue::new);
        Arbitrary<Long> expiries = Arbitraries.of(0L, 5L, Cell.NEVER);
        return Arbitraries.frequencyOf(
                Tuple.of(1, versions.map(Tombstone::new)),
                Tuple.of(4, Combinators.combine(versions, expiries, values).as(Live::new)));
    }

    @Property(seed = "1", tries = 4_000)
    void mergeIsCommutative(@ForAll("cells") Cell a, @ForAll("cells") Cell b) {
        assertThat(Cell.merge(a, b)).isEqualTo(Cell.merge(b, a));
    }

    @Property(seed = "2", tries = 4_000)
    void mergeIsAssociative(@ForAll("cells") Cell a, @ForAll("cells") Cell b, @ForAll("cells") Cell c) {
        assertThat(Cell.merge(Cell.merge(a, b), c)).isEqualTo(Cell.merge(a, Cell.merge(b, c)));
    }

    @Property(seed = "3")
    void mergeIsIdempotent(@ForAll("cells") Cell a, @ForAll("cells") Cell b) {
        Cell merged = Cell.merge(a, b);

        assertThat(Cell.merge(a, a)).isEqualTo(a);
        assertThat(Cell.merge(merged, a)).isEqualTo(merged);
        assertThat(Cell.merge(merged, b)).isEqualTo(merged);
    }

    @Property(seed = "41")
    void unsettledFlagOnlyBreaksTies(@ForAll("cells") Cell settled) {
        Cell flagged = settled.withUnsettled(true);

        assertThat(flagged).isEqualTo(settled).hasSameHashCodeAs(settled);
        assertThat(Digest.of(flagged)).isEqualTo(Digest.of(settled));
        assertThat(Cell.merge(flagged, settled)).isSameAs(settled);
        assertThat(Cell.merge(settled, flagged)).isSameAs(settled);
        if (flagged instanceof Live live) {
            assertThat(ExpiredStub.of(live, Expiration.Cause.KEY).isUnsettled()).isTrue();
        }
    }

    @Property(seed = "4")
    void mergeWithNullReturnsOtherCell(@ForAll("cells") Cell a) {
        assertThat(Cell.merge(a, null)).isEqualTo(a);
        assertThat(Cell.merge(null, a)).isEqualTo(a);
        assertThat(Cell.merge(null, null)).isNull();
    }

    @Property(seed = "5", tries = 4_000)
    void cellsAreTotallyOrdered(@ForAll("cells") Cell a, @ForAll("cells") Cell b) {
        assertThat(Integer.signum(Cell.compare(a, b))).isEqualTo(-Integer.signum(Cell.compare(b, a)));
        assertThat(Cell.compare(a, b) == 0).isEqualTo(a.equals(b));
    }

    @Property(seed = "6", tries = 4_000)
    void digestsAreEqualExactlyWhenCellsAre(@ForAll("cells") Cell a, @ForAll("cells") Cell b) {
        assertThat(Digest.of(a).equals(Digest.of(b))).isEqualTo(a.equals(b));
    }

    @Example
    @Tag("random")
    void mergePropertiesHoldForManyCells() {
        RandomGenerator<Cell> cells = cells().generator(1000);
        Seeds.runFor(Duration.ofSeconds(2), seed -> {
            Random random = new Random(seed);
            Cell a = cells.next(random).value();
            Cell b = cells.next(random).value();
            Cell c = cells.next(random).value();
            mergeIsCommutative(a, b);
            mergeIsAssociative(a, b, c);
            cellsAreTotallyOrdered(a, b);
            digestsAreEqualExactlyWhenCellsAre(a, b);
        });
    }

    @Property(seed = "7")
    void equalCellsHaveEqualHashes(@ForAll("cells") Cell a, @ForAll("cells") Cell b) {
        if (a.equals(b)) {
            assertThat(a).hasSameHashCodeAs(b);
        }
    }

    @Test
    void higherVersionWins() {
        Cell older = live(OLD, Cell.NEVER, 9, 9, 9);
        Cell newer = live(NEW, 1, 0);

        assertThat(Cell.merge(older, newer)).isEqualTo(newer);
        assertThat(Cell.merge(newer, new Tombstone(OLD))).isEqualTo(newer);
        assertThat(Cell.merge(older, new Tombstone(NEW))).isEqualTo(new Tombstone(NEW));
    }

    @Test
    void breaksVersionTiesByTombstoneThenBytes() {
        Cell small = live(OLD, Cell.NEVER, 1);
        Cell large = live(OLD, 5, 0xFF);

        assertThat(Cell.merge(large, new Tombstone(OLD))).isEqualTo(new Tombstone(OLD));
        assertThat(Cell.merge(small, large)).isEqualTo(large);
        assertThat(Cell.merge(live(OLD, 5, 1), small)).isEqualTo(small);
    }

    @Test
    void aValueIsVisibleUntilTheMomentItExpires() {
        Live cell = live(OLD, 1000, 1);

        assertThat(Cell.visible(cell, 999)).isEqualTo(cell);
        assertThat(Cell.visible(cell, 1000)).isNull();
        assertThat(Cell.visible(live(OLD, Cell.NEVER, 1), Long.MAX_VALUE - 1)).isNotNull();
    }

    @Test
    void tombstoneAndNullAreNotVisible() {
        assertThat(Cell.visible(new Tombstone(OLD), 0)).isNull();
        assertThat(Cell.visible(null, 0)).isNull();
    }

    private static Live live(Version version, long expiresAtMillis, int... value) {
        byte[] bytes = new byte[value.length];
        for (int i = 0; i < value.length; i++) {
            bytes[i] = (byte) value[i];
        }
        return new Live(version, expiresAtMillis, TypedValue.string(bytes));
    }
}
