// A Spring for Apache Kafka application that processes orders in transactions:
//
//   Relay ADDRESS GROUP ORDERS INVOICES PARCELS
//
// A batch listener with a KafkaTransactionManager sends each record from ORDERS to INVOICES
// and PARCELS, and commits the offsets in the same transaction. Every 100th order makes its
// batch fail once, after the records were sent. Runs until standard input is closed.

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

public class Relay {
    static final Set<String> failed = ConcurrentHashMap.newKeySet();

    public static void main(String[] args) throws IOException {
        DefaultKafkaProducerFactory<String, String> producers = new DefaultKafkaProducerFactory<>(
            // After a crash, the application may have to wait this long: it cannot read or start a
            // transaction until the earlier transactions with pending offsets have ended.
            Map.of("bootstrap.servers", args[0], "transaction.timeout.ms", "8000"), new StringSerializer(), new StringSerializer());
        producers.setTransactionIdPrefix(args[1] + "-");
        KafkaTemplate<String, String> template = new KafkaTemplate<>(producers);

        ContainerProperties properties = new ContainerProperties(args[2]);
        properties.setGroupId(args[1]);
        properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
        properties.setMessageListener((BatchMessageListener<String, String>) orders -> {
            for (ConsumerRecord<String, String> order : orders) {
                template.send(args[3], order.value(), order.value()); // distinct keys spread the records over all partitions
                template.send(args[4], order.value(), order.value());
            }
            failOnce(orders);
        });
        ConcurrentMessageListenerContainer<String, String> container = new ConcurrentMessageListenerContainer<>(
            new DefaultKafkaConsumerFactory<>(
                Map.of("bootstrap.servers", args[0], "auto.offset.reset", "earliest", "isolation.level", "read_committed",
                    "session.timeout.ms", "6000"),
                new StringDeserializer(), new StringDeserializer()),
            properties);
        container.setConcurrency(3);
        container.setAfterRollbackProcessor(new DefaultAfterRollbackProcessor<>(new FixedBackOff(0, FixedBackOff.UNLIMITED_ATTEMPTS)));
        container.start();
        while (System.in.read() >= 0) { }
        container.stop();
        producers.destroy();
    }

    static void failOnce(List<ConsumerRecord<String, String>> orders) {
        boolean fails = false;
        for (ConsumerRecord<String, String> order : orders) {
            fails |= Integer.parseInt(order.value()) % 100 == 0 && failed.add(order.value());
        }
        if (fails) {
            throw new IllegalStateException("simulated failure");
        }
    }
}
