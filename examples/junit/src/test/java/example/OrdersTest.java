package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.brolga.junit.BrolgaExtension;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class OrdersTest {
    @RegisterExtension
    static final BrolgaExtension BROLGA = new BrolgaExtension().topic("orders", 3);

    @Test
    void anOrderReachesTheKitchen() throws Exception {
        Map<String, Object> producerConfig = Map.of("bootstrap.servers", BROLGA.bootstrapServers());
        try (var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", "pizza")).get();
            assertEquals(3, producer.partitionsFor("orders").size());
        }

        Map<String, Object> consumerConfig =
                Map.of("bootstrap.servers", BROLGA.bootstrapServers(), "group.id", "kitchen", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            assertEquals("pizza", consumer.poll(Duration.ofMinutes(1)).iterator().next().value());
        }
    }
}
