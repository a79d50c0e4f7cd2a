package io.murmur.redis.pubsub;

import io.murmur.datatypes.stream.StreamEvent;
import io.murmur.redis.resp.Reply;
import java.util.List;

/** The reply to a stream command, together with the kinds of change that it made. */
public record ReplyWithStreamEvents(Reply reply, List<StreamEvent> events) {}
