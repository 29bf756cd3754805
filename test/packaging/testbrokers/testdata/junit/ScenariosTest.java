import static org.junit.jupiter.api.Assertions.*;

import io.brolga.junit.BrolgaExtension;
import io.brolga.junit.Fault;
import java.net.*;
import java.nio.file.Path;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The scenarios that the three packages share. Keep test_scenarios.py and scenarios.test.cjs the same. */
class ScenariosTest {
    static final Path PRODUCTION = Path.of("production.yaml");

    static void produce(BrolgaExtension broker, String value) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", broker.bootstrapServers(), "acks", "all");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", value)).get();
        }
    }

    static List<String> consume(BrolgaExtension broker, int count) {
        Map<String, Object> config =
                Map.of("bootstrap.servers", broker.bootstrapServers(), "auto.offset.reset", "earliest", "fetch.max.wait.ms", 10);
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            for (int i = 0; i < count && values.size() < count; i++) {
                consumer.poll(Duration.ofMinutes(1)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }

    static String subjects(String url) throws Exception {
        try (var body = URI.create(url + "/subjects").toURL().openStream()) {
            return new String(body.readAllBytes()).strip();
        }
    }

    static void assertRefuses(String address) {
        assertThrows(ConnectException.class, () -> new Socket(address.split(":")[0], Integer.parseInt(address.split(":")[1])));
    }

    static void assertFails(Class<? extends Exception> type, String text, Executable action) {
        String message = assertThrows(type, action).getMessage();
        assertTrue(message.contains(text), message);
    }

    @Test
    void outage() throws Exception {
        try (var broker = new BrolgaExtension().apply(PRODUCTION).maxReplicationFactor(1)) {
            produce(broker, "a");
            broker.stopNodes();
            assertRefuses(broker.bootstrapServers());
            assertFails(IllegalArgumentException.class, "node 1 is already stopped", () -> broker.stopNodes(1));
            assertFails(IllegalArgumentException.class, "invalid node 2", () -> broker.startNodes(2));
            Fault fault = broker.inject(Map.of("api", "Produce", "error", "NOT_ENOUGH_REPLICAS"));
            broker.startNodes();
            produce(broker, "b");
            assertEquals(1, fault.hits());
            broker.restartNodes();
            assertEquals(List.of("a", "b"), consume(broker, 2));
            assertEquals("[\"orders-value\"]", subjects(broker.get("schemaRegistryUrl")));
        }
    }

    @Test
    void threeNodes() throws Exception {
        try (var broker = new BrolgaExtension().apply(PRODUCTION).nodes(3)) {
            produce(broker, "a");
            broker.stopNodes(1);
            assertRefuses(broker.bootstrapServers().split(",")[0]);
            produce(broker, "b");
            assertEquals("[\"orders-value\"]", subjects(broker.get("schemaRegistryUrl").split(",")[1]));
            broker.startNodes(1);
            assertEquals(List.of("a", "b"), consume(broker, 2));
        }
    }

    @Test
    void registryFault() throws Exception {
        try (var broker = new BrolgaExtension()) {
            Fault fault = broker.inject(Map.of("api", "SchemaRegistry", "error", 503));
            assertFails(java.io.IOException.class, "code: 503", () -> subjects(broker.get("schemaRegistryUrl")));
            assertEquals("[]", subjects(broker.get("schemaRegistryUrl")));
            assertEquals(1, fault.hits());
        }
    }

    @Test
    void aProductionFileNeedsTheCap() {
        assertFails(IllegalStateException.class, "replication factor of 3", new BrolgaExtension().apply(PRODUCTION)::bootstrapServers);
    }
}
