package io.murmur.hibernate;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hibernate.cache.cfg.spi.DomainDataCachingConfig;
import org.hibernate.cache.internal.DefaultCacheKeysFactory;
import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.access.SoftLock;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.metamodel.mapping.ModelPart;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/**
 * Caches one entity hierarchy, its natural ids, or one collection role. All concurrency strategies behave alike: loads
 * store entries, and writes invalidate them. Thread-safe.
 */
final class GuardedAccess implements EntityDataAccess, NaturalIdDataAccess, CollectionDataAccess {

    private record GroupLock(UUID owner) implements SoftLock {}

    private final DomainDataRegion region;
    private final AccessType accessType;
    private final String group;
    private final Guards guards;
    private final CachedEntries entries;
    private volatile @Nullable String layout;

    GuardedAccess(
            DomainDataRegion region,
            String kind,
            DomainDataCachingConfig config,
            Guards guards,
            CachedEntries entries) {
        this.region = region;
        this.accessType = config.getAccessType();
        this.group = kind + ":" + config.getNavigableRole().getFullPath();
        this.guards = guards;
        this.entries = entries;
        entries.prepare(group);
    }

    @Override
    public DomainDataRegion getRegion() {
        return region;
    }

    @Override
    public AccessType getAccessType() {
        return accessType;
    }

    @Override
    public Object generateCacheKey(
            Object id, EntityPersister entity, SessionFactoryImplementor factory, @Nullable String tenant) {
        Object key = DefaultCacheKeysFactory.staticCreateEntityKey(id, entity, factory, tenant);
        String columns = layout(() -> entity.getRootEntityDescriptor().getSubclassEntityNames().stream()
                .sorted()
                .map(factory.getMappingMetamodel()::getEntityDescriptor));
        return EntryKey.ofRow(group, columns, tenant, DefaultCacheKeysFactory.staticGetEntityId(key));
    }

    @Override
    public Object generateCacheKey(
            Object id, CollectionPersister collection, SessionFactoryImplementor factory, @Nullable String tenant) {
        Object key = DefaultCacheKeysFactory.staticCreateCollectionKey(id, collection, factory, tenant);
        String columns = layout(() -> Stream.of(collection.getAttributeMapping().getElementDescriptor()));
        return EntryKey.ofRow(group, columns, tenant, DefaultCacheKeysFactory.staticGetCollectionId(key));
    }

    @Override
    public Object generateCacheKey(Object naturalId, EntityPersister entity, SharedSessionContractImplementor session) {
        Object key = DefaultCacheKeysFactory.staticCreateNaturalIdKey(naturalId, entity, session);
        String columns = layout(() -> Stream.of(entity.getNaturalIdMapping(), entity.getIdentifierMapping()));
        return EntryKey.ofRow(
                group, columns, session.getTenantIdentifier(), DefaultCacheKeysFactory.staticGetNaturalIdValues(key));
    }

    /**
     * Returns a fingerprint of the mapping. Hibernate caches state by position, which another mapping would misread.
     */
    private String layout(Supplier<Stream<ModelPart>> parts) {
        String known = layout;
        if (known == null) {
            List<String> names = new ArrayList<>();
            parts.get().forEach(part -> {
                if (part instanceof EntityPersister entity) {
                    names.addAll(List.of(entity.getPropertyNames()));
                }
                part.forEachSelectable((index, column) -> names.add(column.getSelectionExpression() + " "
                        + column.getJdbcMapping().getJavaTypeDescriptor().getTypeName()));
            });
            known = UUID.nameUUIDFromBytes(names.toString().getBytes(StandardCharsets.UTF_8))
                    .toString();
            layout = known;
        }
        return known;
    }

    @Override
    public Object getCacheKeyId(Object key) {
        return ((EntryKey) key).id();
    }

    @Override
    public Object getNaturalIdValues(Object key) {
        return getCacheKeyId(key);
    }

    @Override
    public @Nullable Object get(SharedSessionContractImplementor session, Object key) {
        return entries.get((EntryKey) key, SessionLocks.of(session).getCachingTimestamp());
    }

    @Override
    public boolean contains(Object key) {
        return entries.get((EntryKey) key, Long.MAX_VALUE) != null;
    }

    @Override
    public boolean putFromLoad(SharedSessionContractImplementor session, Object key, Object value, Object version) {
        return putFromLoad(session, key, value, version, false);
    }

    @Override
    public boolean putFromLoad(
            SharedSessionContractImplementor session, Object key, Object value, Object version, boolean isMinimal) {
        return entries.put((EntryKey) key, value, SessionLocks.of(session), isMinimal);
    }

    private static String rowGuard(Object key) {
        return Objects.requireNonNull(((EntryKey) key).row());
    }

    @Override
    public @Nullable SoftLock lockItem(SharedSessionContractImplementor session, Object key, @Nullable Object version) {
        SessionLocks.of(session).lockRow(group, rowGuard(key));
        return null;
    }

    @Override
    public void unlockItem(SharedSessionContractImplementor session, Object key, SoftLock lock) {
        SessionLocks.of(session).unlockIfOutsideTransaction();
    }

    @Override
    public void remove(SharedSessionContractImplementor session, Object key) {
        lockItem(session, key, null);
    }

    @Override
    public SoftLock lockRegion() {
        return new GroupLock(guards.lock(group, UUID.randomUUID()).owner());
    }

    @Override
    public void unlockRegion(SoftLock lock) {
        guards.unlock(List.of(group), ((GroupLock) lock).owner());
    }

    /**
     * Locks all entries for a bulk statement until the transaction ends. Unlike the lock from {@link #lockRegion}, this
     * lock is renewed before the commit.
     */
    @Override
    public void removeAll(SharedSessionContractImplementor session) {
        SessionLocks.of(session).lock(group);
    }

    @Override
    public void evict(Object key) {
        guards.invalidate(rowGuard(key));
    }

    @Override
    public void evictAll() {
        guards.invalidate(group);
    }

    /** Locks a new natural id. It may still map to a deleted row, because Hibernate does not lock it for a delete. */
    @Override
    public boolean insert(SharedSessionContractImplementor session, Object key, Object id) {
        lockItem(session, key, null);
        return false;
    }

    @Override
    public boolean insert(SharedSessionContractImplementor session, Object key, Object value, Object version) {
        return false;
    }

    @Override
    public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object id) {
        return false;
    }

    @Override
    public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object value, Object version) {
        return false;
    }

    @Override
    public boolean update(SharedSessionContractImplementor session, Object key, Object id) {
        return false;
    }

    @Override
    public boolean update(
            SharedSessionContractImplementor session,
            Object key,
            Object value,
            Object version,
            Object previousVersion) {
        return false;
    }

    @Override
    public boolean afterUpdate(SharedSessionContractImplementor session, Object key, Object id, SoftLock lock) {
        unlockItem(session, key, lock);
        return false;
    }

    @Override
    public boolean afterUpdate(
            SharedSessionContractImplementor session,
            Object key,
            Object value,
            Object version,
            Object previousVersion,
            SoftLock lock) {
        return afterUpdate(session, key, value, lock);
    }
}
