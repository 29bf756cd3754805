package example;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.ContainerTestUtils;
import org.springframework.kafka.test.utils.KafkaTestUtils;
import org.springframework.test.annotation.DirtiesContext;

/** A typical test for {@code @EmbeddedKafka}, in which only the name of that annotation differs. */
@SpringBootTest(properties = "spring.kafka.bootstrap-servers=${spring.embedded.kafka.brokers}")
@EmbeddedBrolga(topics = "orders", partitions = 3, brokerProperties = "message.max.bytes=100000")
@DirtiesContext
class MigratedTest {
    @Autowired EmbeddedKafkaBroker broker;
    @Autowired KafkaListenerEndpointRegistry listeners;
    @Autowired KafkaTemplate<String, String> kafka;
    @Autowired Restaurant restaurant;

    @Test
    void anOrderIsCooked() throws Exception {
        for (var container : listeners.getListenerContainers()) {
            ContainerTestUtils.waitForAssignment(container, broker.getPartitionsPerTopic());
        }
        try (var producer = new KafkaProducer<Integer, String>(KafkaTestUtils.producerProps(broker))) {
            producer.send(new ProducerRecord<>("orders", "pizza"));
        }
        assertEquals("pizza", restaurant.cooked.poll(1, MINUTES));
    }

    @Test
    void aBillIsSent() {
        broker.addTopics("bills");
        assertThrows(KafkaException.class, () -> broker.addTopics("bills"));
        try (var consumer = new KafkaConsumer<Integer, String>(KafkaTestUtils.consumerProps(broker, "guests", false))) {
            broker.consumeFromAnEmbeddedTopic(consumer, "bills");
            assertEquals(3, consumer.assignment().size());
            kafka.send("bills", "12 euros");
            assertEquals("12 euros", KafkaTestUtils.getSingleRecord(consumer, "bills").value());
        }
    }

    @Test
    void aHugeOrderIsRejected() {
        try (var producer = new KafkaProducer<Integer, String>(KafkaTestUtils.producerProps(broker))) {
            var sent = producer.send(new ProducerRecord<>("orders", "pizza".repeat(30_000)));
            assertInstanceOf(RecordTooLargeException.class, assertThrows(ExecutionException.class, sent::get).getCause());
        }
    }
}
