package io.murmur.spring;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueHandler;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueOptions;
import io.murmur.client.QueueView;
import io.murmur.client.QueueWorker;
import io.murmur.client.WorkerOptions;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Objects;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.ResolvableType;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The queue, the handler and the options of one method with {@link MurmurQueueListener}. */
record QueueListener<E>(QueueView<E> queue, QueueHandler<E> handler, WorkerOptions options) {

    /** Throws {@link IllegalStateException} if the method or its annotation is invalid. */
    static QueueListener<?> of(
            ConfigurableBeanFactory beans, Object bean, Method method, MurmurQueueListener listener) {
        try {
            return new Parser(beans, listener).parse(bean, method);
        } catch (IllegalArgumentException e) {
            throw new IllegalStateException("invalid @MurmurQueueListener on " + method + ": " + e.getMessage(), e);
        }
    }

    QueueWorker start() {
        return queue.work(handler, options);
    }

    private record Parser(ConfigurableBeanFactory beans, MurmurQueueListener listener) {

        QueueListener<?> parse(Object bean, Method method) {
            // A message must not be acknowledged while a returned future is still processing it.
            Assert.isTrue(
                    method.getParameterCount() == 1 && method.getReturnType() == void.class,
                    "the method must have one parameter, and return void");
            ResolvableType parameter = ResolvableType.forMethodParameter(method, 0, AopUtils.getTargetClass(bean));
            boolean takesMessage = parameter.toClass() == QueueMessage.class;
            Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
            ReflectionUtils.makeAccessible(invocable);
            return new QueueListener<>(
                    queue(codec(takesMessage ? parameter.getGeneric(0) : parameter)),
                    message -> invoke(bean, invocable, takesMessage ? message : message.body()),
                    WorkerOptions.defaults()
                            .concurrency(Integer.parseInt(text(listener.concurrency())))
                            .backoff(duration(listener.backoff()), duration(listener.maxBackoff()))
                            .stopTimeout(duration(listener.stopTimeout())));
        }

        private Codec<?> codec(ResolvableType body) {
            if (!listener.codec().isEmpty()) {
                return beans.getBean(text(listener.codec()), Codec.class);
            }
            Assert.isTrue(!body.hasGenerics(), "a generic type needs the attribute 'codec'");
            Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(body.toClass());
            if (type == String.class) {
                return Codec.string();
            }
            return type == byte[].class ? Codec.bytes() : Codec.json(type);
        }

        private <E> QueueView<E> queue(Codec<E> codec) {
            Cache<String, E> cache =
                    beans.getBean(MurmurClient.class).cache(text(listener.cache()), Codec.string(), codec);
            String key = text(listener.value());
            int maxDeliveries = Integer.parseInt(text(listener.maxDeliveries()));
            QueueOptions options = QueueOptions.defaults().visibilityTimeout(duration(listener.visibilityTimeout()));
            if (maxDeliveries != 0) {
                options = options.maxDeliveries(maxDeliveries, cache.queueView(key + ":failed", codec));
            }
            return cache.queueView(key, codec, options);
        }

        private static void invoke(Object bean, Method method, Object argument) throws Exception {
            try {
                method.invoke(bean, argument);
            } catch (InvocationTargetException e) {
                ReflectionUtils.rethrowException(e.getTargetException());
            }
        }

        private String text(String attribute) {
            return Objects.requireNonNull(beans.resolveEmbeddedValue(attribute));
        }

        private Duration duration(String attribute) {
            return DurationStyle.detectAndParse(text(attribute));
        }
    }
}
