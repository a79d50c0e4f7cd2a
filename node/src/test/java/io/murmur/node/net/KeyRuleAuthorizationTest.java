package io.murmur.node.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.protocol.lock.Permits;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.security.SecretHash;
import io.murmur.security.User;
import io.murmur.security.Users;
import io.murmur.security.audit.AuditLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the requests of Java clients against key rules and channel rules. */
class KeyRuleAuthorizationTest {

    private static final String CACHE = "shared";
    private static final TypedValue VALUE = TypedValue.string(new byte[1]);
    private static final User USER = Users.user(
            "shop",
            SecretHash.OfToken.of("token"),
            Map.of("*", List.of("~own:*", "%R~r:*", "%W~w:*", "~write-*", "~{own}*")),
            List.of("&own:*"));

    private static Key key(String name) {
        return Key.of(CACHE, name);
    }

    private static String outcome(ClientRequest request) {
        return Authorization.of(request, USER).getClass().getSimpleName();
    }

    /** Returns one request of each type, which names a key, a tag or a channel if it can. */
    private static List<ClientRequest> requests(String name) {
        Key key = key(name);
        ClientRequest.Get get = new ClientRequest.Get(1, 1, 0, key, null);
        ClientRequest.Delete delete = new ClientRequest.Delete(1, 1, 0, key, null);
        ChannelFilter filter = new ChannelFilter(1, ChannelFilter.Kind.SHARDED, key.bytes(), "", false);
        return List.of(
                get,
                delete,
                put(key),
                new ClientRequest.GetAll(1, 1, 0, List.of(key), null),
                new ClientRequest.PutAll(1, 1, 0, List.of(new ClientRequest.PutEntry(key, VALUE)), 0, null),
                bulkPut(key, VALUE),
                new ClientRequest.DeleteAll(1, 1, 0, List.of(key), null, false, null),
                new ClientRequest.AtomicUpdate(1, 1, 0, key, new AtomicOperation.GetAndRemove()),
                view(Opcode.LIST_POP_FIRST, name),
                new ClientRequest.Commit(
                        1,
                        1,
                        0,
                        List.of(new ClientRequest.Step(delete, null)),
                        Consistency.SERIAL,
                        null,
                        null,
                        ClientRequest.Commit.NO_LOCKS),
                new ClientRequest.Preview(1, 1, 0, List.of(get), null, 0, 0),
                new ClientRequest.Clear(1, 1, 0, CACHE, null),
                new ClientRequest.ManageCache(1, 1, 0, ClientRequest.ManageCache.Action.DROP, CACHE, List.of()),
                getKeys(0, null),
                new ClientRequest.CountKeys(1, 1, 0, CACHE, 0, null),
                new ClientRequest.Script(
                        1, 1, 0, CACHE, new byte[0], List.of(key.bytes()), List.of(), Consistency.SERIAL, null, null),
                new ClientRequest.GetChanges(1, 1, 0, CACHE, 0, 0, 1, -1, false),
                new ClientRequest.GetInvalidations(1, 1, 0, CACHE, 0, 0, 0),
                new ClientRequest.Publish(1, 1, 0, 0, 0, List.of(new TopicMessage(false, key.bytes(), new byte[0]))),
                new ClientRequest.Subscribe(1, 1, 0, 0, List.of(), List.of(filter)),
                new ClientRequest.GetMessages(1, 1, 0, 0, 0),
                new ClientRequest.AcquireTag(1, 1, 0, CACHE, name, 0),
                new ClientRequest.Transfer(1, 1, 0, key, ClientRequest.TransferStep.READ, new byte[0], false),
                new ClientRequest.GetRing(1, 1, 0));
    }

    /** Returns the action, cache and target that the audit log has for each denied request. */
    private static List<String> auditedDenials(List<ClientRequest> requests) throws IOException {
        List<String> lines = new CopyOnWriteArrayList<>();
        try (AuditLog log = new AuditLog("node", () -> 0, (isAdmin, line) -> lines.add(line))) {
            for (ClientRequest request : requests) {
                if (Authorization.of(request, USER) instanceof Authorization.Denied denied) {
                    new ClientAudit(log, "client").recordDenial(request, USER, denied);
                }
            }
        }
        List<String> denials = new ArrayList<>();
        ObjectMapper json = new ObjectMapper();
        for (String line : lines) {
            JsonNode event = json.readTree(line);
            denials.add(event.path("action").asText() + "|"
                    + event.path("cache").asText() + "|" + event.path("target").asText());
        }
        return denials;
    }

