package io.murmur.migration.psync;

import io.murmur.migration.data.MigrationException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the commands in a {@link StreamLog}, and groups those between MULTI and EXEC. Not thread-safe. */
final class TransactionReader {
    private final StreamLog log;
    private final ByteBuffer buffer = ByteBuffer.allocate(1 << 16).limit(0);

    /** The log offset of the buffer's first byte. */
    private long bufferOffset;

    /**
     * A place between two commands of a stream.
     *
     * @param database the database that is selected there
     */
    record Position(long offset, int database) {}

    /**
     * Commands that must be applied together.
     *
     * @param commands in the form that Murmur accepts; may be empty
     */
    record SourceTransaction(List<SourceCommand> commands, Position end) {
        /** Returns whether this is one command without keys. Such a command is never grouped with others. */
        boolean isKeyless() {
            return !commands.isEmpty() && commands.getFirst().isKeyless();
        }
    }

    TransactionReader(StreamLog log) {
        this.log = log;
    }

    /**
     * Returns the transaction or single command at a position, or null if it has not arrived completely.
     *
     * @throws MigrationException if the log has no command there
     */
    @Nullable
    SourceTransaction read(Position from) throws IOException {
        if (from.offset() >= log.end()) {
            return null;
        }
        seek(from.offset());
        List<SourceCommand> commands = new ArrayList<>();
        int database = from.database();
        boolean isOpen = false;
        try {
            do {
                long start = offset();
                SourceCommand command = SourceCommand.of(database, readArguments());
                if (command.isKeyless()) {
                    return commands.isEmpty()
                            ? new SourceTransaction(List.of(command), new Position(offset(), database))
                            : new SourceTransaction(commands, new Position(start, database));
                }
                switch (command.name()) {
                    case "multi" -> isOpen = true;
                    case "exec" -> isOpen = false;
                    case "select" -> database = (int) command.number(1);
                    default -> {
                        SourceCommand accepted = command.forClients();
                        if (accepted != null) {
                            commands.add(accepted);
                        }
                    }
                }
            } while (isOpen);
        } catch (EOFException e) {
            return null;
        }
        return new SourceTransaction(commands, new Position(offset(), database));
    }

    private byte[][] readArguments() throws IOException {
        // A damaged count must not determine the size of an array.
        List<byte[]> arguments = new ArrayList<>();
        for (int remaining = readLength('*'); remaining > 0; remaining--) {
            arguments.add(readArgument());
        }
        if (arguments.isEmpty()) {
            throw damaged();
        }
        return arguments.toArray(byte[][]::new);
    }

    private byte[] readArgument() throws IOException {
        int length = readLength('$');
        if (length > buffer.remaining() && offset() + length > log.end()) {
            throw new EOFException();
        }
        byte[] argument = new byte[length];
        for (int done = 0; done < length; ) {
            int count = Math.min(fill(), length - done);
            buffer.get(argument, done, count);
            done += count;
        }
        expect('\r');
        expect('\n');
        return argument;
    }

    private int readLength(char type) throws IOException {
        expect(type);
        long length = 0;
        for (byte digit = readByte(); digit != '\r'; digit = readByte()) {
            length = 10 * length + digit - '0';
            if (digit < '0' || digit > '9' || length > Integer.MAX_VALUE) {
                throw damaged();
            }
        }
        expect('\n');
        return (int) length;
    }

    private void expect(char expected) throws IOException {
        if (readByte() != expected) {
            throw damaged();
        }
    }

    private MigrationException damaged() {
        return new MigrationException("the replication stream in the state folder is damaged at offset " + offset()
                + ". Start again with --replace");
    }

    private byte readByte() throws IOException {
        fill();
        return buffer.get();
    }

    /** Reads more bytes if none are buffered, and returns how many are. */
    private int fill() throws IOException {
        if (!buffer.hasRemaining()) {
            bufferOffset = offset();
            try {
                log.read(bufferOffset, buffer.clear());
            } finally {
                buffer.flip();
            }
            if (!buffer.hasRemaining()) {
                throw new EOFException();
            }
        }
        return buffer.remaining();
    }

    private long offset() {
        return bufferOffset + buffer.position();
    }

    private void seek(long offset) {
        if (offset != offset()) {
            bufferOffset = offset;
            buffer.limit(0);
        }
    }
}
