package io.murmur.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.quorum.call.TagEnvelope;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LegacyFormatTest {

    private static final String KIND = "c16d7572fe1da75b";
    private static final String PLACEHOLDER = "004d75726d757200";
    private static final Key KEY = Key.of("cache", "key");
    private static final Version ID = new Version(5, new NodeId(1, 7));
    private static final Cell.Live PREVIOUS = new Cell.Live(ID, Cell.NEVER, value(Kind.STRING, "01"));
    private static final Cell.Live NEXT = new Cell.Live(ID, Cell.NEVER, value(Kind.STRING, "02"));

    private static TypedValue translate(String hex) {
        return LegacyFormat.value(HexFormat.of().parseHex(hex));
    }

    private static TypedValue value(Kind kind, String hex) {
        return new TypedValue(kind, HexFormat.of().parseHex(hex));
    }

    @Test
    void prefixBecomesKind() {
        assertThat(translate(KIND + "00ab")).isEqualTo(value(Kind.LOCK, "ab"));
        assertThat(translate(KIND + "06ab")).isEqualTo(value(Kind.EXPIRING_SET, "ab"));
        assertThat(translate(KIND + "0cab")).isEqualTo(value(Kind.STREAM, "ab"));
        assertThat(translate(PLACEHOLDER + "01")).isEqualTo(TypedValue.CACHED_MISS);
        assertThat(translate(PLACEHOLDER + "03ab")).isEqualTo(value(Kind.PENDING_DELETION, "ab"));
    }

    @Test
    void lockWithinSlotIsResolvedByItsCoordinatorsDecision() throws IOException {
        Key global = Key.inSlot("cache", KeyKind.DECISION, KEY.slot(), "group of " + ID.node());
        Key local = Key.inSlot("cache", KeyKind.DECISION, KEY.slot(), "local group of " + ID.node());

        assertThat(resolve(lock(out -> {}), global, decision(ID, KEY, NEXT))).isEqualTo(NEXT);
        assertThat(resolve(lock(out -> out.writeText("east", 4)), local, decision(ID, KEY, NEXT)))
                .isEqualTo(NEXT);
        assertThat(resolve(lock(out -> out.writeText("", 4)), local, decision(ID, KEY, NEXT)))
                .isEqualTo(NEXT);
        assertThat(resolve(lock(out -> {}), local, decision(ID, KEY, NEXT))).isEqualTo(PREVIOUS);
    }

    @Test
    void lockAcrossSlotsIsResolvedByTheDecisionThatItNames() throws IOException {
        Key named = Key.of("other", "decision");
        Cell.Live lock = lock(out -> {
            out.writeByte(0);
            CellCodec.writeKey(out, named);
        });

        assertThat(resolve(lock, named, decision(ID, KEY, NEXT))).isEqualTo(NEXT);
        assertThat(resolve(lock, named, decision(ID, KEY, null))).isNull();
        assertThat(resolve(lock, named, decision(ID, Key.of("cache", "other"), NEXT)))
                .isEqualTo(PREVIOUS);
        assertThat(resolve(lock, named, decision(ID.later(1), KEY, NEXT))).isEqualTo(PREVIOUS);
    }

    private static Cell.@Nullable Live resolve(Cell.Live lock, Key decisionKey, Cell decision) throws IOException {
        return LegacyFormat.resolveLock(KEY, lock, key -> key.equals(decisionKey) ? decision : null);
    }

    private static Cell.Live lock(Consumer<WireWriter> rest) {
        WireWriter out = new WireWriter();
        CellCodec.writeVersion(out, ID);
        CellCodec.writeCell(out, PREVIOUS);
        rest.accept(out);
        return new Cell.Live(ID, Cell.NEVER, new TypedValue(Kind.LOCK, out.toByteArray()));
    }

    /** Returns a commit decision with the given change between another change and a trailer. */
    private static Cell decision(Version transactionId, Key key, Cell.@Nullable Live next) {
        WireWriter out = new WireWriter();
        CellCodec.writeVersion(out, transactionId);
        CellCodec.writeKey(out, Key.of("cache", "first"));
        CellCodec.writeCell(out, null);
        CellCodec.writeKey(out, key);
        CellCodec.writeCell(out, next);
        out.writeByte(0);
        CellCodec.writeNode(out, ID.node());
        CellCodec.writeVersion(out, ID);
        return new Cell.Live(ID, Cell.NEVER, new TypedValue(Kind.DECISION, out.toByteArray()));
    }

    @Test
    void otherBytesRemainStrings() {
        for (String hex : List.of("", "ab", KIND, KIND + "0d", KIND + "ff", PLACEHOLDER, PLACEHOLDER + "00")) {
            assertThat(translate(hex)).as(hex).isEqualTo(value(Kind.STRING, hex));
        }
    }

    @Test
    void translatesValueWithinTagEnvelope() {
        String envelope = KIND + "07" + "010174" + "0000000000000009";
        List<TagGeneration> tags = List.of(new TagGeneration("t", 9));

        assertThat(translate(envelope + "ab")).isEqualTo(TagEnvelope.wrap(value(Kind.STRING, "ab"), tags));
        assertThat(translate(envelope + PLACEHOLDER + "01")).isEqualTo(TagEnvelope.wrap(TypedValue.CACHED_MISS, tags));
    }
}
