package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.peer.legacy.Protocol7;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that the messages of each published cluster version keep their encoding. A line of {@code messages-N.txt}
 * holds a message's type, its frame, and one hash byte for each of its values. The newest version has no such file
 * until it is published, and is compared with its own samples. {@code -Dformats.update=true} creates its file.
 */
class ReleasedFormatsTest {

    private static final int NEWEST_PUBLISHED = 8;

    private static final Base64.Encoder ENCODER = Base64.getEncoder();
    private static final Base64.Decoder DECODER = Base64.getDecoder();
    private static final MessageCodec CODEC = new PeerMessageCodec(new SettableClock(Messages.NOW_NANOS, 0));

    @BeforeAll
    static void recordIfRequested() throws IOException {
        if (Boolean.getBoolean("formats.update")) {
            int newest = ClusterVersion.RELEASED.newest();
            Files.createDirectories(file(newest).getParent());
            Files.write(file(newest), record(samples(200), newest), StandardOpenOption.CREATE_NEW);
        }
    }

    static IntStream versions() {
        return IntStream.rangeClosed(ClusterVersion.RELEASED.oldest(), ClusterVersion.RELEASED.newest());
    }

    @ParameterizedTest
    @MethodSource("versions")
    void readsAndWritesRecordedFrames(int version) throws IOException {
        for (String line : recorded(version)) {
            String[] fields = line.split(" ", -1);
            byte[] frame = DECODER.decode(fields[1]);

            Message message = CODEC.read(frame);

            assertThat(frame(message)).as(line).isEqualTo(frame);
            assertThat(message.sinceVersion()).as(line).isEqualTo(version);
            // A later version may add fields, which have their default values here.
            assertThat(new Contents(message).hashes.toByteArray())
                    .as(line)
                    .containsSubsequence(DECODER.decode(fields[2]));
        }
    }

    /** The frames were recorded from 0.4.0. A node reads its requests, and writes its replies. */
    @Example
    void speaksClientProtocol7() throws IOException {
        MessageCodec protocol7 = new Protocol7(new SettableClock(Messages.NOW_NANOS, 0));
        List<String> lines = Files.readAllLines(Path.of("src/test/resources/formats/client-messages-7.txt"));
        assertThat(lines).hasSize(389);
        for (String line : lines) {
            String[] fields = line.split(" ", -1);
            byte[] frame = DECODER.decode(fields[1]);

            Message message = fields[0].endsWith("RingReply") ? readRingReply7(frame) : protocol7.read(frame);

            assertThat(new Contents(message).hashes.toByteArray())
                    .as(line)
                    .containsSubsequence(DECODER.decode(fields[2]));
            if (message instanceof ClientRequest.GetKeys listing) {
                assertThat(listing.skipsPlaceholders()).isFalse();
            } else if (message instanceof ClientRequest.GetChanges poll) {
                assertThat(poll.isHistory()).isFalse();
            } else {
                Message sent = message instanceof ClientReply reply ? Protocol7.translate(reply) : message;
                assertThat(frame(sent)).as(line).isEqualTo(frame);
            }
        }
    }

    /** Returns the reply as a node of this release has it. */
    private static ClientReply readRingReply7(byte[] frame) {
        WireReader in = new WireReader(frame, MessageCodec.HEADER_BYTES + 1, frame.length);
        return new ClientReply.RingReply(
                in.readLong(),
                in.readVarint(),
                RingCodec.readRing(in, in.readCount(Protocol7.VERSION)).withVersion(ClusterVersion.CURRENT),
                in.readVarint(),
                in.readVarint());
    }

    @Example
    void messagesDeclareTheVersionOfTheirTypesAndConstants() throws IOException {
        List<Message> samples = samples(30);
        int newest = ClusterVersion.RELEASED.newest();
        Set<String> released = new HashSet<>();
        for (int version = ClusterVersion.RELEASED.oldest(); version <= newest; version++) {
            for (String line : recorded(version)) {
                released.addAll(new Contents(CODEC.read(DECODER.decode(line.split(" ", -1)[1]))).names);
            }
            for (Message message : samples) {
                if (message.sinceVersion() == version) {
                    assertThat(new Contents(message).names)
                            .as("not in version %d; override sinceVersion() for %s", version, message)
                            .allMatch(released::contains);
                }
            }
        }
    }

