package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.github.luben.zstd.Zstd;
import io.murmur.fixtures.SampleValues;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompressionTest {
    private final Random random = new Random(1);
    private final TypedValue json = TypedValue.string(SampleValues.json(random, 10_000));

    @Test
    void digestsAndOrderDoNotDependOnTheForm() {
        TypedValue other = TypedValue.string(SampleValues.json(random, 10_000));
        assertThat(forms(json)).extracting(form -> form.storedBytes().length).doesNotHaveDuplicates();

        for (TypedValue form : forms(json)) {
            assertThat(form.bytes()).hasSize(form.length()).isEqualTo(json.bytes());
            assertThat(Digest.of(cell(form))).isEqualTo(Digest.of(cell(json)));
            assertThat(Cell.compare(ExpiredStub.of(cell(form), Expiration.Cause.KEY), cell(json)))
                    .isZero();
            forms(json)
                    .forEach(same -> assertThat(form)
                            .isEqualTo(same)
                            .hasSameHashCodeAs(same)
                            .isEqualByComparingTo(same));
            for (TypedValue different : forms(other)) {
                assertThat(form).isNotEqualTo(different);
                assertThat(form.compareTo(different)).isEqualTo(json.compareTo(other));
            }
        }
    }

    @Test
    void readsTheFormatOfClusterVersion6() {
        // A frame with one run-length block.
        byte[] frame = HexFormat.of().parseHex("28b52ffd60000703400000");
        TypedValue zeros = TypedValue.string(new byte[2048]);

        assertThat(compressed(2048, zeros.checksum(), frame).bytes()).isEqualTo(zeros.bytes());
    }

    @Test
    void compressesOnlyWholeStringsWithinTheSizeLimits() {
        for (int length : new int[] {Compression.MIN_BYTES, Compression.MAX_BYTES}) {
            TypedValue value = TypedValue.string(new byte[length]).compress();
            assertThat(value.isCompressed()).isTrue();
            assertThat(TypedValue.ofStored(value.storedCode(), value.storedBytes())
                            .bytes())
                    .hasSize(length);
        }
        assertThat(List.of(
                        TypedValue.string(new byte[Compression.MIN_BYTES - 1]),
                        TypedValue.string(new byte[Compression.MAX_BYTES + 1]),
                        TypedValue.editedString(json.bytes()),
                        new TypedValue(TypedValue.Kind.HASH, json.bytes()),
                        json.compress()))
                .allSatisfy(value -> assertThat(value.compress()).isSameAs(value));
    }

    @Test
    void skipsDataThatLooksRandomWithoutRunningTheLibrary() {
        for (int round = 0; round < 100; round++) {
            // The library would halve this value.
            byte[] half = SampleValues.incompressible(random, 5_000);
            TypedValue value = TypedValue.string(
                            ByteBuffer.allocate(10_000).put(half).put(half).array())
                    .compress();

            assertThat(value.isCompressed()).isFalse();
            assertThat(value.isCompressionCandidate()).isFalse();
        }
    }

    @Test
    void concurrentReadersShareOneArray() {
        TypedValue value = json.compress();
        byte[] first = value.bytes();

        assertThat(value.bytes()).isSameAs(first);
    }

    @Test
    void rejectsOversizedContentWithoutAllocatingIt() {
        byte[] bomb = Zstd.compress(new byte[Compression.MAX_BYTES + 1], 1);

        for (int length : new int[] {-1, 0, Compression.MAX_BYTES + 1}) {
            assertThatIllegalArgumentException().isThrownBy(() -> compressed(length, 0, bomb));
        }
        assertThatIllegalStateException().isThrownBy(compressed(4096, 0, bomb)::bytes);
    }

    @Test
    void damageNeverYieldsOtherBytes() {
        byte[] stored = json.compress().storedBytes();
        for (int at = 0; at < stored.length; at++) {
            byte[] flipped = stored.clone();
            flipped[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(stored, at))) {
                try {
                    assertThat(TypedValue.ofStored(TypedValue.COMPRESSED_FLAG, damaged)
                                    .bytes())
                            .isEqualTo(json.bytes());
                } catch (IllegalArgumentException | IllegalStateException e) {
                    assertThat(e).hasMessageContaining("compressed value");
                }
            }
        }
    }

    /** Build tools use this layout for a modular application whose tests start an embedded node. */
    @Test
    void namedModuleLoadsTheLibraryFromTheClassPath(@TempDir Path folder) throws Exception {
        String module = "io.murmur.model";
        Configuration modules = ModuleLayer.boot()
                .configuration()
                .resolve(ModuleFinder.of(Path.of("target/classes")), ModuleFinder.of(), List.of(module));
        Class<?> compression = ModuleLayer.boot()
                .defineModulesWithOneLoader(modules, Zstd.class.getClassLoader())
                .findLoader(module)
                .loadClass(Compression.class.getName());

        compression.getMethod("loadLibrary", Path.class).invoke(null, folder);

        assertThat(compression.getModule().getName()).isEqualTo(module);
    }

    /** Returns a value uncompressed, compressed, and as another version of the library might compress it. */
    private static List<TypedValue> forms(TypedValue value) {
        return List.of(
                value, value.compress(), compressed(value.length(), value.checksum(), Zstd.compress(value.bytes(), 9)));
    }

    private static TypedValue compressed(int length, int checksum, byte[] frame) {
        return TypedValue.ofStored(
                0x40,
                ByteBuffer.allocate(8 + frame.length)
                        .putInt(length)
                        .putInt(checksum)
                        .put(frame)
                        .array());
    }

    private static Cell.Live cell(TypedValue value) {
        return new Cell.Live(new Version(7, new NodeId(1, 2)), 12_345, value);
    }
}
