package io.murmur.redis.command.stream;

import static io.murmur.redis.resp.CommandException.check;
import static io.murmur.redis.resp.CommandException.checkSyntax;

import io.murmur.datatypes.stream.EntryStream;
import io.murmur.datatypes.stream.StreamId;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The options of XADD and XTRIM. Immutable after construction. */
final class TrimOptions {

    /** Approximate trimming removes blocks of this many entries, as Redis does by default with small entries. */
    static final int BLOCK_ENTRIES = 100;

    private static final long DEFAULT_LIMIT = 100L * BLOCK_ENTRIES;

    /** Counts the entries that exact trimming removes; null if the command does not trim. */
    private @Nullable ToLongFunction<EntryStream> excess;

    private boolean isByLength;
    private @Nullable ReferencePolicy policy;
    private boolean isApproximate;
    private long limit = DEFAULT_LIMIT;
    private boolean hasLimit;
    private boolean mayCreate = true;
    private int index = 2;

    /** Parses the options after the key, up to the first other argument. */
    TrimOptions(CommandRequest request, boolean isAdd) {
        for (; index < request.size(); index++) {
            boolean hasValue = index + 1 < request.size();
            if (hasValue && (request.is(index, "MAXLEN") || request.is(index, "MINID"))) {
                parseThreshold(request);
            } else if (hasValue && request.is(index, "LIMIT")) {
                long value = request.integer(++index);
                check(value >= 0, "ERR The LIMIT argument must be >= 0.");
                limit = value == 0 ? Long.MAX_VALUE : value;
                hasLimit = true;
            } else if (isAdd && request.is(index, "NOMKSTREAM")) {
                mayCreate = false;
            } else if (policy == null && ReferencePolicy.at(request, index) != null) {
                policy = ReferencePolicy.at(request, index);
            } else if (isAdd && (request.is(index, "IDMP") || request.is(index, "IDMPAUTO"))) {
                throw new CommandException("ERR idempotent producers are not supported; remove the option "
                        + request.truncated(index) + ", or use explicit IDs to detect repeated entries");
            } else {
                checkSyntax(isAdd);
                break;
            }
        }
        check(
                excess != null || !hasLimit,
                "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
        check(isAdd || excess != null, "ERR syntax error, XTRIM must be called with a trimming strategy");
        check(isApproximate || !hasLimit, "ERR syntax error, LIMIT cannot be used without the special ~ option");
    }

    private void parseThreshold(CommandRequest request) {
        check(excess == null, "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
        isByLength = request.is(index++, "MAXLEN");
        if (index + 1 < request.size() && (request.is(index, "~") || request.is(index, "="))) {
            isApproximate = request.is(index++, "~");
        }
        if (isByLength) {
            long maxLength = request.integer(index);
            check(maxLength >= 0, "ERR The MAXLEN argument must be >= 0.");
            excess = stream -> Math.max(0, stream.length() - maxLength);
        } else {
            StreamId minId = StreamArguments.id(request, index);
            excess = stream -> stream.countBefore(minId);
        }
    }

    /** Returns the index of the first argument after the options. */
    int end() {
        return index;
    }

    boolean mayCreate() {
        return mayCreate;
    }

    /** Trims a stream, and returns the number of removed entries. */
    long trim(EntryStream stream) {
        long exact = excess == null ? 0 : excess.applyAsLong(stream);
        // As in Redis, only the default policy is restricted to whole blocks.
        long limited = isApproximate ? Math.min(exact, limit) : exact;
        if (policy == ReferencePolicy.ACKED) {
            long end = isByLength ? stream.length() : exact;
            // A small limit must not let a few pending entries stop all trimming.
            long maxExamined = isApproximate ? Math.max(limit, DEFAULT_LIMIT) : Long.MAX_VALUE;
            return stream.removeOldestUnreferenced(limited, Math.min(end, maxExamined));
        }
        if (policy == ReferencePolicy.DELREF) {
            stream.removeOldestWithReferences(limited);
            return limited;
        }
        long count = isApproximate ? approximate(stream, exact) : exact;
        stream.removeOldest(count);
        return count;
    }

    private long approximate(EntryStream stream, long exact) {
        long allowed = Math.min(exact, limit);
        if (allowed == stream.length()) {
            return allowed;
        }
        long removedEarlier = stream.history().entriesAdded() - stream.length();
        long wholeBlocks = allowed - Math.floorMod(removedEarlier + allowed, BLOCK_ENTRIES);
        if (wholeBlocks > 0) {
            return wholeBlocks;
        }
        // A limit below the block size must not let the stream grow without bound.
        return exact >= BLOCK_ENTRIES ? allowed : 0;
    }
}
