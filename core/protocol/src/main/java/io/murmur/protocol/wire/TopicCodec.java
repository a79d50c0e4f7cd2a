package io.murmur.protocol.wire;

import io.murmur.model.CacheSettings;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.pubsub.ChannelFilter;
import io.murmur.protocol.pubsub.Delivery;
import io.murmur.protocol.pubsub.MessageOrigin;
import io.murmur.protocol.pubsub.TopicMessage;
import java.util.List;

/** Encodes and decodes the publish/subscribe requests of Java clients, and their results. */
final class TopicCodec {

    private static final int PUBLISH = 107;
    private static final int SUBSCRIBE = 108;
    private static final int GET_MESSAGES = 109;

    static final int PUBLISHED = 12;
    static final int DELIVERIES = 13;

    /** Maximum number of deliveries in one reply, above the number that fits into a batch. */
    private static final int MAX_DELIVERIES = 1 << 20;

    private static final List<ChannelFilter.Kind> KINDS = List.of(ChannelFilter.Kind.values());

    private TopicCodec() {}

    static boolean isRequest(int type) {
        return type >= PUBLISH && type <= GET_MESSAGES;
    }

    static void write(WireWriter out, ClientRequest.PubSub request, HeaderCodec header) {
        if (request instanceof ClientRequest.Publish m) {
            header.writeRequest(out, PUBLISH, m);
            out.writeLong(m.secret());
            out.writeVarint(m.sequence());
            out.writeCount(m.messages().size(), ClientRequest.MAX_BATCH);
            m.messages().forEach(message -> writeMessage(out, message));
        } else if (request instanceof ClientRequest.Subscribe m) {
            header.writeRequest(out, SUBSCRIBE, m);
            out.writeLong(m.session());
            writeIds(out, m.removed(), ClientRequest.MAX_BATCH);
            out.writeCount(m.added().size(), ClientRequest.MAX_BATCH);
            m.added().forEach(filter -> writeFilter(out, filter));
        } else if (request instanceof ClientRequest.GetMessages m) {
            header.writeRequest(out, GET_MESSAGES, m);
            out.writeLong(m.session());
            out.writeVarint(m.position());
        }
    }

    static ClientRequest readRequest(int type, long id, long epoch, long deadline, WireReader in) {
        return switch (type) {
            case PUBLISH ->
                new ClientRequest.Publish(
                        id,
                        epoch,
                        deadline,
                        in.readLong(),
                        in.readVarint(),
                        FieldCodec.readList(in, ClientRequest.MAX_BATCH, TopicCodec::readMessage));
            case SUBSCRIBE ->
                new ClientRequest.Subscribe(
                        id,
                        epoch,
                        deadline,
                        in.readLong(),
                        FieldCodec.readList(in, ClientRequest.MAX_BATCH, WireReader::readVarint),
                        FieldCodec.readList(in, ClientRequest.MAX_BATCH, TopicCodec::readFilter));
            case GET_MESSAGES -> new ClientRequest.GetMessages(id, epoch, deadline, in.readLong(), in.readVarint());
            default -> throw new MalformedException("unknown request type: " + type);
        };
    }

    static void write(WireWriter out, ClientReply.PubSubResult result) {
        if (result instanceof ClientReply.Published published) {
            out.writeByte(PUBLISHED);
            FieldCodec.writeBoolean(out, published.isAccepted());
        } else if (result instanceof ClientReply.Deliveries batch) {
            out.writeByte(DELIVERIES);
            out.writeLong(batch.session());
            out.writeVarint(batch.position());
            out.writeCount(batch.deliveries().size(), MAX_DELIVERIES);
            batch.deliveries().forEach(delivery -> writeDelivery(out, delivery));
        }
        FieldCodec.writeBoolean(out, result.isCutOff());
    }

    static ClientReply.Result readResult(int kind, WireReader in) {
        return kind == PUBLISHED
                ? new ClientReply.Published(in.readBoolean(), in.readBoolean())
                : new ClientReply.Deliveries(
                        in.readLong(),
                        in.readVarint(),
                        FieldCodec.readList(in, MAX_DELIVERIES, TopicCodec::readDelivery),
                        in.readBoolean());
    }

    private static void writeIds(WireWriter out, List<Long> ids, int max) {
        out.writeCount(ids.size(), max);
        ids.forEach(out::writeVarint);
    }

    private static void writeMessage(WireWriter out, TopicMessage message) {
        FieldCodec.writeBoolean(out, message.isSharded());
        out.writeBytes(message.channel(), TopicMessage.MAX_CHANNEL_BYTES);
        FieldCodec.writeValue(out, message.content());
    }

    private static TopicMessage readMessage(WireReader in) {
        return new TopicMessage(
                in.readBoolean(), in.readBytes(TopicMessage.MAX_CHANNEL_BYTES), FieldCodec.readValue(in));
    }

    private static void writeFilter(WireWriter out, ChannelFilter filter) {
        out.writeVarint(KINDS.indexOf(filter.kind()));
        out.writeVarint(filter.id());
        out.writeBytes(filter.name(), filter.kind().maxNameBytes());
        out.writeText(filter.cache(), CacheSettings.MAX_NAME_LENGTH);
        FieldCodec.writeBoolean(out, filter.isResumed());
    }

    private static ChannelFilter readFilter(WireReader in) {
        ChannelFilter.Kind kind = KINDS.get(in.readCount(KINDS.size() - 1));
        return new ChannelFilter(
                in.readVarint(),
                kind,
                in.readBytes(kind.maxNameBytes()),
                in.readText(CacheSettings.MAX_NAME_LENGTH),
                in.readBoolean());
    }

    private static void writeDelivery(WireWriter out, Delivery delivery) {
        writeIds(out, delivery.subscriptions(), ChannelFilter.MAX_COUNT);
        FieldCodec.writeBoolean(out, delivery.message() != null);
        if (delivery.message() != null) {
            writeMessage(out, delivery.message());
        }
        FieldCodec.writeBoolean(out, delivery.origin() != null);
        if (delivery.origin() != null) {
            out.writeLong(delivery.origin().publisher());
            out.writeVarint(delivery.origin().sequence());
        }
    }

    private static Delivery readDelivery(WireReader in) {
        return new Delivery(
                FieldCodec.readList(in, ChannelFilter.MAX_COUNT, WireReader::readVarint),
                in.readBoolean() ? readMessage(in) : null,
                in.readBoolean() ? new MessageOrigin(in.readLong(), in.readVarint()) : null);
    }
}
