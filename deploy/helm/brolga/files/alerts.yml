# Prometheus alerting rules for brolga. Add this file to rule_files, and scrape every node in a job
# named "brolga". Each alert links to its entry in the runbook, which the packages install in
# /usr/share/doc/brolga.
#
# Give the targets of each cluster a label "cluster" with its name. The rules also tell clusters apart by "namespace" and "service",
# which the Prometheus Operator sets. A node may be down for five minutes, so that a restart raises no alert.
groups:
  # One rule for each finding of the health model, which the console and `brolga doctor` also use.
  # The thresholds are part of the model. `brolga doctor` shows the affected resources and the cause.
  - name: health
    rules:
      - alert: KafkaClusterUnreachable
        expr: max by (cluster, namespace, service, job) (up{job="brolga"}) == 0
        for: 1m
        labels: {severity: critical, finding: cluster_unreachable}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: No node is reachable"
          description: "Start the nodes, or repair the network."
          runbook: "docs/operate/runbook.md#kafkaclusterunreachable"

      - alert: BrolgaCertificateExpired
        expr: brolga_health_finding{finding="certificate_expired"} > 0
        labels: {severity: critical, finding: certificate_expired}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A TLS certificate on {{ $labels.instance }} has expired"
          description: "Renew the certificate, or replace its authority if brolga doctor names that."
          runbook: "docs/operate/runbook.md#brolgacertificateexpired"

      # In a rolling restart, some broker may be down at every scrape. The last clause therefore restarts the timer whenever a node has
      # come back, unless that node has restarted more than three times or the alert is already firing. The rules for controllers and
      # for under-replicated partitions do the same.
      - alert: KafkaBrokerDown
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="broker_down"}) > 0 unless on (cluster, namespace, service, job) (up{job="brolga"} == 1 unless up{job="brolga"} offset 1m == 1 unless changes(up{job="brolga"}[30m]) > 6 unless on (cluster, namespace, service, job) ALERTS{alertname="KafkaBrokerDown",alertstate="firing"})
        for: 5m
        labels: {severity: critical, finding: broker_down}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} brokers are down"
          description: "Start the broker, or repair the network. If it was removed permanently, run kafka-cluster unregister."
          runbook: "docs/operate/runbook.md#kafkabrokerdown"

      - alert: KafkaNoQuorum
        expr: min by (cluster, namespace, service, job) (brolga_health_finding{finding="no_quorum"}) > 0
        for: 1m
        labels: {severity: critical, finding: no_quorum}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: There is no active controller"
          description: "Start the stopped controllers, or repair the network between them."
          runbook: "docs/operate/runbook.md#kafkanoquorum"

      - alert: KafkaNodeIsolated
        expr: brolga_health_finding{finding="no_quorum"} > 0 and on (cluster, namespace, service, job) min by (cluster, namespace, service, job) (brolga_health_finding{finding="no_quorum"}) == 0
        for: 5m
        labels: {severity: critical, finding: broker_isolated}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} is cut off from the active controller"
          description: "Restore the network between the node and the controller listeners."
          runbook: "docs/operate/runbook.md#kafkanodeisolated"

      - alert: KafkaNodeUnreachable
        expr: up{job="brolga"} == 0 unless on (cluster, namespace, service, job) max by (cluster, namespace, service, job) (brolga_health_finding{finding=~"broker_down|controller_down|no_quorum"}) == 0
        for: 5m
        labels: {severity: critical, finding: broker_unreachable}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} is not responding"
          description: "Check that the node is running and that its address is reachable."
          runbook: "docs/operate/runbook.md#kafkanodeunreachable"

      # It is only a warning if the cluster misses no node, for example because this one was decommissioned.
      - alert: KafkaNodeUnreachable
        expr: up{job="brolga"} == 0 and on (cluster, namespace, service, job) max by (cluster, namespace, service, job) (brolga_health_finding{finding=~"broker_down|controller_down|no_quorum"}) == 0
        for: 5m
        labels: {severity: warning, finding: broker_unreachable}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} cannot be scraped, but the cluster misses no node"
          description: "If the node was removed, remove it from Prometheus too. Otherwise, check metrics.listener and the firewall."
          runbook: "docs/operate/runbook.md#kafkanodeunreachable"

      - alert: KafkaLogDirectoryOffline
        expr: brolga_health_finding{finding="log_dir_offline"} > 0
        labels: {severity: critical, finding: log_dir_offline}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} has {{ $value }} offline log directories"
          description: "Check the broker's log for the I/O error, repair or replace the disk, and restart the broker."
          runbook: "docs/operate/runbook.md#kafkalogdirectoryoffline"

      # The node has exited by then, so the other brokers report this.
      - alert: BrolgaDiskFailed
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="disk_failed"}) > 0
        labels: {severity: critical, finding: disk_failed}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} brokers have shut down because a disk has failed"
          description: "Run brolga doctor for the broker and the error. Repair or replace the disk before you start the broker."
          runbook: "docs/operate/runbook.md#brolgadiskfailed"

      - alert: BrolgaDiskUnresponsive
        expr: brolga_health_finding{finding="disk_unresponsive"} > 0
        for: 1m
        labels: {severity: critical, finding: disk_unresponsive}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A disk on {{ $labels.instance }} is unresponsive"
          description: "Check the volume, the path to it and the kernel's log. A restart will not help."
          runbook: "docs/operate/runbook.md#brolgadiskunresponsive"

      - alert: BrolgaDiskFull
        expr: brolga_health_finding{finding="disk_full"} > 0
        labels: {severity: critical, finding: disk_full}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A disk on {{ $labels.instance }} is full, and produce requests are rejected"
          description: "Delete topics, reduce their retention or enlarge the disk. If it has free bytes, check its inodes and quotas."
          runbook: "docs/operate/runbook.md#brolgadiskfull"

      - alert: KafkaPartitionsOffline
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="offline_partitions"}) > 0
        for: 1m
        labels: {severity: critical, finding: offline_partitions}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} partitions are offline"
          description: "Bring their replicas back online. If they are permanently lost, run an unclean leader election."
          runbook: "docs/operate/runbook.md#kafkapartitionsoffline"

      - alert: KafkaPartitionsBelowMinISR
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="under_min_isr"}) > 0
        for: 1m
        labels: {severity: critical, finding: under_min_isr}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} partitions are below min.insync.replicas and reject produce requests with acks=all"
          description: "Bring the missing replicas back in sync."
          runbook: "docs/operate/runbook.md#kafkapartitionsbelowminisr"

      - alert: BrolgaCoordinatorFailed
        expr: brolga_health_finding{finding="coordinator_failed"} > 0
        for: 1m
        labels: {severity: critical, finding: coordinator_failed}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} cannot load a coordinator"
          description: "Its groups or transactions are unavailable. Run brolga doctor for the cause."
          runbook: "docs/operate/runbook.md#brolgacoordinatorfailed"

      - alert: BrolgaOffsetsTopicMissing
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="offsets_topic_missing"}) > 0
        for: 1m
        labels: {severity: critical, finding: offsets_topic_missing}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: __consumer_offsets cannot be created"
          description: "No consumer group can work. Compare offsets.topic.replication.factor with the number of brokers."
          runbook: "docs/operate/runbook.md#brolgaoffsetstopicmissing"

      - alert: BrolgaSchemasLost
        expr: brolga_health_finding{finding="schemas_lost"} > 0
        for: 1m
        labels: {severity: critical, finding: schemas_lost}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} reports that the schema registry has lost schemas"
          description: "The topic _schemas was deleted or has lost records. Run brolga schema export before you restart any broker."
          runbook: "docs/operate/runbook.md#brolgaschemaslost"

      - alert: BrolgaRebuildBlocked
        expr: brolga_health_finding{finding="rebuild_blocked"} > 0
        for: 1m
        labels: {severity: warning, finding: rebuild_blocked}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} cannot rebuild a replica"
          description: "Run brolga doctor for the cause. Usually the disk has no space for a second copy of the partition."
          runbook: "docs/operate/runbook.md#brolgarebuildblocked"

      - alert: BrolgaLostRecordsKept
        expr: brolga_health_finding{finding="lost_records"} > 0
        for: 1m
        labels: {severity: warning, finding: lost_records}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} keeps copies of records that were removed from a log"
          description: "Run brolga doctor to list the files. Read and then delete them."
          runbook: "docs/operate/runbook.md#brolgalostrecordskept"

      - alert: BrolgaRemoteDataLost
        expr: brolga_health_finding{finding="remote_data_lost"} > 0
        for: 1m
        labels: {severity: critical, finding: remote_data_lost}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} has found missing or corrupt remote data"
          description: "Run brolga storage repair, which shows what can be recovered."
          runbook: "docs/operate/runbook.md#brolgaremotedatalost"

      - alert: BrolgaStorageUnavailable
        expr: brolga_health_finding{finding="storage_unavailable"} > 0
        for: 5m
        labels: {severity: critical, finding: storage_unavailable}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} cannot access the object store"
          description: "Run brolga storage check. Local disks fill up until the store is available again."
          runbook: "docs/operate/runbook.md#brolgastorageunavailable"

      - alert: BrolgaDiskSlow
        expr: brolga_health_finding{finding="disk_slow"} > 0
        for: 1m
        labels: {severity: warning, finding: disk_slow}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A disk on {{ $labels.instance }} is slow"
          description: "Writes with acks=all wait for it. Check the volume for exhausted IOPS or burst credits, and for other programs that use it."
          runbook: "docs/operate/runbook.md#brolgadiskslow"

      - alert: BrolgaBrokerFlapping
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="broker_flapping"}) > 0
        labels: {severity: warning, finding: broker_flapping}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} brokers keep leaving the cluster"
          description: "Run brolga doctor for the broker. Look for a disk that stalls, pauses, crashes and packet loss."
          runbook: "docs/operate/runbook.md#brolgabrokerflapping"

      - alert: BrolgaFollowerSlow
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="follower_slow"}) > 0
        for: 1m
        labels: {severity: warning, finding: follower_slow}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Writes with acks=all are waiting for a slow follower"
          description: "Run brolga doctor for the broker. Check it for pauses, CPU limits, a slow disk and a slow network."
          runbook: "docs/operate/runbook.md#brolgafollowerslow"

      # A node cannot judge its own clock, so this compares it with that of Prometheus. The node reads it at some time during the scrape.
      - alert: BrolgaClockSkew
        expr: abs(brolga_server_time_seconds - timestamp(brolga_server_time_seconds)) > on (cluster, namespace, service, job, instance) (scrape_duration_seconds + 2)
        for: 1m
        labels: {severity: warning, finding: clock_skew}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: The clock of {{ $labels.instance }} differs from that of Prometheus by {{ $value | humanizeDuration }}"
          description: "Synchronize the clocks. If all nodes have this alert, check the clock of Prometheus."
          runbook: "docs/operate/runbook.md#brolgaclockskew"

      - alert: KafkaControllerDown
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="controller_down"}) > 0 unless on (cluster, namespace, service, job) (up{job="brolga"} == 1 unless up{job="brolga"} offset 1m == 1 unless changes(up{job="brolga"}[30m]) > 6 unless on (cluster, namespace, service, job) ALERTS{alertname="KafkaControllerDown",alertstate="firing"})
        for: 5m
        labels: {severity: warning, finding: controller_down}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} controllers are down or lagging"
          description: "Start the controller, or repair its network."
          runbook: "docs/operate/runbook.md#kafkacontrollerdown"

      - alert: KafkaBrokerFenced
        expr: brolga_health_finding{finding="broker_fenced"} > 0
        for: 5m
        labels: {severity: warning, finding: broker_fenced}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} is running but fenced"
          description: "Check the broker's log and its connection to the controllers."
          runbook: "docs/operate/runbook.md#kafkabrokerfenced"

      # The gauge ignores the new replicas of a rebalance or a decommission, which the finding counts without DESCRIBE on the cluster.
      - alert: KafkaPartitionsUnderReplicated
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="under_replicated"}) > 0 unless sum by (cluster, namespace, service, job) (kafka_server_replicamanager_underreplicatedpartitions) == 0 unless on (cluster, namespace, service, job) (up{job="brolga"} == 1 unless up{job="brolga"} offset 1m == 1 unless changes(up{job="brolga"}[30m]) > 6 unless on (cluster, namespace, service, job) ALERTS{alertname="KafkaPartitionsUnderReplicated",alertstate="firing"})
        for: 10m
        labels: {severity: warning, finding: under_replicated}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} partitions are under-replicated"
          description: "Run brolga doctor. Unless it names a throttle, check the logs, disks and network of the brokers that are missing from the ISR."
          runbook: "docs/operate/runbook.md#kafkapartitionsunderreplicated"

      - alert: BrolgaDiskLow
        expr: brolga_health_finding{finding="disk_low"} > 0
        for: 1m
        labels: {severity: warning, finding: disk_low}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A disk on {{ $labels.instance }} is low on space"
          description: "Delete topics, reduce their retention or enlarge the disk."
          runbook: "docs/operate/runbook.md#brolgadisklow"

      - alert: BrolgaMemoryLimit
        expr: brolga_health_finding{finding="memory_limit"} > 0
        for: 1m
        labels: {severity: warning, finding: memory_limit}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} is near a memory limit, or has rejected requests because of one"
          description: "Run brolga doctor, which names the limit, the user or topic that uses the most, and a remedy."
          runbook: "docs/operate/runbook.md#brolgamemorylimit"

      - alert: BrolgaUploadsLagging
        expr: brolga_health_finding{finding="uploads_lagging"} > 0
        for: 5m
        labels: {severity: warning, finding: uploads_lagging}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Tiered storage is lagging on {{ $labels.instance }}"
          description: "Run brolga storage status, and check the bandwidth to the store."
          runbook: "docs/operate/runbook.md#brolgauploadslagging"

      - alert: BrolgaStorageGCSuspended
        expr: brolga_health_finding{finding="storage_gc_suspended"} > 0
        for: 15m
        labels: {severity: warning, finding: storage_gc_suspended}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Garbage collection of the object store has stopped"
          description: "Run brolga storage status for the cause."
          runbook: "docs/operate/runbook.md#brolgastoragegcsuspended"

      - alert: BrolgaMirrorFailed
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="mirror_failed"}) > 0
        labels: {severity: warning, finding: mirror_failed}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A mirrored topic has failed permanently"
          description: "Run brolga mirror status for the cause."
          runbook: "docs/operate/runbook.md#brolgamirrorfailed"

      - alert: BrolgaMirrorSourceWritten
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="mirror_source_written"}) > 0
        labels: {severity: warning, finding: mirror_source_written}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A producer still writes to the source of a promoted topic"
          description: "Run brolga mirror status for the cause."
          runbook: "docs/operate/runbook.md#brolgamirrorsourcewritten"

      - alert: BrolgaMirrorStalled
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="mirror_stalled"}) > 0
        for: 5m
        labels: {severity: warning, finding: mirror_stalled}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A mirror cannot copy from its source"
          description: "Run brolga mirror status for the cause."
          runbook: "docs/operate/runbook.md#brolgamirrorstalled"

      - alert: BrolgaMirrorIncomplete
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="mirror_incomplete"}) > 0
        for: 5m
        labels: {severity: warning, finding: mirror_incomplete}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A mirror has a topic that is not copied or not verified"
          description: "Run brolga mirror status for the cause."
          runbook: "docs/operate/runbook.md#brolgamirrorincomplete"

      - alert: BrolgaMirrorLagging
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="mirror_lagging"}) > 0
        for: 1m
        labels: {severity: warning, finding: mirror_lagging}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A mirrored topic is far behind its source"
          description: "Run brolga mirror status for the cause."
          runbook: "docs/operate/runbook.md#brolgamirrorlagging"

      - alert: BrolgaMirrorOffsetsStale
        expr: max by (cluster, namespace, service, job, mirror, topic) (brolga_mirror_offsets_blocked > 0 and on (cluster, namespace, service, job) brolga_health_finding{finding="mirror_offsets_stale"} > 0 or on (cluster, namespace, service, job) brolga_health_finding{finding="mirror_offsets_stale"} > 0)
        labels: {severity: warning, finding: mirror_offsets_stale}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A mirror has not stored group offsets for five minutes{{ with $labels.topic }} because of topic {{ . }}{{ end }}"
          description: "Run brolga mirror status for the cause."
          runbook: "docs/operate/runbook.md#brolgamirroroffsetsstale"

      - alert: BrolgaBackupOverdue
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="backup_overdue"}) > 0
        for: 5m
        labels: {severity: warning, finding: backup_overdue}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: The cluster has no recent, complete backup"
          description: "Run brolga doctor for the cause."
          runbook: "docs/operate/runbook.md#brolgabackupoverdue"

      - alert: BrolgaBackupDamaged
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="backup_damaged"}) > 0
        labels: {severity: warning, finding: backup_damaged}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} backups have missing or corrupt objects"
          description: "Take and verify a new backup, then delete the damaged ones."
          runbook: "docs/operate/runbook.md#brolgabackupdamaged"

      - alert: BrolgaRestoreFailing
        expr: brolga_health_finding{finding="restore_failing"} > 0
        for: 5m
        labels: {severity: warning, finding: restore_failing}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} cannot download or copy restored records"
          description: "Run brolga restore status for the cause."
          runbook: "docs/operate/runbook.md#brolgarestorefailing"

      - alert: BrolgaRestoreUnfinished
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="restore_unfinished"}) > 0
        for: 1h
        labels: {severity: warning, finding: restore_unfinished}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Retention is suspended for {{ $value }} restored topics"
          description: "Check the applications, then run brolga restore finish."
          runbook: "docs/operate/runbook.md#brolgarestoreunfinished"

      - alert: BrolgaTablesNotResumed
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="tables_not_resumed"}) > 0
        for: 1h
        labels: {severity: warning, finding: tables_not_resumed}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Restored topics are no longer copied to their tables"
          description: "Run brolga doctor for the topics. Resume each table, or set table.enable=false."
          runbook: "docs/operate/runbook.md#brolgatablesnotresumed"

      - alert: BrolgaLazyCopy
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="lazy_copy"}) > 0
        for: 1h
        labels: {severity: warning, finding: lazy_copy}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: The cluster is a lazy copy, and depends on a backup that may expire"
          description: "Use it only for tests, or restore the backup again without --lazy."
          runbook: "docs/operate/runbook.md#brolgalazycopy"

      - alert: BrolgaCertificateExpiring
        expr: brolga_health_finding{finding="certificate_expiring"} > 0
        labels: {severity: warning, finding: certificate_expiring}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A TLS certificate on {{ $labels.instance }} expires within 14 days"
          description: "Renew the certificate, or replace its authority if brolga doctor names that."
          runbook: "docs/operate/runbook.md#brolgacertificateexpiring"

      - alert: KafkaGroupBlocked
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="group_blocked"}) > 0
        labels: {severity: warning, finding: group_blocked}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} consumer groups are blocked by an open transaction"
          description: "The transaction is hanging, or older than the group's lag.warning.ms. Run brolga doctor to see which."
          runbook: "docs/operate/runbook.md#kafkagroupblocked"

      # One alert covers both findings, because a consumer that keeps crashing alternates between them.
      - alert: KafkaGroupLate
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="group_late"} + ignoring (finding) brolga_health_finding{finding="group_late_without_members"}) > 0
        labels: {severity: warning, finding: group_late}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} groups have left records uncommitted for longer than their lag.warning.ms"
          description: "Run brolga doctor to see the groups, the partitions and the members."
          runbook: "docs/operate/runbook.md#kafkagrouplate"

      - alert: BrolgaQueueRetentionShort
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_retention_short"}) > 0
        labels: {severity: warning, finding: queue_retention_short}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups may lose delayed records to retention"
          description: "Raise the topic's retention.ms, or shorten the group's share.delivery.delay.ms."
          runbook: "docs/operate/runbook.md#brolgaqueueretentionshort"

      - alert: BrolgaQueueRecordsDropped
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_records_dropped"}) > 0
        labels: {severity: warning, finding: queue_records_dropped}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups dropped records"
          description: "brolga doctor names the reason. Raise the topic's retention, or give the group a working dead-letter topic."
          runbook: "docs/operate/runbook.md#brolgaqueuerecordsdropped"

      - alert: BrolgaQueueDeadLettersWaiting
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_dead_letters_waiting"}) > 0
        for: 1m
        labels: {severity: warning, finding: queue_dead_letters_waiting}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups cannot store dead letters"
          description: "Run brolga doctor to see what is wrong with the dead-letter topic, and how to repair it."
          runbook: "docs/operate/runbook.md#brolgaqueuedeadletterswaiting"

      - alert: BrolgaQueueDeadLettersUncopied
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_dead_letters_uncopied"}) > 0
        labels: {severity: warning, finding: queue_dead_letters_uncopied}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups stored dead letters without copies of their records"
          description: "Run brolga doctor to see which ACL prevents the copies, and redrive the letters before the originals expire."
          runbook: "docs/operate/runbook.md#brolgaqueuedeadlettersuncopied"

      - alert: BrolgaQueueDeadLetters
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_dead_letters"}) > 0
        labels: {severity: warning, finding: queue_dead_letters}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups dead-lettered records that ran out of attempts"
          description: "Find out why the members fail, and then redrive the dead letters."
          runbook: "docs/operate/runbook.md#brolgaqueuedeadletters"

      - alert: BrolgaQueueAttemptsUsed
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_attempts_used"}) > 0
        labels: {severity: warning, finding: queue_attempts_used}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups kept retrying records that have used their attempts"
          description: "Run brolga doctor to see which record holds up its key, and when it will be dead-lettered."
          runbook: "docs/operate/runbook.md#brolgaqueueattemptsused"

      - alert: BrolgaQueueWindowFull
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_window_full"}) > 0
        for: 1m
        labels: {severity: warning, finding: queue_window_full}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups filled the in-flight window with waiting records"
          description: "Find out why the members release records, or which record blocks its key."
          runbook: "docs/operate/runbook.md#brolgaqueuewindowfull"

      - alert: BrolgaQueueKeyBacklog
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_key_backlog"}) > 0
        for: 1m
        labels: {severity: warning, finding: queue_key_backlog}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups built up a large backlog behind a key"
          description: "Run brolga doctor to see which record blocks the most others."
          runbook: "docs/operate/runbook.md#brolgaqueuekeybacklog"

      - alert: BrolgaQueueKeysUnreadable
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="queue_keys_unreadable"}) > 0
        for: 1m
        labels: {severity: warning, finding: queue_keys_unreadable}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} share groups stopped at a batch whose keys cannot be read"
          description: "Skip the batch, or deliver it without order."
          runbook: "docs/operate/runbook.md#brolgaqueuekeysunreadable"

      - alert: BrolgaTableBlocked
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="table_blocked"}) > 0
        for: 1m
        labels: {severity: warning, finding: table_blocked}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Copying to a table is blocked"
          description: "Run brolga doctor for the cause, or read the log of a standalone writer."
          runbook: "docs/operate/runbook.md#brolgatableblocked"

      - alert: BrolgaTableBehind
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="table_behind"}) > 0
        for: 1m
        labels: {severity: warning, finding: table_behind}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A table is behind its topic"
          description: "Run brolga doctor for the cause, or read the log of a standalone writer."
          runbook: "docs/operate/runbook.md#brolgatablebehind"

      - alert: BrolgaTableGaps
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="table_gaps"}) > 0
        for: 1m
        labels: {severity: warning, finding: table_gaps}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Records were deleted before they were copied to a table"
          description: "Run brolga doctor for the cause, or read the log of a standalone writer."
          runbook: "docs/operate/runbook.md#brolgatablegaps"

      - alert: BrolgaTableLost
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="table_lost"}) > 0
        for: 1m
        labels: {severity: warning, finding: table_lost}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: A table has vanished, and its writer has begun a new one"
          description: "Run brolga doctor for the cause, or read the log of a standalone writer."
          runbook: "docs/operate/runbook.md#brolgatablelost"

      - alert: BrolgaTableMaintenanceFailing
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="table_maintenance_failing"}) > 0
        for: 15m
        labels: {severity: warning, finding: table_maintenance_failing}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: The maintenance of a table is failing"
          description: "Run brolga doctor for the cause, or read the log of a standalone writer."
          runbook: "docs/operate/runbook.md#brolgatablemaintenancefailing"

      - alert: BrolgaWritesRejected
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="writes_rejected"}) > 0
        for: 5m
        labels: {severity: warning, finding: writes_rejected}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: writes to {{ $value }} topics keep being rejected"
          description: "Run brolga client-errors to find the producer and the setting to change."
          runbook: "docs/operate/runbook.md#brolgawritesrejected"

      - alert: KafkaConnectorFailed
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="connector_failed"}) > 0
        labels: {severity: warning, finding: connector_failed}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $value }} connectors have failed"
          description: "Read the stack trace in the connector's status, fix the cause and restart the failed tasks."
          runbook: "docs/operate/runbook.md#kafkaconnectorfailed"

      - alert: KafkaConnectUnreachable
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="connect_unreachable"}) > 0
        for: 1m
        labels: {severity: warning, finding: connect_unreachable}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Kafka Connect is unreachable"
          description: "Start the Connect workers, or correct console.connect.urls."
          runbook: "docs/operate/runbook.md#kafkaconnectunreachable"

      - alert: BrolgaNotificationsFailing
        expr: max by (cluster, namespace, service, job) (brolga_health_finding{finding="notifications_failing"}) > 0
        for: 5m
        labels: {severity: warning, finding: notifications_failing}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: The console cannot deliver its notifications"
          description: "Check console.webhook.url, the receiver and the network between them."
          runbook: "docs/operate/runbook.md#brolganotificationsfailing"

      - alert: BrolgaStatusUnknown
        expr: brolga_health_finding{finding="status_unknown"} > 0
        for: 5m
        labels: {severity: warning, finding: status_unknown}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} lacks current data for some health checks"
          description: "Resolve any other findings first, then check the brokers for overload and slow disks."
          runbook: "docs/operate/runbook.md#brolgastatusunknown"

  # Events, trends and process limits, which are not part of the health model.
  - name: operations
    rules:
      # With service discovery, a cluster whose pods are all deleted or pending has no targets that could be down.
      - alert: KafkaClusterMissing
        expr: group by (cluster, namespace, service, job) (last_over_time(up{job="brolga"}[1d])) unless on (cluster, namespace, service, job) up{job="brolga"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: Prometheus finds no node to scrape"
          description: "Check that the nodes exist. If the cluster was removed on purpose, silence this alert for a day."
          runbook: "docs/operate/runbook.md#kafkaclustermissing"

      - alert: KafkaNodeRestarting
        expr: changes(process_start_time_seconds{job="brolga"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} has restarted {{ $value }} times in 30 minutes"
          runbook: "docs/operate/runbook.md#kafkanoderestarting"

      - alert: BrolgaServiceUnreachable
        expr: up{job=~"brolga-(console|schema-registry|http-proxy|table-writer)"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.job }} is not responding{{ with $labels.instance }} on {{ . }}{{ end }}"
          runbook: "docs/operate/runbook.md#brolgaserviceunreachable"

      # increase() misses what a process counts before its first scrape, such as damage found at startup. The rules for rare events
      # therefore also report a count that Prometheus had not seen ten minutes ago, and any count of a process that has just started.
      - alert: KafkaUncleanElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0 or (kafka_controller_controllerstats_uncleanleaderelections_total > 0 unless kafka_controller_controllerstats_uncleanleaderelections_total == last_over_time(kafka_controller_controllerstats_uncleanleaderelections_total[1d] offset 10m)) or (kafka_controller_controllerstats_uncleanleaderelections_total > 0 and time() - process_start_time_seconds < 600)
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: An out-of-sync replica was elected leader; records may have been lost"
          runbook: "docs/operate/runbook.md#kafkauncleanelection"

      - alert: KafkaProduceSlow
        expr: kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"} > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: The p99 produce latency on {{ $labels.instance }} is {{ $value }} ms"
          runbook: "docs/operate/runbook.md#kafkaproduceslow"

      - alert: KafkaCompactionStuck
        expr: sum by (cluster, namespace, service, job, instance) (kafka_log_logcleanermanager_uncleanable_partitions_count) > 0
        for: 10m
        labels: {severity: warning, finding: compaction_stuck}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} cannot compact {{ $value }} partitions"
          runbook: "docs/operate/runbook.md#kafkacompactionstuck"

      - alert: KafkaFileDescriptorsHigh
        expr: process_open_fds{job="brolga"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} is using {{ $value | humanizePercentage }} of its file descriptors"
          runbook: "docs/operate/runbook.md#kafkafiledescriptorshigh"

      - alert: BrolgaDiskFillingUp
        expr: predict_linear(brolga_log_dir_usable_bytes[1h], 4 * 3600) < brolga_log_dir_reserve_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.logDirectory }} on {{ $labels.instance }} is projected to be full within 4 hours"
          runbook: "docs/operate/runbook.md#brolgadiskfillingup"

      - alert: BrolgaCommittedRecordsLost
        expr: increase(brolga_replica_committedtruncations_total[10m]) > 0 or (brolga_replica_committedtruncations_total > 0 unless brolga_replica_committedtruncations_total == last_over_time(brolga_replica_committedtruncations_total[1d] offset 10m)) or (brolga_replica_committedtruncations_total > 0 and time() - process_start_time_seconds < 600)
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} truncated committed records that are missing on the leader"
          runbook: "docs/operate/runbook.md#brolgacommittedrecordslost"

      - alert: BrolgaCorruptionFound
        expr: increase(brolga_replica_corruptions_total[10m]) > 0 or (brolga_replica_corruptions_total > 0 unless brolga_replica_corruptions_total == last_over_time(brolga_replica_corruptions_total[1d] offset 10m)) or (brolga_replica_corruptions_total > 0 and time() - process_start_time_seconds < 600)
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} found a corrupt batch"
          description: "The disk may be failing. See the broker's log for the affected file."
          runbook: "docs/operate/runbook.md#brolgacorruptionfound"

      - alert: BrolgaReplicaCorrupt
        expr: brolga_replica_corrupt_replicas > 0
        for: 30m
        labels: {severity: critical, finding: replica_corrupt}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} has a corrupt replica that has not been repaired"
          description: "Without an intact in-sync replica, consumers of the partition fail with CORRUPT_MESSAGE."
          runbook: "docs/operate/runbook.md#brolgareplicacorrupt"

      - alert: BrolgaLogDamaged
        expr: increase(brolga_replica_salvagedlogs_total[10m]) > 0 or (brolga_replica_salvagedlogs_total > 0 unless brolga_replica_salvagedlogs_total == last_over_time(brolga_replica_salvagedlogs_total[1d] offset 10m)) or (brolga_replica_salvagedlogs_total > 0 and time() - process_start_time_seconds < 600)
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: {{ $labels.instance }} found a damaged log and recovered its readable records"
          description: "The disk may be failing. See the broker's log for the affected partition."
          runbook: "docs/operate/runbook.md#brolgalogdamaged"

      - alert: BrolgaSchemaRegistryReadOnly
        expr: brolga_schema_registry_read_only > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.cluster $labels.namespace $labels.job }}: The schema registry on {{ $labels.instance }} rejects changes because of the state of its topic"
          description: "Producers with a new schema fail. The log of that process names the cause and the fix."
          runbook: "docs/operate/runbook.md#brolgaschemaregistryreadonly"