    private static List<Message> samples(int perType) {
        List<Message> samples = new ArrayList<>();
        for (Class<? extends Message> kind : Messages.kinds(Message.class)) {
            Random random = new Random(1);
            for (int i = 0; i < perType; i++) {
                samples.add(CODEC.read(frame(Messages.sample(kind, random))));
            }
        }
        return samples;
    }

    private static Collection<String> recorded(int version) throws IOException {
        return version <= NEWEST_PUBLISHED ? Files.readAllLines(file(version)) : record(samples(30), version);
    }

    /** Returns the lines for the smallest messages of a version that together cover all variants of each field. */
    private static Set<String> record(List<Message> samples, int version) {
        Set<String> covered = new HashSet<>();
        Set<String> lines = new TreeSet<>();
        samples.sort(Comparator.comparingInt(message -> frame(message).length));
        for (Message message : samples) {
            Contents contents = new Contents(message);
            if (message.sinceVersion() == version && covered.addAll(contents.variants)) {
                lines.add(nameOf(message) + " " + ENCODER.encodeToString(frame(message)) + " "
                        + ENCODER.encodeToString(contents.hashes.toByteArray()));
            }
        }
        return lines;
    }

    private static Path file(int version) {
        return Path.of("src/test/resources/formats/messages-" + version + ".txt");
    }

    private static byte[] frame(Message message) {
        WireWriter out = new WireWriter();
        CODEC.write(message, out);
        return out.toByteArray();
    }

    private static String nameOf(Object value) {
        String name = value.getClass().getName();
        return name.substring(name.lastIndexOf('.') + 1);
    }

    /** The values, record types and enum constants in a message. */
    private static final class Contents {
        private final ByteArrayOutputStream hashes = new ByteArrayOutputStream();
        private final Set<String> names = new HashSet<>();
        private final Set<String> variants = new HashSet<>();

        Contents(Message message) {
            add("", message);
            hash(message.id());
        }

        private void add(String field, @Nullable Object value) {
            switch (value) {
                case null -> variants.add(field + " null");
                case Enum<?> constant -> {
                    variants.add(nameOf(constant) + constant.name());
                    // All versions accept unknown causes.
                    if (!(constant instanceof Handshake.Cause)) {
                        names.add(nameOf(constant) + "." + constant.name());
                    }
                    hash(constant.name());
                }
                case Boolean flag -> {
                    variants.add(field + " " + flag);
                    hash(flag);
                }
                case Number number -> {
                    variants.add(field + " " + (Math.abs(number.doubleValue()) < 128));
                    hash(number);
                }
                case String text -> hash(text);
                case Duration duration -> add(field, duration.toMillis());
                case byte[] bytes -> hash(Arrays.hashCode(bytes));
                case Key key -> {
                    variants.add(field + " key");
                    add(field, List.of(key.cache(), key.bytes()));
                }
                case TypedValue typed -> {
                    addType(field, typed);
                    add(field, List.of(typed.kind(), typed.bytes()));
                }
                case Ring ring ->
                    add(
                            field,
                            Arrays.asList(
                                    ring.epoch(),
                                    ring.members(),
                                    ring.owners(0),
                                    ring.voters(),
                                    ring.transition(),
                                    ring.caches()));
                case Optional<?> optional -> add(field, optional.orElse(null));
                case Map<?, ?> map -> add(field, map.entrySet());
                case Map.Entry<?, ?> entry -> add(field, List.of(entry.getKey(), entry.getValue()));
                case Set<?> set ->
                    add(
                            field,
                            set.stream()
                                    .sorted(Comparator.comparing(Object::toString))
                                    .toList());
                case Collection<?> elements -> elements.forEach(element -> add(field, element));
                case Record composite -> addComponents(field, composite);
                default -> addType(field, value);
            }
        }

        private void addType(String field, Object value) {
            names.add(nameOf(value));
            variants.add(field + " " + nameOf(value));
        }

        private void addComponents(String field, Record composite) {
            addType(field, composite);
            for (RecordComponent component : composite.getClass().getRecordComponents()) {
                try {
                    add(
                            nameOf(composite) + "." + component.getName(),
                            component.getAccessor().invoke(composite));
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException(e);
                }
            }
        }

        private void hash(Object value) {
            hashes.write(value.toString().hashCode());
        }
    }
}
