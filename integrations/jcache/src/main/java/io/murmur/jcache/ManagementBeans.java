package io.murmur.jcache;

import java.lang.management.ManagementFactory;
import javax.cache.CacheException;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.management.CacheMXBean;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Beans by which JMX shows a cache, under the names that JCache gives them. */
final class ManagementBeans {

    private final JCache<?, ?> cache;

    ManagementBeans(JCache<?, ?> cache) {
        this.cache = cache;
    }

    /** @param type CacheConfiguration or CacheStatistics */
    void show(String type, Object bean, boolean isShown) {
        MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        try {
            ObjectName name = new ObjectName("javax.cache:type=" + type + ",CacheManager="
                    + plain(cache.getCacheManager().getURI().toString()) + ",Cache=" + plain(cache.getName()));
            if (beans.isRegistered(name)) {
                beans.unregisterMBean(name);
            }
            if (isShown) {
                beans.registerMBean(bean, name);
            }
        } catch (JMException e) {
            throw new CacheException("JMX does not show the cache '" + cache.getName() + "'", e);
        }
    }

    private static String plain(String text) {
        return text.replaceAll("[,:=\n]", ".");
    }

    /** What a cache was made with. */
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
