package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.Tracking;
import io.murmur.security.Right;
import io.murmur.security.User;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code CLIENT TRACKING}: records which connections cache which keys, and sends them invalidation messages
 * when a key is written through any node, expires, or is dropped from this table. An invalidation follows the replies
 * to all earlier commands of the connection. Thread-safe.
 */
public final class KeyTracking implements ChangeBackend.Listener, Tracking.Table {

    private static final long MOST_KEYS = 1_000_000;

    private static final long[] NOBODY = {};

    /** From so many readers of a key on, those that have gone are looked for. */
    private static final int MANY_READERS = 8;

    private static final byte[] CHANNEL = "__redis__:invalidate".getBytes(ISO_8859_1);

    private final ChangeBackend tracker;
    private final Clients clients;
    private final BiFunction<ClientSession, byte[], CacheSettings> cacheOf;
    private final Map<Long, ClientSession> sessions = new ConcurrentHashMap<>();

    /** Connections that hear of keys by their beginnings. */
    private final Map<Long, List<byte[]>> prefixes = new ConcurrentHashMap<>();

    /** Ids of the connections that have read a key since it was last told of. */
    private final Map<Key, long[]> readers = new ConcurrentHashMap<>();

    private final Set<String> caches = ConcurrentHashMap.newKeySet();

    /** When values expire that clients have read or written; guarded by itself, as what is next to it. */
    private final PriorityQueue<Expiry> expiries = new PriorityQueue<>(Comparator.comparingLong(Expiry::atMillis));

    /** The last that was heard of each key: what is in the queue besides is old. */
    private final Map<Key, Long> expiring = new HashMap<>();

    private final AtomicLong mostKeys = new AtomicLong(MOST_KEYS);

    private record Expiry(long atMillis, Key key) {}

    /**
     * Notice that a key has changed.
     *
     * @param version that it has now; null when nobody wrote it
     */
    private record Notice(Key key, @Nullable Version version) {}

    /** @param cacheOf the cache that a session's key is in */
    public KeyTracking(
            ChangeBackend tracker, Clients clients, BiFunction<ClientSession, byte[], CacheSettings> cacheOf) {
        this.tracker = tracker;
        this.clients = clients;
        this.cacheOf = cacheOf;
    }

    // ---- who wants to hear

    /**
     * Has a connection hear of changes. On its loop.
     *
     * @param then run there once no change can be missed
     */
    public void start(ClientSession session, Tracking.Terms terms, Runnable then) {
        if (!session.line().isOpen()) {
            then.run();
            return;
        }
        session.tracking().start(terms, this);
        sessions.put(session.id(), session);
        Set<String> names = new LinkedHashSet<>(List.of(session.cache().name()));
        if (terms.prefixes() == null) {
            prefixes.remove(session.id());
        } else {
            List<byte[]> beginnings = terms.prefixes().stream()
                    .map(one -> one.getBytes(ISO_8859_1))
                    .toList();
            beginnings.forEach(one -> names.add(cacheOf.apply(session, one).name()));
            prefixes.put(session.id(), beginnings);
        }
        names.forEach(session.tracking()::mayKeepFrom);
        track(names.iterator(), () -> session.loop().execute(then));
    }

    private void track(Iterator<String> names, Runnable then) {
        if (names.hasNext()) {
            String cache = names.next();
            caches.add(cache);
            tracker.track(cache, () -> track(names, then));
        } else {
            then.run();
        }
    }

    @Override
    public void stop(ClientSession session) {
        prefixes.remove(session.id());
        if (sessions.remove(session.id()) != null && sessions.isEmpty()) {
            tracker.stopIf(this::endIfIdle);
        }
    }

    /** Forgets all keys, if nobody wants to hear of any. On the thread that changes are told on, so that no connection begins meanwhile. */
    private boolean endIfIdle() {
        if (!sessions.isEmpty()) {
            return false;
        }
        readers.clear();
        caches.clear();
        synchronized (expiries) {
            expiries.clear();
            expiring.clear();
        }
        return true;
    }

    /** Returns whether any client wants to hear of writes to a cache. */
    public boolean tracks(String cache) {
        return !sessions.isEmpty() && caches.contains(cache);
    }

    /** Answers a command when notices of what it has written are on their way to clients of this node. On the connection's loop. */
    public void answerAfterNotices(ClientSession session, Runnable answer) {
        List<ChangeBackend.Write> writes = session.takeNewWrites();
        if (writes.isEmpty()) {
            answer.run();
        } else {
            tracker.written(writes, () -> session.loop().execute(answer));
        }
    }

    /** A command of a connection is about to run: what it reads its client may keep. On the connection's loop. */
    public void beforeCommand(ClientSession session, ResolvedCommand command) {
        if (session.tracking().terms() == null || session.transaction().takes(command.command())) {
            return;
        }
        boolean takesKeys = session.tracking().takesKeysOf(command.command());
        if (command.command().name().equals("exec")) {
            session.transaction().queued().forEach(queued -> beforeReading(session, queued, takesKeys, true));
        } else {
            beforeReading(session, command, takesKeys, isScript(command));
        }
    }

