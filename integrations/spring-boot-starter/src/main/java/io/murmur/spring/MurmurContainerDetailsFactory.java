package io.murmur.spring;

import java.util.List;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;
import org.springframework.util.ClassUtils;
import org.testcontainers.containers.Container;

/**
 * Connects the application to a {@code MurmurContainer} that has the annotation {@code @ServiceConnection}. Spring
 * inspects every factory for every container, so the type of this one must not need {@code murmur-test-support}.
 */
final class MurmurContainerDetailsFactory
        extends ContainerConnectionDetailsFactory<Container<?>, MurmurConnectionDetails> {

    private static final String CONTAINER = "io.murmur.testsupport.MurmurContainer";

    MurmurContainerDetailsFactory() {
        super(ANY_CONNECTION_NAME, CONTAINER);
    }

    @Override
    protected boolean sourceAccepts(
            ContainerConnectionSource<Container<?>> source, Class<?> containerType, Class<?> detailsType) {
        return super.sourceAccepts(source, ClassUtils.resolveClassName(CONTAINER, null), detailsType);
    }

    @Override
    protected MurmurConnectionDetails getContainerConnectionDetails(ContainerConnectionSource<Container<?>> source) {
        return new Details(source);
    }

    private static final class Details extends ContainerConnectionDetails<Container<?>>
            implements MurmurConnectionDetails {

        Details(ContainerConnectionSource<Container<?>> source) {
            super(source);
        }

        @Override
        public List<String> getSeeds() {
            // The node has the same port inside and outside its container.
            return List.of(
                    getContainer().getHost() + ":" + getContainer().getEnvMap().get("MURMUR_PORT"));
        }
    }
}