    @Test
    void auditsTheCacheAndKeyOfTheDeniedStepOfATransaction() throws IOException {
        List<ClientRequest.Step> steps = Stream.of(key("own:1"), Key.of("orders", "foreign"), key("own:2"))
                .map(key -> new ClientRequest.Step(new ClientRequest.Delete(1, 1, 0, key, null), null))
                .toList();

        assertThat(auditedDenials(List.of(new ClientRequest.Commit(
                        1, 1, 0, steps, Consistency.SERIAL, null, null, ClientRequest.Commit.NO_LOCKS))))
                .containsExactly("commit|orders|foreign");
    }

    @Test
    void auditsTheNameCacheAndKeyOfEachDeniedRequest() throws IOException {
        assertThat(auditedDenials(requests("x")))
                .containsExactlyInAnyOrder(
                        "get|shared|x",
                        "delete|shared|x",
                        "put|shared|x",
                        "get-all|shared|x",
                        "put-all|shared|x",
                        "bulk-put|shared|x",
                        "delete-all|shared|x",
                        "get-and-remove|shared|x",
                        "list-pop-first|shared|x",
                        "commit|shared|x",
                        "preview|shared|x",
                        "acquire-tag|shared|x",
                        "transfer|shared|x",
                        "clear-cache|shared|",
                        "drop-cache|shared|",
                        "count-keys|shared|",
                        "publish||");
    }

    private static ClientRequest put(Key key, String... tags) {
        List<TagGeneration> generations =
                Stream.of(tags).map(tag -> new TagGeneration(tag, 1)).toList();
        return new ClientRequest.Put(1, 1, 0, key, VALUE, 0, null, false, false, null, generations);
    }

    private static ClientRequest bulkPut(Key key, TypedValue value) {
        return new ClientRequest.BulkPut(1, 1, 0, List.of(new ClientRequest.BulkEntry(key, value, 1)), null, null);
    }

    private static ClientRequest view(Opcode type, String name, String... elements) {
        List<ViewElement> named = Stream.of(elements)
                .map(element -> ViewElement.named(element.getBytes(UTF_8)))
                .toList();
        ViewOperation operation = ViewOperation.of(type, named, new long[type.parameterCount()]);
        return new ClientRequest.View(1, 1, 0, key(name), operation, 0, null, null);
    }

    private static ClientRequest.GetKeys getKeys(int slot, @Nullable Key after) {
        return new ClientRequest.GetKeys(1, 1, 0, CACHE, slot, after, 10, null, 0, null, false);
    }

    private static Stream<Class<?>> recordsOf(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(KeyRuleAuthorizationTest::recordsOf)
                : Stream.of(type);
    }

    /** Returns the types of the requests for a name that have an outcome. */
    private static String typesWith(String outcome, String name) {
        return requests(name).stream()
                .filter(request -> outcome(request).startsWith(outcome))
                .map(request -> request.getClass().getSimpleName())
                .collect(Collectors.joining(" "));
    }

    @Test
    void checksEveryTypeOfRequest() {
        assertThat(requests("").stream().<Class<?>>map(Object::getClass))
                .containsExactlyInAnyOrderElementsOf(
                        recordsOf(ClientRequest.class).toList());

        assertThat(typesWith("Denied", "own:1")).isEqualTo("Clear ManageCache CountKeys Transfer");
        assertThat(typesWith("Filtered", "own:1")).isEqualTo("GetKeys GetChanges GetInvalidations");
        assertThat(typesWith("Allowed", "r:1")).isEqualTo("Get GetAll Preview Script GetMessages GetRing");
        assertThat(typesWith("Allowed", "w:1"))
                .isEqualTo("Delete Put PutAll BulkPut DeleteAll Commit Script GetMessages AcquireTag GetRing");
        assertThat(typesWith("Allowed", "other")).isEqualTo("Script GetMessages GetRing");
        assertThat(typesWith("Filtered", "other")).isEqualTo("GetKeys GetChanges GetInvalidations Subscribe");
    }