    private static boolean isScript(ResolvedCommand command) {
        String name = command.command().name();
        return name.startsWith("eval") || name.startsWith("fcall");
    }

    /** @param isStaged whether nobody will know which version it has found, as in a transaction or a script */
    private void beforeReading(ClientSession session, ResolvedCommand command, boolean takesKeys, boolean isStaged) {
        // What a script reads is known when it has run; by then a change may have been missed.
        if (!command.command().keys().areAny() || !(command.command().isReadOnly() || isScript(command))) {
            return;
        }
        String cache = command.cache().name();
        session.tracking().mayKeepFrom(cache);
        if (caches.add(cache)) {
            // Until it is tracked a change may be missed; all clients are told then to forget what they have.
            tracker.track(cache, () -> {});
        }
        if (takesKeys) {
            for (byte[] bytes : command.keyWords()) {
                Key key = new Key(cache, bytes);
                session.tracking().asksFor(key, remember(key, session.id()) && !isStaged);
            }
        }
    }

    /** Returns whether a connection has not read a key since it was last told of it. */
    private boolean remember(Key key, long id) {
        boolean[] isFirst = {false};
        readers.compute(key, (ignored, known) -> {
            long[] ids = known == null ? NOBODY : known;
            if (Arrays.stream(ids).anyMatch(one -> one == id)) {
                return ids;
            }
            isFirst[0] = true;
            long[] living = ids.length < MANY_READERS
                    ? ids
                    : Arrays.stream(ids).filter(sessions::containsKey).toArray();
            long[] more = Arrays.copyOf(living, living.length + 1);
            more[living.length] = id;
            return more;
        });
        return isFirst[0];
    }

    @Override
    public void expires(Key key, long atMillis) {
        synchronized (expiries) {
            Long former = expiring.put(key, atMillis);
            if (former == null || former != atMillis) {
                expiries.add(new Expiry(atMillis, key));
            }
        }
    }

    // ---- what has changed

    @Override
    public void changed(List<ChangeBackend.Change> changes) {
        tell(changes.stream()
                .map(change -> new Notice(change.key(), change.version()))
                .toList());
    }

    @Override
    public void cleared(String cache) {
        readers.keySet().removeIf(key -> key.cache().equals(cache));
        tellAll(cache);
    }

    @Override
    public void lost() {
        readers.clear();
        tellAll(null);
    }

    /** Tells of what has expired, and of keys that are too many to be remembered. To be called some times a second. */
    public void look(long nowMillis) {
        List<Notice> gone = new ArrayList<>();
        synchronized (expiries) {
            while (!expiries.isEmpty()
                    && (expiries.element().atMillis() <= nowMillis || expiries.size() > mostKeys.get())) {
                Expiry first = expiries.remove();
                if (expiring.remove(first.key(), first.atMillis())) {
                    gone.add(new Notice(first.key(), null));
                }
            }
        }
        Iterator<Key> any = readers.keySet().iterator();
        for (long tooMany = readers.size() - mostKeys.get(); tooMany > 0 && any.hasNext(); tooMany--) {
            gone.add(new Notice(any.next(), null));
        }
        if (!gone.isEmpty()) {
            tell(gone);
        }
    }

    private void tell(List<Notice> notices) {
        for (Notice notice : notices) {
            for (long id : readers.getOrDefault(notice.key(), NOBODY)) {
                ClientSession session = sessions.get(id);
                if (session == null) {
                    forget(notice.key(), id);
                } else {
                    session.loop().execute(() -> tellOnceAnswered(session, notice));
                }
            }
        }
        prefixes.forEach((id, beginnings) -> {
            ClientSession session = sessions.get(id);
            if (session != null) {
                session.loop().execute(() -> tellOfPrefixes(session, beginnings, notices));
            }
        });
    }

    /**
     * Lets a read that is under way end first: it may find the change, and then there is nothing to tell. Lettuce keeps a value for good when a message follows right behind it. On the
     * connection's loop.
     */
    private void tellOnceAnswered(ClientSession session, Notice notice) {
        if (notice.version() != null && session.tracking().putsOff(notice.key())) {
            session.line().afterAnswers(() -> {
                session.tracking().takesUp(notice.key());
                tellReader(session, notice);
            });
        } else {
            tellReader(session, notice);
        }
    }

    /**
     * Tells a connection once of a key, until it reads it again, and not of what it has found already. It counts as told from now on, so that a read that begins after the
     * message is remembered anew. Who does not want to hear of its own writes may keep what it wrote, and stays remembered. On the connection's loop.
     */
    private void tellReader(ClientSession session, Notice notice) {
        Tracking tracking = session.tracking();
        Tracking.Terms terms = tracking.terms();
        if (notice.version() != null && tracking.hasFound(notice.key(), notice.version())) {
            return;
        }
        tracking.forget(notice.key());
        boolean stays = terms != null && terms.isWithoutOwn();
        if (stays || forget(notice.key(), session.id())) {
            afterAnswers(session, now -> {
                if (now.prefixes() == null && !isOwn(session, now, notice)) {
                    Reply key = new Reply.Bulk(notice.key().bytes());
                    send(session, now, new Reply.Items(List.of(key)));
                }
            });
        }
    }

