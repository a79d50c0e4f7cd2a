package io.murmur.jcache;

import java.lang.management.ManagementFactory;
import javax.cache.CacheException;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.management.CacheMXBean;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Registers a cache's JMX beans under the names that JSR-107 specifies. */
final class ManagementBeans {

    private final JCache<?, ?> cache;

    ManagementBeans(JCache<?, ?> cache) {
        this.cache = cache;
    }

    /**
     * Registers or unregisters a bean.
     *
     * @param type {@code CacheConfiguration} or {@code CacheStatistics}
     */
    void setRegistered(String type, Object bean, boolean isEnabled) {
        MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        try {
            ObjectName name = new ObjectName("javax.cache:type=" + type + ",CacheManager="
                    + sanitize(cache.getCacheManager().getURI().toString()) + ",Cache=" + sanitize(cache.getName()));
            if (beans.isRegistered(name)) {
                beans.unregisterMBean(name);
            }
            if (isEnabled) {
                beans.registerMBean(bean, name);
            }
        } catch (JMException e) {
            throw new CacheException("cannot update the JMX beans of cache '" + cache.getName() + "'", e);
        }
    }

    private static String sanitize(String text) {
        return text.replaceAll("[,:=\n]", ".");
    }

    /** Exposes a cache's configuration through JMX. */
    record Settings(CompleteConfiguration<?, ?> configuration) implements CacheMXBean {

        @Override
        public String getKeyType() {
            return configuration.getKeyType().getName();
        }

        @Override
        public String getValueType() {
            return configuration.getValueType().getName();
        }

        @Override
        public boolean isReadThrough() {
            return configuration.isReadThrough();
        }

        @Override
        public boolean isWriteThrough() {
            return configuration.isWriteThrough();
        }

        @Override
        public boolean isStoreByValue() {
            return configuration.isStoreByValue();
        }

        @Override
        public boolean isStatisticsEnabled() {
            return configuration.isStatisticsEnabled();
        }

        @Override
        public boolean isManagementEnabled() {
            return configuration.isManagementEnabled();
        }
    }
}
