package io.murmur.redis.keyspace;

import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.CommandCall;
import io.murmur.spi.timing.WaitRecorder;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a large {@link Selection} in parts while its reply is sent. Each part decodes the same root again, so all parts
 * belong to one version of the collection, and no page stays in memory between them.
 *
 * <p>The command itself reads the first part, so that an early failure is an ordinary error reply. The others are read
 * after the command, and any transaction around it, has completed.
 *
 * @param <C> the collection type
 */
public final class CollectionParts<C extends StoredCollection> implements Reply.Parts {
    /** Maximum size of the pages of a part with several elements. The node's page budget never rejects this size. */
    private static final int MAX_PART_BYTES = 128 << 10;

    /** Limits a part of small elements, which need much more memory in a reply than in their pages. */
    private static final int MAX_PART_POSITIONS = 2048;

    private final Keyspace keyspace;
    private final CommandCall command;
    private final Key key;
    private final StoredCollection.Decoder<C> decoder;
    private final Selection<C> selection;
    private final CollectionId id;
    private final long nowMillis;
    private final long rootBytes;
    private final Map<PageName, Page> inlinePages;
    private final Cell.Live root;
    private @Nullable Reply first;
    private int position;
    private int lastLength;

    /** The reply for a range of positions. */
    private record Part(Reply reply, int length) {}

    private CollectionParts(
            Keyspace keyspace,
            CommandCall call,
            byte[] keyBytes,
            StoredCollection.Decoder<C> decoder,
            StoredCollection.Snapshot snapshot,
            Selection<C> selection,
            Part firstPart) {
        this.keyspace = keyspace;
        this.command = call.detached();
        this.key = new Key(call.cache().name(), keyBytes);
        this.decoder = decoder;
        this.selection = selection;
        TypedValue value = call.stagingArea() instanceof StagedKeyspace staged
                ? staged.selfContained(snapshot.root(), key)
                : snapshot.root();
        StoredRoot stored = StoredRoot.of(value);
        this.id = stored.id();
        this.nowMillis = snapshot.nowMillis();
        this.rootBytes = value.length();
        // Decoding a root copies its inline pages, which must not happen for each part.
        this.inlinePages = stored.inlinePages().stream().collect(Collectors.toMap(Page::name, page -> page));
        this.root = new Cell.Live(Version.ZERO, Cell.NEVER, stored.without(name -> true));
        this.first = firstPart.reply();
        this.position = firstPart.length();
        this.lastLength = firstPart.length();
    }

    /**
     * Returns the reply for a selection, which is {@link Reply.Streamed} unless it is small or a script needs it. Call
     * it within a function of the keyspace, before the command changes the collection.
     */
    public static <C extends StoredCollection> Reply reply(
            Keyspace keyspace,
            CommandCall call,
            byte[] key,
            StoredCollection.Decoder<C> decoder,
            C collection,
            Selection<C> selection) {
        if (selection.positions() > 1 && !call.isFromScript()) {
            Part part = readPart(collection, selection, 0, MAX_PART_POSITIONS);
            if (part.length() == selection.positions()) {
                return part.reply();
            }
            StoredCollection.Snapshot snapshot = collection.snapshot();
            if (snapshot != null) {
                return new Reply.Streamed(
                        selection.size(),
                        new CollectionParts<>(keyspace, call, key, decoder, snapshot, selection, part));
            }
            if (call.stagingArea() instanceof StagedKeyspace staged) {
                // An earlier command has changed a shared collection. On a worker, each command decodes its own copy.
                staged.requireWorkerThread();
            }
        }
        return selection.reader().read(collection, 0, selection.positions());
    }

    /** Reads up to {@code maxLength} positions. The part is empty if its first element alone is too large. */
    private static <C extends StoredCollection> Part readPart(
            C collection, Selection<C> selection, int from, int maxLength) {
        for (int length = Math.min(maxLength, selection.positions() - from); length > 0; length /= 2) {
            int to = from + length;
            Reply reply =
                    collection.tryRead(MAX_PART_BYTES, () -> selection.reader().read(collection, from, to));
            if (reply != null) {
                return new Part(reply, length);
            }
        }
        return new Part(selection.reader().read(collection, from, from), 0);
    }

    @Override
    public boolean hasNext() {
        return first != null || position < selection.positions();
    }

    @Override
    public void next(WaitRecorder waits, Consumer<Reply> callback) {
        Reply ready = first;
        if (ready != null) {
            first = null;
            callback.accept(ready);
            return;
        }
        CommandCall call = command.afterReply(callback).recordWaitsIn(waits);
        call.runStep(() -> keyspace.readPages(call, () -> readNext(call), part -> {
            position += part.length();
            lastLength = part.length();
            call.reply(part.reply());
        }));
    }

    /** Reads the next part, on any thread. */
    private Part readNext(CommandCall call) {
        C collection = decoder.of(root, nowMillis, new Pages(inlinePages, keyspace.pages(call, key.bytes())));
        int maxLength = Math.min(MAX_PART_POSITIONS, lastLength + lastLength / 4 + 1);
        Part part = readPart(collection, selection, position, maxLength);
        return part.length() > 0 ? part : new Part(readLargeElement(call, collection), 1);
    }

    /** Reserves memory for the next element before its page is fetched. */
    private Reply readLargeElement(CommandCall call, C collection) {
        for (long bytes = 2L * MAX_PART_BYTES; ; bytes *= 2) {
            CommandException.check(
                    call.session().connection().tryReserveReply(bytes), SessionErrors.REPLY_BUDGET_EXCEEDED);
            Reply reply = collection.tryRead(bytes, () -> selection.reader().read(collection, position, position + 1));
            if (reply != null) {
                return reply;
            }
        }
    }

    @Override
    public void retain() {
        keyspace.retain(command, key.bytes(), id);
    }

    @Override
    public long heapBytes() {
        return rootBytes + (first == null ? 0 : ReplyWriter.bytesOf(first));
    }

    /** Supplies the pages that were inline in the root, and the stored ones. */
    private record Pages(Map<PageName, Page> inline, PageContext stored) implements PageContext {
        @Override
        public TreeShape shape() {
            return stored.shape();
        }

        @Override
        public @Nullable Page page(PageName name) {
            Page page = inline.get(name);
            return page != null ? page : stored.page(name);
        }

        @Override
        public CollectionId newId() {
            return stored.newId();
        }
    }
}