    @Test
    void checksTheOtherKeysOfViews() {
        assertThat(Stream.of(Opcode.values())
                        .filter(type -> outcome(view(type, "own:1", "other")).equals("Denied")))
                .containsExactly(Opcode.QUEUE_DEAD_LETTER, Opcode.SET_COMBINE, Opcode.SET_STORE);

        assertThat(outcome(view(Opcode.SET_STORE, "own:1", "r:1", "own:2"))).isEqualTo("Allowed");
        assertThat(outcome(view(Opcode.SET_STORE, "own:1", "r:1", "w:1"))).isEqualTo("Denied");
        assertThat(outcome(view(Opcode.QUEUE_DEAD_LETTER, "own:1", "w:1", "1-1")))
                .isEqualTo("Allowed");
        assertThat(outcome(view(Opcode.QUEUE_DEAD_LETTER, "own:1", "r:1", "1-1")))
                .isEqualTo("Denied");
    }

    @Test
    void appliesRulesToTagsLeasesAndLocks() {
        for (String name : List.of("own:1", "other:own:1")) {
            assertThat(Stream.of(
                            put(key("own:1"), "own:tag", name),
                            new ClientRequest.Delete(1, 1, 0, TagRecord.key(CACHE, name), null),
                            put(Key.of(CACHE, KeyKind.REFRESH_LEASE, name)),
                            new ClientRequest.AtomicUpdate(
                                    1, 1, 0, Permits.lockKey(name), new AtomicOperation.RenewLease(1))))
                    .map(KeyRuleAuthorizationTest::outcome)
                    .containsOnly(name.equals("own:1") ? "Allowed" : "Denied");
        }
    }

    @Test
    void rulesReachNeitherInternalDataNorRoots() {
        assertThat(Stream.of(
                        put(Key.of("murmur.functions", "own:1")),
                        put(Key.of("murmur.locks", "own:1")),
                        put(Key.of(CACHE + "+", "own:1")),
                        put(Key.of(CACHE, KeyKind.SCRIPT, "own:1")),
                        put(Key.of(CACHE, KeyKind.CONSUMER_STATE, "own:1")),
                        bulkPut(key("own:1"), new TypedValue(TypedValue.Kind.PAGED_STRING, new byte[1]))))
                .map(KeyRuleAuthorizationTest::outcome)
                .containsOnly("Denied");
    }

    private static String replace(ConsumerStateEntry<?> entry, String before, String after, long timeToLiveMillis) {
        AtomicOperation swap = new AtomicOperation.CompareAndSet(
                TypedValue.string(before.getBytes(UTF_8)), TypedValue.string(after.getBytes(UTF_8)), timeToLiveMillis);
        return outcome(new ClientRequest.AtomicUpdate(1, 1, 0, entry.key(), swap));
    }

    @Test
    void protectsTheConsumerGroupsOfOtherUsers() {
        long never = ClientRequest.TTL_NONE;
        ConsumerStateEntry<?> list = ConsumerStateEntry.groups(CACHE);
        String tooMany = IntStream.rangeClosed(0, ConsumerGroupAccess.MAX_GROUPS_PER_USER)
                .mapToObj(index -> "own:" + index)
                .collect(Collectors.joining("\n"));

        assertThat(replace(list, "audit\nown:a", "audit\nown:b", never)).isEqualTo("Allowed");
        assertThat(replace(ConsumerStateEntry.group(CACHE, "own:a"), "", "", never))
                .isEqualTo("Allowed");
        assertThat(List.of(
                        replace(list, "audit", "own:a", never),
                        replace(list, "audit", "audit\nother", never),
                        replace(list, "audit", "audit\nown: invalid", never),
                        replace(list, "audit", "audit", 1),
                        replace(list, "", tooMany, never),
                        replace(ConsumerStateEntry.group(CACHE, "own:a"), "", "garbage", never),
                        replace(ConsumerStateEntry.group(CACHE, "audit"), "", "", never),
                        replace(ConsumerStateEntry.group(CACHE, "write-behind"), "", "", never),
                        outcome(new ClientRequest.Delete(1, 1, 0, list.key(), null)),
                        outcome(new ClientRequest.Get(
                                1, 1, 0, ConsumerStateEntry.setAside(CACHE).key(), null)),
                        outcome(new ClientRequest.Get(
                                1,
                                1,
                                0,
                                ConsumerStateEntry.group(CACHE, "audit").key(),
                                null))))
                .containsOnly("Denied");
    }

