package io.murmur.redis.pubsub;

import io.murmur.redis.resp.Reply;

/** The reply to a command that can change its key without publishing its keyspace event. */
public record ReplyWithOptionalEvent(Reply reply, boolean hasEvent) {}
