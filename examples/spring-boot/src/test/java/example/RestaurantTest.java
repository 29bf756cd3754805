package example;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.brolga.junit.BrolgaExtension;
import io.brolga.junit.Fault;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest
@DirtiesContext // as with @EmbeddedKafka, the context must not outlive the broker
class RestaurantTest {
    // The field and the method replace @EmbeddedKafka. With the cap, one node accepts the application's topic with three replicas.
    @RegisterExtension
    static final BrolgaExtension BROLGA = new BrolgaExtension().maxReplicationFactor(1).config("auto.create.topics.enable", false);

    @DynamicPropertySource
    static void kafka(DynamicPropertyRegistry properties) {
        properties.add("spring.kafka.bootstrap-servers", BROLGA::bootstrapServers);
    }

    @Autowired KafkaTemplate<String, String> kafka;
    @Autowired Restaurant restaurant;

    @Test
    void aRejectedOrderIsSentAgain() throws Exception {
        try (Fault fault = BROLGA.inject(Map.of("api", "Produce", "topic", "orders", "error", "NOT_ENOUGH_REPLICAS", "count", 2))) {
            kafka.send("orders", "pizza");
            assertEquals("pizza", restaurant.cooked.poll(1, MINUTES));
            assertEquals(2, fault.hits());
        }
    }

    @Test
    void anOrderSurvivesAnOutage() throws Exception {
        BROLGA.stopNodes();
        // A producer that reaches no broker discards its metadata, and send then blocks until one is back.
        var sent = CompletableFuture.supplyAsync(() -> kafka.send("orders", "soup").join());
        assertThrows(TimeoutException.class, () -> sent.get(1, SECONDS));

        BROLGA.startNodes();
        assertEquals("soup", restaurant.cooked.poll(1, MINUTES));
    }
}
