package io.murmur.datatypes.operation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.ViewOperation.Structure;
import io.murmur.protocol.wire.ViewCodec;
import io.murmur.spi.atomic.UpdateFunction.Update;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Applies operations with arguments that the Java client would never send. */
class ViewFunctionTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final List<Long> EXTREMES = List.of(Long.MIN_VALUE, -1L, 0L, 1L, 3L, 1L << 32, Long.MAX_VALUE);
    private static final List<List<ViewElement>> ELEMENTS = List.of(
            List.of(),
            List.of(ViewElement.scored("1".getBytes(UTF_8), Double.NaN)),
            List.of(element(1, "1"), element(99, "x")));
    private static final Map<Structure, Opcode> ADD = Map.of(
            Structure.ANY,
            Opcode.MAP_PUT,
            Structure.MAP,
            Opcode.MAP_PUT,
            Structure.SET,
            Opcode.SET_ADD,
            Structure.SORTED_SET,
            Opcode.SORTED_SET_ADD,
            Structure.LIST,
            Opcode.LIST_ADD_LAST,
            Structure.QUEUE,
            Opcode.QUEUE_SEND);

    /** The operations whose results depend on the order in which a layout stores names. */
    private static final Set<Opcode> UNORDERED =
            Set.of(Opcode.MAP_SCAN, Opcode.SET_SCAN, Opcode.SET_RANDOM, Opcode.SET_POP);

    private static ViewElement element(int name, String value) {
        return new ViewElement(Integer.toString(name).getBytes(UTF_8), value.getBytes(UTF_8), name);
    }

    private static Update<Result> apply(TreeShape shape, Cell.@Nullable Live cell, ViewOperation operation) {
        MemoryPages pages = new MemoryPages(shape, () -> new CollectionId(0, 0, 1));
        return new ViewFunction(new Arguments(operation), pages, NOW, now -> Cell.NEVER).apply(cell, NOW);
    }

    private static Cell.Live create(TreeShape shape, Structure structure, List<ViewElement> elements) {
        ViewOperation add = ViewOperation.of(Objects.requireNonNull(ADD.get(structure)), elements);
        return new Cell.Live(Version.ZERO, Cell.NEVER, ((Update.Put<Result>) apply(shape, null, add)).value());
    }

    private static List<ViewOperation> extremeOperations(Structure structure) {
        List<ViewOperation> operations = new ArrayList<>();
        for (Opcode type : Opcode.values()) {
            if (type.structure() == structure) {
                for (List<Long> parameters :
                        Lists.cartesianProduct(Collections.nCopies(type.parameterCount(), EXTREMES))) {
                    ELEMENTS.forEach(elements -> operations.add(new ViewOperation(type, elements, parameters)));
                }
            }
        }
        return operations;
    }

    private static void assertRejected(Cell.@Nullable Live cell, ViewOperation operation, String message) {
        Update<Result> update = apply(TreeShape.DEFAULT, cell, operation);
        assertThat(update).isInstanceOf(Update.Keep.class);
        assertThat(((ClientReply.Failed) update.result()).failure().message()).contains(message);
    }

    @ParameterizedTest
    @EnumSource
    void extremeArgumentsHaveTheSameResultInBothLayouts(Structure structure) {
        List<ViewElement> content =
                IntStream.range(0, 30).mapToObj(i -> element(i, "1")).toList();
        Cell.Live flat = create(TreeShape.DEFAULT, structure, content);
        Cell.Live paged = create(TreeShape.TINY, structure, content);
        assertThat(paged.value().isPaged()).isTrue();

        for (ViewOperation operation : extremeOperations(structure)) {
            Update<Result> expected = apply(TreeShape.DEFAULT, flat, operation);
            Update<Result> actual = apply(TreeShape.TINY, paged, operation);
            assertThat(actual).as("%s", operation).hasSameClassAs(expected);
            if (!UNORDERED.contains(operation.type())) {
                assertThat(ViewCodec.encodeResult(actual.result()))
                        .as("%s", operation)
                        .isEqualTo(ViewCodec.encodeResult(expected.result()));
            }
            assertThat(apply(TreeShape.TINY, null, operation))
                    .as("%s on an absent key", operation)
                    .isNotInstanceOf(Update.Remove.class);
        }
    }

    @Test
    void everyOperationRejectsAString() {
        Cell.Live string = new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(new byte[1]));
        for (Opcode type : Opcode.values()) {
            assertRejected(
                    string,
                    new ViewOperation(type, List.of(), Collections.nCopies(type.parameterCount(), 1L)),
                    "the key holds a string");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "9223372036854775807, 1, overflow",
        "-1, -9223372036854775808, overflow",
        "01, 1, not a decimal",
        "'', 1, not a decimal"
    })
    void rejectsInvalidIncrement(String stored, long delta, String message) {
        List<ViewElement> field = List.of(element(1, stored));
        assertRejected(
                create(TreeShape.DEFAULT, Structure.MAP, field),
                ViewOperation.of(Opcode.MAP_INCREMENT, field, delta),
                message);
    }

    @Test
    void invalidElementDiscardsTheEarlierOnes() {
        List<ViewElement> elements = List.of(element(1, "1"), ViewElement.scored(new byte[1], Double.NaN));
        assertRejected(null, ViewOperation.of(Opcode.MAP_PUT, elements), "has no value");
        assertRejected(null, ViewOperation.of(Opcode.SORTED_SET_ADD, elements), "NaN");
    }
}
