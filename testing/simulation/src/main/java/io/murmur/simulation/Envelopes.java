package io.murmur.simulation;

import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.TransactionMessage.Contention;
import io.murmur.peer.TransactionMessage.Replies;
import io.murmur.peer.TransactionMessage.Requests;
import io.murmur.protocol.Message;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Opens <i>envelopes</i>: the messages that carry a batch of {@link PeerRequest}s or {@link PeerReply}s, which are their
 * <i>parts</i>. Mutants and tests work on parts, so that they do not depend on how nodes batch them. Any other message
 * is its own single part.
 */
public final class Envelopes {

    private Envelopes() {}

    /** Returns the parts of a message, of which there is at least one. */
    public static List<? extends Message> parts(Message message) {
        List<? extends Message> parts = switch (message) {
            case RequestBatch it -> it.requests();
            case ReplyBatch it -> it.replies();
            case Requests it -> it.requests();
            case Replies it -> it.replies();
            default -> List.of();
        };
        return parts.isEmpty() ? List.of(message) : parts;
    }

    /** Returns whether a message, with all its parts, belongs to a transaction. */
    public static boolean isOfTransaction(Message message) {
        return message instanceof TransactionMessage;
    }

    /** Returns the messages that carry the parts that pass a filter. Tests each part once, in order. */
    public static List<Message> filter(Message message, Predicate<Message> filter) {
        return map(message, part -> filter.test(part) ? part : null);
    }

    /**
     * Returns the messages that carry the changed parts. These stay in one envelope.
     *
     * @param change called once for each part, in order; returns null to drop the part
     */
    public static List<Message> map(Message message, Function<Message, @Nullable Message> change) {
        List<? extends Message> parts = parts(message);
        List<Message> changed =
                parts.stream().map(change).filter(Objects::nonNull).toList();
        if (areSame(changed, parts)) {
            return List.of(message);
        }
        if (changed.isEmpty() || parts.contains(message)) {
            return changed;
        }
        return switch (message) {
            case RequestBatch it -> List.of(RequestBatch.of(cast(changed, PeerRequest.class)));
            case ReplyBatch it -> List.of(ReplyBatch.of(cast(changed, PeerReply.class)));
            case Requests it ->
                List.of(new Requests(
                        it.id(),
                        it.epoch(),
                        it.deadlineNanos(),
                        it.owner(),
                        it.priority(),
                        cast(changed, PeerRequest.class)));
            case Replies it ->
                List.of(new Replies(it.id(), it.epoch(), cast(changed, PeerReply.class), it.contention(), it.clock()));

            default -> changed;
        };
    }

    /** Returns the message that carries the reply to a part of {@code request}. */
    public static Message replyTo(Message request, Message reply) {
        return request instanceof Requests it
                ? new Replies(it.id(), it.epoch(), List.of((PeerReply) reply), Contention.NONE, Version.ZERO)
                : reply;
    }

    /** Compares by identity, because a mutant may change a detail that {@code equals} ignores. */
    @SuppressWarnings("ReferenceEquality")
    private static boolean areSame(List<Message> changed, List<? extends Message> parts) {
        return changed.size() == parts.size()
                && IntStream.range(0, parts.size()).allMatch(i -> changed.get(i) == parts.get(i));
    }

    private static <T> List<T> cast(List<Message> parts, Class<T> type) {
        return parts.stream().map(type::cast).toList();
    }
}