    @Test
    void feedsKeepClearsAndTheSlotsOfHiddenTags() {
        ReadableKeys readable = new ReadableKeys(USER, CACHE);
        Key clear = RangeTombstone.key(CACHE, 0, 1);
        Key tag = TagRecord.key(CACHE, "secret");
        Optional<ClientReply.Value> value = Optional.of(new ClientReply.Value(null, null, 1));

        assertThat(readable.filterFeed(new ClientReply.ChangedKeys(
                        1,
                        2,
                        3,
                        true,
                        List.of(key("w:1"), key("r:1"), clear),
                        List.of(value, Optional.empty(), value))))
                .isEqualTo(new ClientReply.ChangedKeys(
                        1, 2, 3, true, List.of(key("r:1"), clear), List.of(Optional.empty(), value)));
        Map<Key, Version> versions = Stream.of(key("w:1"), key("r:1"), clear, tag)
                .collect(Collectors.toMap(key -> key, key -> Version.ZERO));
        var filtered = (ClientReply.Invalidations)
                readable.filterFeed(new ClientReply.Invalidations(1, 2, true, 3, 4, 5, versions));
        assertThat(filtered.versions())
                .containsOnlyKeys(key("r:1"), clear, Key.inSlot(CACHE, KeyKind.TAG, tag.slot(), ""));
    }

    /** Otherwise a near cache would renew its copy of a revoked key forever, without any invalidation. */
    @Test
    void changedRulesInterruptTheLogOfInvalidations() {
        User revoked = Users.user("shop", USER.secret(), Map.of("*", List.of("~own:*")), null);
        var reply = (ClientReply.Invalidations)
                new ReadableKeys(USER, CACHE).filterFeed(new ClientReply.Invalidations(7, 0, true, 0, 0, 0, Map.of()));
        ClientRequest next = new ClientRequest.GetInvalidations(1, 1, 0, CACHE, reply.log(), 0, 0);
        ClientRequest continued = new ClientRequest.GetInvalidations(1, 1, 0, CACHE, 7, 0, 0);

        assertThat(((Authorization.Filtered) Authorization.of(next, USER)).request())
                .isEqualTo(continued);
        assertThat(((Authorization.Filtered) Authorization.of(next, revoked)).request())
                .isNotEqualTo(continued);
    }

    @Test
    void positionsOfListingsRevealNoHiddenKey() {
        ReadableKeys readable = new ReadableKeys(USER, CACHE);
        Key own = key("{own}1");
        Key hidden = key("~{own}");
        int slot = own.slot();
        ClientReply.Keys onlyHidden = new ClientReply.Keys(List.of(hidden), slot, hidden);
        ClientReply reply = new ClientReply.One(1, 1, onlyHidden);

        assertThat(readable.filter(new ClientReply.Keys(List.of(own, hidden), slot, hidden), null))
                .isEqualTo(new ClientReply.Keys(List.of(own), slot, own));
        assertThat(readable.continuation(getKeys(slot - 1, null), reply)).isNull();
        assertThat(readable.filter(onlyHidden, null)).isEqualTo(new ClientReply.Keys(List.of(), slot, null));
        assertThat(readable.continuation(getKeys(0, own), reply)).isEqualTo(getKeys(slot, hidden));
        assertThat(readable.restrict(getKeys(slot, hidden))).isEqualTo(getKeys(slot, null));
        assertThat(readable.restrict(getKeys(slot, own))).isEqualTo(getKeys(slot, own));
    }

    @Test
    void replicasReceiveOnlyPrefixesOfReadableKeys() {
        ReadableKeys readable = new ReadableKeys(USER, CACHE);

        assertThat(Stream.of("own:", "r:1", "own", "w:", "other")
                        .map(prefix -> new ClientRequest.GetKeys(
                                1, 1, 0, CACHE, 0, null, 1, null, 0, prefix.getBytes(UTF_8), false))
                        .map(request -> new String(
                                Objects.requireNonNull(
                                        readable.restrict(request).prefix()),
                                UTF_8)))
                .containsExactly("own:", "r:1", "", "", "");
    }
}
