package io.murmur.redis.pubsub;

import io.murmur.redis.resp.Reply;
import java.util.List;

/** Answer of a change to a hash or a set that tells as well what has become of its parts, in the order in which it did. */
public record PartsAnswer(Reply reply, List<PartChange> parts) {}
