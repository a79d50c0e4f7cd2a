package io.murmur.spring;

import io.murmur.client.QueueWorker;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Starts and stops the workers of all methods with {@link MurmurQueueListener}, together with the application. */
final class QueueListeners implements SmartInitializingSingleton, SmartLifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(QueueListeners.class);

    private final ConfigurableListableBeanFactory beans;
    private final List<QueueListener<?>> listeners = new ArrayList<>();
    private final List<QueueWorker> workers = new ArrayList<>();

    QueueListeners(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void afterSingletonsInstantiated() {
        for (String name : beans.getBeanNamesForType(Object.class, false, false)) {
            Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
            if (type != null && !type.getName().startsWith("org.springframework.")) {
                annotatedMethods(type)
                        .forEach((method, annotation) ->
                                listeners.add(QueueListener.of(beans, beans.getBean(name), method, annotation)));
            }
        }
    }

    private static Map<Method, MurmurQueueListener> annotatedMethods(Class<?> type) {
        try {
            return MethodIntrospector.selectMethods(type, QueueListeners::annotationOf);
        } catch (IllegalStateException e) {
            // The signatures of a library's lazy bean may name an optional class that is missing.
            LOG.debug("cannot inspect the methods of {}", type.getName(), e);
            return Map.of();
        }
    }

    private static @Nullable MurmurQueueListener annotationOf(Method method) {
        return AnnotatedElementUtils.findMergedAnnotation(method, MurmurQueueListener.class);
    }

    @Override
    public synchronized void start() {
        listeners.forEach(listener -> workers.add(listener.start()));
    }

    /** Stops all workers at the same time, so that their stop timeouts do not add up. */
    @Override
    public synchronized void stop() {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            workers.forEach(worker -> threads.execute(worker::close));
        }
        workers.clear();
    }

    @Override
    public synchronized boolean isRunning() {
        return !workers.isEmpty();
    }
}
