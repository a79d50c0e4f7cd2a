package io.murmur.redis.pubsub;

import io.murmur.datatypes.collection.FieldChange;
import io.murmur.redis.resp.Reply;
import java.util.List;

/** The reply to a hash or set command, together with the changes it made to fields or members, in order. */
public record ReplyWithFieldChanges(Reply reply, List<FieldChange> fieldChanges) {}
