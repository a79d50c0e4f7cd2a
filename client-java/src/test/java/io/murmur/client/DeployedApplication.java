package io.murmur.client;

import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The application of {@link RedeploymentTest}, which uses the parts of the client that see its classes. */
public final class DeployedApplication implements Consumer<String> {

    record Bird(String name, List<Integer> ages) implements Serializable {}

    @Override
    public void accept(String seed) {
        Bird bird = new Bird("starling", List.of(1));
        try (MurmurClient client = MurmurClient.builder().seed(seed).build()) {
            Codec<Bird> serialized = Codec.javaSerialization(Bird.class);
            Cache<Bird, Bird> birds = client.cache("birds", serialized, Codec.json(Bird.class));
            birds.put(bird, bird);
            birds.compute(bird, (_, old) -> old);
            birds.loading(key -> Optional.of(key)).get(new Bird("rook", List.of()));
            birds.near(1000, Duration.ofSeconds(1)).get(bird);
            birds.async().get(bird).join();
            Codec<List<Bird>> flocks = Codec.json(new GenericType<List<Bird>>() {});
            flocks.decode(flocks.encode(List.of(bird)));
            Codec.json(Object.class).encode(bird);
        }
    }
}
