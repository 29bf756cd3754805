# Alerts for Prometheus (rule_files). They work for Apache Kafka behind jmx_exporter too, except
# the group "brolga". docs/operate/monitoring.md says what to do.
groups:
  - name: kafka
    rules:
      - alert: KafkaNodeDown
        expr: up{job="brolga"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"

      - alert: KafkaNoActiveController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster has {{ $value }} active controllers"
          description: "Topics cannot be changed and no leader can be elected."

      - alert: KafkaPartitionsOffline
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "Nobody can read or write them until a replica in sync is back."

      - alert: KafkaPartitionsBelowMinISR
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have fewer replicas in sync than min.insync.replicas"
          description: "Producers with acks=all are refused."

      - alert: KafkaPartitionsUnderReplicated
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have replicas that are not in sync"
          description: "One more failure may take them offline."

      - alert: KafkaBrokerFenced
        expr: max(kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} brokers are registered and do not serve"

      - alert: KafkaLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost {{ $value }} data directories"
          description: "Its log names them. Repair the disk and start the broker again."

      - alert: KafkaUncleanElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A replica that was not in sync became a leader: records may be lost"

      - alert: KafkaProduceSlow
        expr: kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"} > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One produce request in a hundred takes {{ $value }} ms on {{ $labels.instance }}"

      - alert: KafkaCompactionStuck
        expr: sum by (instance) (kafka_log_logcleanermanager_uncleanable_partitions_count) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot compact {{ $value }} partitions"

      - alert: KafkaFileDescriptorsRunOut
        expr: process_open_fds{job="brolga"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"

  - name: brolga
    rules:
      - alert: BrolgaDiskFillingUp
        expr: brolga_log_dir_usable_bytes < 0.1 * brolga_log_dir_total_bytes or predict_linear(brolga_log_dir_usable_bytes[1h], 4 * 3600) < brolga_log_dir_reserve_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} is running out of space"

      - alert: BrolgaDiskFull
        expr: brolga_log_dir_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} is full, and produce requests are rejected"

      - alert: BrolgaCommittedRecordsLost
        expr: increase(brolga_replica_committedtruncations_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} had to drop committed records that its leader does not have"

      - alert: BrolgaCorruptionFound
        expr: increase(brolga_replica_corruptions_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found a corrupt batch"
          description: "The disk may be failing. The log of the broker names the file."

      - alert: BrolgaReplicaCorrupt
        expr: brolga_replica_corrupt_replicas > 0
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a corrupt replica that has not been repaired"
          description: "Without an intact in-sync replica, consumers of the partition fail with CORRUPT_MESSAGE."

      - alert: BrolgaLogDamaged
        expr: increase(brolga_replica_salvagedlogs_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found a damaged log and goes on with what is left of it"
          description: "The disk may be failing. The log of the broker names the partition."

      - alert: BrolgaCertificateExpiring
        expr: brolga_server_certificate_expiry_timestamp_seconds - time() < 14 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} expires in less than 14 days"
          description: "Replace the key store, or run brolga secure again. The node reloads it within ten seconds."
