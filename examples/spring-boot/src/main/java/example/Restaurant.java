package example;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;

/** An application that knows nothing about brolga. */
@SpringBootApplication
public class Restaurant {
    final BlockingQueue<String> cooked = new LinkedBlockingQueue<>();

    public static void main(String[] arguments) {
        SpringApplication.run(Restaurant.class, arguments);
    }

    @Bean
    NewTopic orders() {
        return TopicBuilder.name("orders").partitions(3).replicas(3).config("min.insync.replicas", "2").build();
    }

    @KafkaListener(topics = "orders")
    void cook(String order) {
        cooked.add(order);
    }
}
