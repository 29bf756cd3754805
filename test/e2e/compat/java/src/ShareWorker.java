// A share group member that runs until standard input is closed:
//
//   ShareWorker ADDRESS GROUP TOPIC [key=value]
//
// It prints the partition, offset, delivery count and value of each record. The first word of the
// value selects the action: release, reject, renew (once, then accept), lock (print the lock duration
// and accept), hold (neither acknowledge nor poll again) or needs (release while the file named by the
// rest of the value exists, and print the outcome). Any other record is accepted. It also
// prints offsets that the client acknowledged without delivering a record.

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

public class ShareWorker {
    public static void main(String[] args) throws Exception {
        Properties props = new Properties();
        props.put("bootstrap.servers", args[0]);
        props.put("group.id", args[1]);
        props.put("share.acknowledgement.mode", "explicit");
        for (int i = 3; i < args.length; i++) {
            String[] kv = args[i].split("=", 2);
            props.put(kv[0], kv[1]);
        }
        AtomicBoolean open = new AtomicBoolean(true);
        Thread reader = new Thread(() -> {
            try {
                while (System.in.read() >= 0) { }
            } catch (java.io.IOException e) {
                // treat as end of input
            }
            open.set(false);
        });
        reader.setDaemon(true);
        reader.start();
        try (KafkaShareConsumer<String, String> consumer = new KafkaShareConsumer<>(props, new StringDeserializer(), new StringDeserializer())) {
            Set<String> seen = new HashSet<>();
            consumer.setAcknowledgementCommitCallback((offsets, error) -> {
                offsets.forEach((p, all) -> all.forEach(o -> {
                    if (seen.add(p.partition() + "\t" + o)) System.out.println("no record\t" + p.partition() + "\t" + o);
                }));
                if (error != null) System.out.println("refused\t" + error.getClass().getSimpleName() + "\t" + offsets);
            });
            consumer.subscribe(List.of(args[2]));
            List<ConsumerRecord<String, String>> renewed = new ArrayList<>();
            boolean holds = false;
            while (open.get()) {
                if (holds) {
                    Thread.sleep(50);
                    continue;
                }
                for (ConsumerRecord<String, String> r : consumer.poll(Duration.ofMillis(100))) {
                    seen.add(r.partition() + "\t" + r.offset());
                    System.out.println("record\t" + r.partition() + "\t" + r.offset() + "\t" + r.deliveryCount().orElse((short) 0) + "\t" + r.value());
                    String word = r.value().split(" ")[0];
                    if (word.equals("lock")) System.out.println("locked for " + consumer.acquisitionLockTimeoutMs().orElse(0) + " ms");
                    if (word.equals("renew") && renewed.stream().noneMatch(x -> x.offset() == r.offset() && x.partition() == r.partition())) {
                        consumer.acknowledge(r, AcknowledgeType.RENEW);
                        renewed.add(r);
                    } else if (word.equals("hold")) {
                        holds = true;
                    } else if (word.equals("needs")) {
                        boolean down = new java.io.File(r.value().substring("needs ".length())).exists();
                        System.out.println((down ? "released\t" : "processed\t") + r.offset());
                        consumer.acknowledge(r, down ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
                    } else if (word.equals("release")) {
                        consumer.acknowledge(r, AcknowledgeType.RELEASE);
                    } else if (word.equals("reject")) {
                        consumer.acknowledge(r, AcknowledgeType.REJECT);
                    } else {
                        consumer.acknowledge(r, AcknowledgeType.ACCEPT);
                    }
                }
                for (Optional<KafkaException> error : consumer.commitSync().values()) {
                    error.ifPresent(e -> System.out.println("failed\t" + e.getClass().getSimpleName()));
                }
            }
        }
        System.out.println("left");
    }
}
