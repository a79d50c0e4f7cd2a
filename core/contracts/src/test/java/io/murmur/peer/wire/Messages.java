package io.murmur.peer.wire;

import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Abandonment;
import io.murmur.model.ring.ClusterUsers;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointState;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.SyncReply;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Fixed;
import io.murmur.protocol.schema.Wire.Max;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import org.jspecify.annotations.Nullable;

/**
 * Generates valid messages for property tests from the components and annotations of their records. A new message needs
 * a rule here only if it has a constraint that neither its annotations nor its constructor state.
 */
final class Messages {
    /** The sender's monotonic time when the messages are created. Deadlines are within ten seconds of it. */
    static final long NOW_NANOS = 5_000_000_000L;

    private static final int MAX_ATTEMPTS = 10_000;

    private static final Map<Class<?>, RecordComponent[]> COMPONENTS = new ConcurrentHashMap<>();

    private final Random random;

    private Messages(Random random) {
        this.random = random;
    }

    static Arbitrary<Message> any() {
        return of(Message.class);
    }

    /** Generates values of a type that occurs in messages. */
    static <T> Arbitrary<T> of(Class<T> type) {
        return Arbitraries.randomValue(random -> sample(type, random));
    }

    static <T> T sample(Class<T> type, Random random) {
        return new Messages(random).next(type);
    }

    /** Returns the classes that implement {@link Message} or a sealed interface. */
    static <T> List<Class<? extends T>> kinds(Class<T> type) {
        return leaves(type)
                .distinct()
                .<Class<? extends T>>map(kind -> kind.asSubclass(type))
                .toList();
    }

    private static Stream<Class<?>> leaves(Class<?> type) {
        if (type == Message.class) {
            return Stream.of(Handshake.class, ClientRequest.class, ClientReply.class, PeerMessage.class)
                    .flatMap(Messages::leaves);
        }
        return type.isInterface()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(Messages::leaves)
                : Stream.of(type);
    }

    private <T> T next(Class<T> type) {
        if (type.isInterface()) {
            return next(pick(kinds(type)));
        }
        if (type == TypedValue.Kind.class) {
            // Only a proposal or a vote can have a delta.
            return type.cast(pick(List.copyOf(EnumSet.complementOf(EnumSet.of(TypedValue.Kind.DELTA)))));
        }
        if (type.isEnum()) {
            return pick(List.of(type.getEnumConstants()));
        }
        return type.cast(
                switch (type.getSimpleName()) {
                    case "Key" -> new Key(cache(), next(KeyKind.class), bytes(40));
                    case "TypedValue" -> new TypedValue(next(TypedValue.Kind.class), bytes(80));
                    case "NodeId" -> new NodeId(random.nextLong(), number());
                    case "EndpointState" -> endpointState();
                    case "Ring" -> ring();
                    case "UUID" -> new UUID(number(), number());
                    case "Duration" -> Duration.ofMillis(random.nextLong(1, 1L << 50));
                    case "IdempotencyKey" -> origin(next(Version.class), number() | 1);
                    default -> record(type);
                });
    }

    /** Tries random components until the constructor accepts them. */
    private Object record(Class<?> type) {
        RecordComponent[] components = COMPONENTS.computeIfAbsent(type, Class::getRecordComponents);
        Class<?>[] types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        for (int attempt = 1; ; attempt++) {
            Values values = new Values();
            for (RecordComponent component : components) {
                values.byName.put(component.getName(), component(component, values));
            }
            try {
                return type.getConstructor(types)
                        .newInstance(values.byName.values().toArray());
            } catch (ReflectiveOperationException e) {
                if (!(e.getCause() instanceof IllegalArgumentException) || attempt == MAX_ATTEMPTS) {
                    throw new IllegalStateException("cannot generate " + type, e);
                }
            }
        }
    }

    /** The components of a record that have been generated so far. */
    private static final class Values {
        private final Map<String, @Nullable Object> byName = new LinkedHashMap<>();

        boolean has(String name) {
            return byName.get(name) != null;
        }

        <T> T get(String name, Class<T> type) {
            return Objects.requireNonNull(type.cast(byName.get(name)));
        }
    }