    /** Tells a connection of those of these keys that begin as it wants; each beginning has a message of its own. On the connection's loop. */
    private void tellOfPrefixes(ClientSession session, List<byte[]> beginnings, List<Notice> notices) {
        for (byte[] beginning : beginnings) {
            List<Notice> matching = notices.stream()
                    .filter(notice -> isPrefix(beginning, notice.key().bytes()) && mayHear(session, notice.key()))
                    .toList();
            if (!matching.isEmpty()) {
                afterAnswers(session, terms -> {
                    List<Reply> keys = matching.stream()
                            .filter(notice -> !isOwn(session, terms, notice))
                            .<Reply>map(notice -> new Reply.Bulk(notice.key().bytes()))
                            .toList();
                    if (!keys.isEmpty()) {
                        send(session, terms, new Reply.Items(keys));
                    }
                });
            }
        }
    }

    /** Rights may have changed since it asked to be told. */
    private static boolean mayHear(ClientSession session, Key key) {
        User user = session.user();
        return session.tracking().keepsFrom(key.cache()) && (user == null || user.may(Right.READ, key.cache()));
    }

    /** Has a connection hear of something after all answers, if it still wants to. On its loop. */
    private static void afterAnswers(ClientSession session, Consumer<Tracking.Terms> what) {
        session.line().afterAnswers(() -> {
            Tracking.Terms terms = session.tracking().terms();
            if (terms != null) {
                what.accept(terms);
            }
        });
    }

    private static boolean isOwn(ClientSession session, Tracking.Terms terms, Notice notice) {
        return terms.isWithoutOwn()
                && notice.version() != null
                && session.writes().has(notice.key(), notice.version());
    }

    /** Returns whether a connection had read a key, and was to be told. */
    private boolean forget(Key key, long id) {
        boolean[] wasThere = {false};
        readers.computeIfPresent(key, (ignored, ids) -> {
            long[] others = Arrays.stream(ids).filter(other -> other != id).toArray();
            wasThere[0] = others.length < ids.length;
            return others.length == 0 ? null : others;
        });
        return wasThere[0];
    }

    private static boolean isPrefix(byte[] prefix, byte[] key) {
        return key.length >= prefix.length && Arrays.equals(prefix, 0, prefix.length, key, 0, prefix.length);
    }

    /** @param cache whose keys all have changed; null for those of all caches */
    private void tellAll(@Nullable String cache) {
        for (ClientSession session : sessions.values()) {
            session.loop()
                    .execute(() -> afterAnswers(session, terms -> {
                        if (cache == null || session.tracking().keepsFrom(cache)) {
                            send(session, terms, Reply.NIL);
                        }
                    }));
        }
    }

    /** @param keys {@link Reply#NIL} for all */
    private void send(ClientSession session, Tracking.Terms terms, Reply keys) {
        Reply message = new Reply.Push(List.of(Reply.bulk("invalidate"), keys));
        if (terms.target() == 0) {
            if (session.protocol() > 2) {
                session.line().push(message);
            }
            return;
        }
        ClientSession target = clients.session(terms.target());
        if (target == null) {
            targetIsLost(session, terms.target());
            return;
        }
        target.loop().execute(() -> {
            if (!target.line().isOpen()) {
                session.loop().execute(() -> targetIsLost(session, terms.target()));
            } else if (target.protocol() > 2) {
                target.line().push(message);
            } else if (target.subscriptions().areAny()) {
                target.line().push(new Reply.Push(List.of(Reply.bulk("message"), new Reply.Bulk(CHANNEL), keys)));
            }
        });
    }

    private static void targetIsLost(ClientSession session, long target) {
        if (session.tracking().target() != target) {
            return;
        }
        session.tracking().targetIsLost();
        if (session.protocol() > 2) {
            session.line().push(new Reply.Push(List.of(Reply.bulk("tracking-redir-broken"), Reply.number(target))));
        }
    }

    // ---- what INFO and CONFIG tell

    /** Returns how many connections want to hear of changes. */
    public int clients() {
        return sessions.size();
    }

    /** Returns how many keys are remembered because clients have read them. */
    public int keys() {
        return readers.size();
    }

    /** Returns how many pairs of a key and a client that has read it are remembered. */
    public long items() {
        return readers.values().stream().mapToLong(ids -> ids.length).sum();
    }

    /** Returns how many beginnings of keys clients want to hear of, each once. */
    public long prefixes() {
        return prefixes.values().stream()
                .flatMap(List::stream)
                .map(prefix -> new String(prefix, ISO_8859_1))
                .distinct()
                .count();
    }

    /** Returns how many keys are remembered at most; of those beyond that clients are told as if they had changed. */
    public long mostKeys() {
        return mostKeys.get();
    }

    /** Remembers so many keys at most; 0 for any number. */
    public void mostKeys(long most) {
        mostKeys.set(most == 0 ? Long.MAX_VALUE : most);
    }
}
