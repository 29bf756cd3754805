import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * Starts an image with each Testcontainers Kafka class, in each mode, and produces a record.
 * Usage: Containers NAME. The image needs the tags 7.6.0 and 7.3.0, because the legacy class
 * treats the tag as a Confluent version and starts versions before 7.4 differently.
 */
public class Containers {
    private static String name;

    public static void main(String[] args) throws Exception {
        name = args[0];
        for (String apache : new String[] {"apache/kafka", "apache/kafka-native"}) {
            KafkaContainer kafka = new KafkaContainer(image("7.6.0", apache));
            use(apache, kafka, kafka::getBootstrapServers);
        }
        ConfluentKafkaContainer confluent = new ConfluentKafkaContainer(image("7.6.0", "confluentinc/cp-kafka"));
        use("confluentinc/cp-kafka", confluent, confluent::getBootstrapServers);
        older("ZooKeeper", older("7.6.0"));
        older("KRaft", older("7.6.0").withKraft());
        older("KRaft before 7.4", older("7.3.0").withKraft());
    }

    private static DockerImageName image(String tag, String as) {
        return DockerImageName.parse(name + ":" + tag).asCompatibleSubstituteFor(as);
    }

    /** The legacy class, which was the only one before Testcontainers 1.20. */
    @SuppressWarnings("deprecation")
    private static org.testcontainers.containers.KafkaContainer older(String tag) {
        return new org.testcontainers.containers.KafkaContainer(image(tag, "confluentinc/cp-kafka"));
    }

    @SuppressWarnings("deprecation")
    private static void older(String mode, org.testcontainers.containers.KafkaContainer kafka) throws Exception {
        use(mode, kafka, kafka::getBootstrapServers);
    }

    private static void use(String as, GenericContainer<?> container, Supplier<String> servers) throws Exception {
        long begin = System.nanoTime();
        try (container) {
            container.start();
            long millis = (System.nanoTime() - begin) / 1_000_000;
            Map<String, Object> settings = Map.of("bootstrap.servers", servers.get());
            try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                System.out.println(as + ": " + producer.send(new ProducerRecord<>("t", "v")).get() + " after " + millis + " ms");
            }
        }
    }
}
