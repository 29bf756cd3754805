import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Makes the mistakes in docs/reference/client-errors.md, and prints the errors. */
public class Mistakes {
  static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  interface Mistake<T> {
    void make(T client) throws Exception;
  }

  static <T extends AutoCloseable> void report(T client, Mistake<T> mistake) {
    try (client) {
      mistake.make(client);
    } catch (Exception e) {
      System.out.println(e);
      return;
    }
    throw new AssertionError("the mistake caused no error");
  }

  static Map<String, Object> config(String... settings) {
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", System.getenv("BROLGA_BOOTSTRAP_SERVER")));
    for (var setting : settings) {
      var parts = setting.split("=", 2);
      config.put(parts[0], parts[1]);
    }
    return config;
  }

  static String[] login(String password) {
    return new String[] {
      "bootstrap.servers=" + System.getenv("SASL"), "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-512", "group.id=denied",
      "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=alice password=" + password + ";"
    };
  }

  static Producer<String, String> producer(String... settings) {
    return new KafkaProducer<>(config(settings), new StringSerializer(), new StringSerializer());
  }

  static Consumer<String, String> consumer(String... settings) {
    return new KafkaConsumer<>(config(settings), new StringDeserializer(), new StringDeserializer());
  }

  public static void main(String[] args) {
    var tea = new ProducerRecord<String, String>("orders", "tea");
    report(producer("bootstrap.servers=127.0.0.1:1", "max.block.ms=5000"), p -> p.send(tea).get());
    report(Admin.create(config("bootstrap.servers=127.0.0.1:1", "request.timeout.ms=1000", "default.api.timeout.ms=1000")),
        a -> a.listTopics().names().get());
    report(consumer(login("wrong")), c -> c.partitionsFor("orders"));
    report(consumer(login("secret")), c -> c.partitionsFor("orders"));
    report(consumer(login("secret")), c -> c.committed(Set.of(ORDERS)));

    report(producer("max.request.size=5000000"), p -> p.send(new ProducerRecord<>("orders", "x".repeat(2_000_000))).get());
    report(producer(), p -> p.send(new ProducerRecord<>("compacted", "no key")).get());
    report(producer(), p -> p.send(new ProducerRecord<>("orders", 0, System.currentTimeMillis() * 1000, "key", "microseconds")).get());
    report(producer("transactional.id=shared"), p -> {
      p.initTransactions();
      p.beginTransaction();
      p.send(tea).get();
      try (var successor = producer("transactional.id=shared")) {
        successor.initTransactions();
      }
      p.commitTransaction();
    });

    report(consumer("group.id=slow", "max.poll.interval.ms=3000", "auto.offset.reset=earliest", "enable.auto.commit=false"), c -> {
      c.subscribe(List.of("orders"));
      c.poll(TIMEOUT);
      while (true) {
        c.commitSync();
        Thread.sleep(100);
      }
    });
    report(consumer("auto.offset.reset=none"), c -> {
      c.assign(List.of(ORDERS));
      c.seek(ORDERS, 1000);
      c.poll(TIMEOUT);
    });
    report(consumer("group.id=new", "auto.offset.reset=none"), c -> {
      c.assign(List.of(ORDERS));
      c.poll(TIMEOUT);
    });

    report(Admin.create(config()), a -> a.describeTopics(List.of("typo")).allTopicNames().get());
    report(Admin.create(config()), a -> a.createTopics(List.of(new NewTopic("replicated", 1, (short) 5))).all().get());
    report(Admin.create(config()), a -> a.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get());
  }
}
