package io.murmur.datatypes.operation;

import io.murmur.datatypes.page.PageSource;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.stream.EntryStream;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import io.murmur.model.Key;
import io.murmur.model.NameFormat;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.Failure;
import io.murmur.protocol.ViewElement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The transaction that moves messages from a queue to its dead-letter queue. It needs no idempotency key, because a
 * second attempt finds that the first has already acknowledged the messages.
 */
record DeadLetterMove(Key source, Key target, Arguments arguments, PageSource pages, long arrivalMillis)
        implements TransactionRun.Task<Result> {

    @Override
    public Result run(TransactionRun run) {
        try {
            EntryStream from = read(run, source);
            EntryStream to = read(run, target);
            List<ViewElement> receipts =
                    arguments.elements().subList(1, arguments.elements().size());
            Elements result = queue(run, from).moveTo(queue(run, to), receipts);
            write(run, source, from);
            write(run, target, to);
            return result;
        } catch (InvalidOperationException e) {
            return new ClientReply.Failed(new Failure.BadRequest(String.valueOf(e.getMessage())));
        }
    }

    private QueueOperations queue(TransactionRun run, EntryStream stream) {
        return new QueueOperations(stream, arguments, arrivalMillis, run.wallMillis());
    }

    private EntryStream read(TransactionRun run, Key key) {
        Cell.Live cell = cellOf(run, key);
        if (cell != null && !EntryStream.isStream(cell)) {
            throw new InvalidOperationException("cannot move a dead letter; at " + NameFormat.of(key) + ", "
                    + DataType.STREAM.mismatch(cell.value()));
        }
        return EntryStream.of(cell, run.wallMillis(), pages.pages(key));
    }

    private static void write(TransactionRun run, Key key, EntryStream stream) {
        if (stream.isChanged()) {
            Cell.Live cell = cellOf(run, key);
            run.put(
                    key,
                    new Cell.Live(Version.ZERO, cell == null ? Cell.NEVER : cell.expiresAtMillis(), stream.encode()));
        }
    }

    private static Cell.@Nullable Live cellOf(TransactionRun run, Key key) {
        return run.get(key) instanceof Cell.Live live && !live.value().isPlaceholder() ? live : null;
    }
}
