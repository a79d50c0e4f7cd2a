package io.murmur.node.net;

import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which {@linkplain ConsumerStateEntry records of consumer groups} a user with key rules may use. The user owns
 * the groups whose names it may write as keys, and may add and remove only those in the cache's list of groups. Nodes
 * and other users decode these records, so they must stay valid.
 */
final class ConsumerGroupAccess {

    /** Keeps one user from filling the list of groups. */
    static final int MAX_GROUPS_PER_USER = 1000;

    private final User user;
    private final Key key;
    private final ConsumerStateEntry<List<String>> list;

    ConsumerGroupAccess(User user, Key key) {
        this.user = user;
        this.key = key;
        this.list = ConsumerStateEntry.groups(key.cache());
    }

    boolean mayRead() {
        String group = ConsumerStateEntry.groupOf(key);
        return user.hasPermissionOnSomeKeys(Permission.READ, key.cache())
                && (group == null ? key.equals(list.key()) : isOwn(group));
    }

    boolean mayApply(ClientRequest.AtomicUpdate update) {
        return mayRead()
                && update.tags().isEmpty()
                && switch (update.operation()) {
                    case AtomicOperation.PutIfAbsent put -> mayReplace(null, put.value(), put.timeToLiveMillis());
                    case AtomicOperation.CompareAndSet swap ->
                        mayReplace(swap.expected().bytes(), swap.value(), swap.timeToLiveMillis());
                    default -> false;
                };
    }

    private boolean mayReplace(byte @Nullable [] previous, TypedValue value, long timeToLiveMillis) {
        if (value.kind() != TypedValue.Kind.STRING || timeToLiveMillis != ClientRequest.TTL_NONE) {
            return false;
        }
        String group = ConsumerStateEntry.groupOf(key);
        if (group != null) {
            return isValidState(group, value.bytes());
        }
        List<String> names = list.decode(value.bytes());
        List<String> others = othersOf(names);
        return others.equals(othersOf(list.decode(previous))) && names.size() - others.size() <= MAX_GROUPS_PER_USER;
    }

    private boolean isValidState(String group, byte[] value) {
        try {
            ConsumerStateEntry.group(key.cache(), group).decode(value);
            return true;
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            return false;
        }
    }

    private List<String> othersOf(List<String> groups) {
        return groups.stream().filter(group -> !isOwn(group)).toList();
    }

    /** A member of the write-behind group must see all keys of its share, or their changes would be lost. */
    private boolean isOwn(String group) {
        return ConsumerStateEntry.isValidGroupName(group)
                && !group.equals(ConsumerStateEntry.WRITE_BEHIND_GROUP)
                && user.hasPermission(Permission.WRITE, key.cache(), group.getBytes(StandardCharsets.UTF_8));
    }
}