    private @Nullable Object component(RecordComponent component, Values earlier) {
        return switch (component.getDeclaringRecord().getSimpleName() + "." + component.getName()) {
            case "CacheSettings.name" -> cache();
            case "CacheSettings.replicas", "SetReplicas.replicas", "ForwardedResult.holders" ->
                1 + upTo(Ring.MAX_CONFIGURED_REPLICAS - 1);
            case "SetReplicas.cache" -> orNull(cache());
            case "Member.region" -> pick(List.of("east", "", "wést"));
            case "TagGeneration.tag", "AcquireTag.tag" -> pick(List.of("a", "customer:42", "{wést}", "x".repeat(255)));
            case "Live.isUnsettled", "Tombstone.isUnsettled" -> false;
            case "Live.lastChange", "Tombstone.lastChange" ->
                pick(List.of(earlier.get("version", Version.class), next(Version.class)));
            case "Live.expiresAtMillis" -> pick(List.of(Cell.NEVER, number()));
            case "Value.seen" ->
                earlier.has("cell") ? earlier.get("cell", Cell.class).version() : orNull(next(Version.class));
            case "Value.tags" -> earlier.has("cell") ? declared(component) : List.of();
            case "Timeout.cause" ->
                new Failure.Timeout(0, earlier.get("required", Integer.class), Failure.Effect.NONE).cause();
            case "Refused.failure", "Failed.failure" ->
                component.getDeclaringRecord() == ClientReply.Failed.class
                        ? next(Failure.class)
                        : nextExcept(Failure.class, Failure.Superseded.class);
            case "Keys.nextSlot" -> upTo(Slots.COUNT) - 1;
            case "TracedCall.respondedMicros" -> upTo(Integer.MAX_VALUE) - 1;
            case "ChangedKeys.values" ->
                list(
                        earlier.get("keys", List.class).size(),
                        () -> Optional.ofNullable(orNull(next(ClientReply.Value.class))));
            case "Heads.partitions", "CountKeys.partitions" -> partitions();
            case "Heads.kind" -> pick(List.of(KeyKind.ENTRY, KeyKind.SCRIPT));
            case "Heads.cutoff", "Commit.lockId" -> pick(List.of(0L, number()));
            case "HeadsReply.shard", "KeysCounted.shard", "Voted.shard", "Resolved.shard", "Answer.shard" ->
                pick(List.of(SyncReply.Shard.ONLY, new SyncReply.Shard(2, 3)));
            case "Commit.steps", "HeadsReply.cleared", "KeysCounted.live" ->
                list(1 + upTo(2), () -> element(component, component.getGenericType(), 0));
            case "Commit.level" -> pick(List.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL));
            case "Commit.origin" -> earlier.has("commitId") ? next(IdempotencyKey.class) : declared(component);
            case "Preview.requests" -> Collections.nCopies(1 + upTo(1), next(ClientRequest.OneKey.class));
            case "Write.origin" ->
                random.nextBoolean()
                        ? origin(earlier.get("cell", Cell.class).version(), pick(List.of(0L, number())))
                        : declared(component);
            case "Accept.cell", "VotedKey.cell" ->
                random.nextInt(4) == 0
                        ? next(Cell.Live.class).withValue(new TypedValue(TypedValue.Kind.DELTA, bytes(40)))
                        : declared(component);
            // A proposal abbreviates a single link from its cell to its parent.
            case "Accept.links" ->
                random.nextBoolean() ? List.of(linkFrom(earlier.get("cell", Cell.class))) : declared(component);
            case "Accept.condition" ->
                random.nextBoolean() ? conditionOf(earlier.get("links", List.class)) : declared(component);
            case "Accept.voteWait" -> pick(List.of(PeerRequest.VoteWait.ALL, PeerRequest.VoteWait.REGIONAL));
            case "RequestBatch.requests" -> list(1 + random.nextInt(4), () -> next(PeerRequest.class));
            default ->
                component.getName().equals("deadlineNanos")
                        ? (Object) (NOW_NANOS + random.nextLong(-10_000_000_000L, 10_000_000_000L))
                        : declared(component);
        };
    }

    /** Returns any value that the type and the annotations of a component allow. */
    private @Nullable Object declared(RecordComponent component) {
        Object value = value(component, component.getGenericType());
        return component.getAnnotatedType().isAnnotationPresent(Nullable.class) ? orNull(value) : value;
    }

    private Object value(RecordComponent component, Type type) {
        Class<?> raw = (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
        Max max = component.getAnnotation(Max.class);
        As reader = component.getAnnotation(As.class);
        return switch (raw.getSimpleName()) {
            case "boolean" -> random.nextBoolean();
            case "long", "Long" -> number();
            case "int", "Integer" -> integer(component);
            case "byte[]" -> bytes(max == null ? 80 : Math.min(max.value(), 200));
            case "String" -> reader != null && reader.value().equals("cache") ? cache() : text();
            case "List" -> list(random.nextInt(4), () -> element(component, type, 0));
            case "Set" -> Set.copyOf(list(random.nextInt(8), () -> element(component, type, 0)));
            case "Optional" -> Optional.ofNullable(orNull(element(component, type, 0)));
            case "Map" -> {
                Map<Object, Object> map = new LinkedHashMap<>();
                for (int left = random.nextInt(4); left > 0; left--) {
                    map.put(element(component, type, 0), element(component, type, 1));
                }
                yield map;
            }
            default -> next(raw);
        };
    }

    private Object element(RecordComponent component, Type container, int index) {
        return value(component, ((ParameterizedType) container).getActualTypeArguments()[index]);
    }

    private int integer(RecordComponent component) {
        Max max = component.getAnnotation(Max.class);
        if (max != null) {
            return upTo(max.value());
        }
        // Handwritten codecs keep their bounds to themselves, but all allow this range.
        return component.isAnnotationPresent(Fixed.class) ? (int) number() : 1 + upTo(254);
    }

    /** Returns an origin that is up to 30 minutes old. */
    private IdempotencyKey origin(Version version, long clientId) {
        long startMillis = Math.max(0, version.wallMillis() - (clientId == 0 ? 0 : upTo(1000)));
        return new IdempotencyKey(
                version, NOW_NANOS - 1000L * upTo(1_800_000_000), random.nextBoolean(), clientId, startMillis);
    }

    private PeerReply.AncestryLink linkFrom(Cell cell) {
        return new PeerReply.AncestryLink(
                cell.version(), next(Version.class), list(upTo(2), () -> next(PeerReply.AppliedOperation.class)));
    }

    private @Nullable Digest conditionOf(List<?> links) {
        Version parent = links.isEmpty() ? null : ((PeerReply.AncestryLink) links.getFirst()).parent();
        return parent == null ? null : new Digest(parent, random.nextInt());
    }

    private List<Integer> partitions() {
        return list(1 + upTo(2), () -> upTo(Slots.COUNT - 1)).stream()
                .distinct()
                .sorted()
                .toList();
    }

    private EndpointState endpointState() {
        EndpointAttributes attributes = next(EndpointAttributes.class);
        EndpointDigest any = next(EndpointDigest.class);
        return new EndpointState(
                new EndpointDigest(
                        attributes.member().id(), any.generation(), any.heartbeat(), any.version(), any.ringEpoch()),
                attributes);
    }

    private Ring ring() {
        int partitions = pick(List.of(1, 2, 8, 16));
        int replicas = 1 + upTo(3);
        List<Member> members = list(upTo(6), () -> next(Member.class));
        Ring planned = RingPlanner.first(partitions, replicas, members);
        List<List<NodeId>> owners =
                IntStream.range(0, partitions).mapToObj(planned::owners).toList();
        Map<String, CacheSettings> caches = new TreeMap<>();
        list(upTo(3), () -> next(CacheSettings.class)).forEach(cache -> caches.put(cache.name(), cache));
        Ring stable = new Ring(number(), partitions, replicas, members, owners);
        return inTransition(stable, nextExcept(RingChange.class, RingChange.TestOnly.class))
                .withFenced(list(upTo(2), () -> next(Member.class)))
                .withUsers(new ClusterUsers("[]"))
                .withAbandonment(
                        upTo(1) == 0
                                ? null
                                : new Abandonment(
                                        next(NodeId.class), number(), list(upTo(2), () -> next(NodeId.class))))
                .withFixedSettings(Map.of("hint-window", caches.size() + "h"))
                .withCaches(
                        List.copyOf(caches.values()),
                        caches.keySet().stream().limit(1).toList());
    }

    /** Returns the ring with a partly completed change, or the original ring if the change is rejected. */
    private static Ring inTransition(Ring ring, RingChange change) {
        try {
            RingChange possible = ring.members().isEmpty() || change instanceof RingChange.Join
                    ? change
                    : new RingChange.Leave(ring.members().get(0).id());
            Ring next = RingSteps.start(ring, possible);
            return RingSteps.pendingNodes(next).size() > 1
                    ? RingSteps.synced(
                            next, RingSteps.pendingNodes(next).iterator().next())
                    : next;
        } catch (RingSteps.Refused e) {
            return ring;
        }
    }

    private <T> T nextExcept(Class<T> type, Class<? extends T> excluded) {
        return next(pick(kinds(type).stream().filter(kind -> kind != excluded).toList()));
    }

    /** Returns a number of any magnitude, and often an extreme one. */
    private long number() {
        return random.nextInt(8) == 0
                ? pick(List.of(0L, -1L, Long.MIN_VALUE, Long.MAX_VALUE))
                : random.nextLong() >> random.nextInt(Long.SIZE);
    }

    /** Returns a number from 0 to {@code max} inclusive, and often one of these two. */
    private int upTo(int max) {
        return random.nextInt(4) == 0 ? pick(List.of(0, max)) : (int) random.nextLong(max + 1L);
    }

    private byte[] bytes(int maxLength) {
        byte[] bytes = new byte[upTo(maxLength)];
        random.nextBytes(bytes);
        return bytes;
    }

    private String cache() {
        return string("abcxyzAZ09._-", 1 + upTo(CacheSettings.MAX_NAME_LENGTH - 1));
    }

    /** Returns at most 63 bytes of UTF-8, which every text field can hold. */
    private String text() {
        return string(pick(List.of("abc XYZ", "aä€")), upTo(21));
    }

    private String string(String alphabet, int length) {
        return new String(
                random.ints(length, 0, alphabet.length()).map(alphabet::charAt).toArray(), 0, length);
    }

    private static <T> List<T> list(int size, Supplier<T> elements) {
        return Stream.generate(elements).limit(size).toList();
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private <T> @Nullable T orNull(T value) {
        return random.nextInt(3) == 0 ? null : value;
    }
}
