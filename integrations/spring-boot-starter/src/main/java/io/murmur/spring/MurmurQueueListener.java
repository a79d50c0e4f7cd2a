package io.murmur.spring;

import io.murmur.client.Codec;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueWorker;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Runs a {@link QueueWorker} that passes the messages of a queue to this method of a singleton bean, while the
 * application runs. The method returns {@code void}, and has one parameter: the body, or a {@link QueueMessage} of it.
 * The message is acknowledged if the method returns, and retried after a backoff if it throws.
 *
 * <p>All attributes accept placeholders. Durations have the syntax of properties, such as {@code 30s}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@Reflective
public @interface MurmurQueueListener {

    /** The key of the queue. */
    String value();

    /** The cache that stores the queue. */
    String cache() default "default";

    /**
     * The name of a {@link Codec} bean for the bodies. By default, a {@code String} is UTF-8, a {@code byte[]} is
     * unchanged, and any other class is {@linkplain Codec#json(Class) JSON}. A generic type needs a bean.
     */
    String codec() default "";

    /** How many messages this instance of the application processes at the same time. */
    String concurrency() default "1";

    /** How long after the failure of an instance its messages are delivered again. */
    String visibilityTimeout() default "30s";

    /** The delay after the first failure of a message. It doubles with each delivery. */
    String backoff() default "1s";

    /** The longest delay after a failure. */
    String maxBackoff() default "5m";

    /**
     * The deliveries after which a message moves to the queue whose key has the suffix {@code :failed}; 0 for no limit.
     */
    String maxDeliveries() default "0";

    /** How long the application's shutdown waits for a running method before it interrupts it. */
    String stopTimeout() default "20s";
}
