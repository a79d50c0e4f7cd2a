package io.murmur.scenarios;

import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Skips the invocations of a parameterized test whose mutant is not the disabled one. Only the test runs that
 * {@link MutantsTest} starts load this extension.
 */
public final class SkipOtherMutants implements InvocationInterceptor {

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        if (method.getArguments().stream().anyMatch(it -> it instanceof Mutant given && !given.isDisabled())) {
            invocation.skip();
        } else {
            invocation.proceed();
        }
    }
}
