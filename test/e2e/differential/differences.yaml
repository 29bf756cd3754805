# The intended differences between a brolga broker and Apache Kafka 4.4. The differential test accepts a mismatch only if a pattern
# below matches it (see differences.go), and `make test PKG=test/repo/compatpage ARGS=-update` generates
# docs/reference/compatibility.md from the texts. Keep patterns as narrow as the difference: a wide one hides faults.

- name: failure-detection
  section: Clusters
  brolga: Failed brokers are [detected sooner](../operate/recovery.md#failover-times).
  kafka: They are detected when their session expires.
  reason: Partitions are unavailable for a shorter time.
- name: durability
  section: Clusters
  brolga: Records are [on disk](../operate/recovery.md#power-failures) before `acks=all` is acknowledged or consumers see them. `log.durability=os` restores Kafka's behavior.
  kafka: They may be only in the page cache.
  reason: A power failure loses no acknowledged record.
- name: expired-authority
  section: Clusters
  brolga: An expired certificate authority is not trusted. A node does not start if that authority issued the certificate of a listener between nodes, and the error names the expired certificate.
  kafka: The node starts, because Java does not check the dates of an authority in the trust store.
  reason: Go checks every certificate of a chain, so the nodes could not connect to each other. [Replace the authority](../operate/credentials.md#the-certificate-authority) before it expires.
- name: all-brokers-fenced
  section: Clusters
  brolga: If all brokers are fenced, Metadata lists them anyway, with no leaders and the controller ID -1. DescribeCluster still omits them or marks them as fenced.
  kafka: The list of brokers is empty.
  reason: librdkafka never reconnects after an empty list ([issue 5301](https://github.com/confluentinc/librdkafka/issues/5301)).
- name: isolated-broker
  section: Clusters
  brolga: A broker that loses contact with the controller quorum [serves only the partitions whose followers keep fetching](../operate/recovery.md#controller-failures), and `acks=1` waits for replication.
  kafka: It serves all its partitions as before.
  reason: Another broker may already lead its partitions.
- name: acks-1-during-shutdown
  section: Clusters
  brolga: While a broker [shuts down](../operate/recovery.md#stopping-a-broker), `acks=1` waits up to a second for the in-sync followers.
  kafka: It does not wait.
  reason: The next leader would discard the acknowledged records that it lacks.
- name: request-limits
  section: Clusters
  brolga: Requests have [additional size limits](limits.md#request-limits).
  kafka: Only the total size is limited.
  reason: A small request must not be able to use much memory.
- name: output-cap
  section: Clusters
  brolga: >-
    A produced batch may [decompress](limits.md#compressed-batches) to at most 64 MiB or 100 times its size, whichever is more
    (`OutputCap`). Beyond that, it gets `MESSAGE_TOO_LARGE`, on which Java's producer splits it and retries.
  kafka: The decompressed size of a batch is not limited.
  reason: A small batch must not be able to use much memory or CPU time.
- name: quotas
  section: Clusters
  brolga: Quotas throttle at an even rate, and [differ in other details](quotas.md#differences-from-kafka).
  kafka: A throttled client runs in bursts.
  reason: Latency is steadier, and large batches are still delivered.
- name: tiered-storage
  section: Clusters
  brolga: Tiered storage has [its own format and rules](tiered-storage.md#differences-from-kafka).
  kafka: A plug-in defines the format.
  reason: It is built in.
- name: backup
  section: Clusters
  brolga: >-
    The checkpoint of a [backup](../operate/backup.md) can delay `acks=all` responses by up to 100 ms, and a restored topic is not subject to
    retention until the restore is finished.
  kafka: There are no backups, and Kafka cannot read brolga's.
  reason: A backup is consistent across partitions.
- name: voters
  section: Clusters
  brolga: A voter cannot be unregistered, and its new address is stored only if the active controller can connect to it.
  kafka: Both are accepted.
  reason: Kafka has made the same changes since 4.4 (KAFKA-20865, KAFKA-20661).
- name: broker-configs
  section: Clusters
  brolga: DescribeConfigs lists additional broker keys, which the [configuration reference](configuration.md) marks.
  kafka: It lists only its own keys.
  reason: They configure features that Kafka does not have.
- name: rejected-push
  section: Clusters
  brolga: A client keeps pushing metrics after a terminating push was rejected, or after a push that decompressed to too many bytes.
  kafka: It stops permanently.
  reason: Kafka has made the same changes since 4.4 (KAFKA-20898, KAFKA-21076).
- name: client-metrics
  section: Clusters
  brolga: >-
    The APIs of [client metrics](../operate/monitoring.md#client-metrics) are advertised while a subscription exists, and clients are
    [not asked to compress them](../operate/monitoring.md#client-metrics).
  kafka: They are advertised if a plug-in is installed.
  reason: No plug-in is needed.
- name: client-certificates
  section: Clusters
  brolga: A listener that requests or requires client certificates does not start without `ssl.truststore.location`.
  kafka: It trusts the JVM's public certificate authorities.
  reason: Anyone can get a certificate from a public authority.

- name: retargeted-reassignment
  section: Clusters
  brolga: A reassignment that gets a new target also waits for the replicas that the first target added and the new one keeps.
  kafka: It treats them as original replicas.
  reason: Cancelling the reassignment restores the original replicas.

- name: delegation-tokens
  section: Clusters
  brolga: Delegation tokens have [limits and stricter expiry](authentication.md#delegation-tokens).
  kafka: Their number is unlimited.
  reason: An expired token must not keep a connection open.

- name: deleted-users
  section: Clusters
  brolga: Deleting a user's last SCRAM credential [closes its connections and removes its delegation tokens](authentication.md#deleting-a-user).
  kafka: The connections stay open, and the tokens stay valid.
  reason: A deleted user must lose access.
- name: dynamic-security-configs
  section: Clusters
  brolga: Dynamic configs for TLS, authentication and authorization are rejected, except for the key store and trust store of a listener with TLS.
  kafka: It stores most of them, including some that it does not apply, such as `ssl.client.auth`.
  reason: A protection that is shown must be applied.

- name: error-messages
  section: Errors
  brolga: Error messages may have another wording, or be present where Kafka has none.
  kafka: Some messages contain Java class names or the whole request.
  reason: Clients act on the error code. The message should tell a person what to do.
  patterns:
    - field: '.*(ErrorMessage|StatusDetail)'
- name: unknown-server-error
  section: Errors
  brolga: >-
    Invalid input gets a specific error, and the valid parts of the request are processed. A ShareFetch for a partition that the group has
    not initialized yet is served.
  kafka: An exception fails the request with `UNKNOWN_SERVER_ERROR`, for example for an ACL with the operation `ANY`.
  reason: These are bugs in Kafka.
  patterns:
    - field: '(CreateAcls|ShareFetch|ShareAcknowledge|AlterShareGroupOffsets|JoinGroup|StreamsGroupHeartbeat)\..*ErrorCode'
      kafka: UNKNOWN_SERVER_ERROR
      extent: sequence
    - {field: 'ShareFetch\.Responses.*', response: UNKNOWN_SERVER_ERROR, extent: sequence}
    - {field: 'OffsetFetch\..*ErrorCode', kafka: UNKNOWN_SERVER_ERROR, brolga: UNKNOWN_MEMBER_ID, extent: response}
- name: damaged-compression
  section: Errors
  brolga: >-
    A batch that cannot be decompressed gets `INVALID_RECORD`. So does one with bytes after its compressed stream, or with a wrong LZ4
    content checksum.
  kafka: The former usually gets `UNKNOWN_SERVER_ERROR`. Some of the latter are stored.
  reason: The error names the cause, and every client must be able to read what is stored.
  patterns:
    - field: 'Produce\..*\.ErrorCode'
      kafka: UNKNOWN_SERVER_ERROR
      brolga: INVALID_RECORD
      request: 'cut stream|foreign stream|wrong count|damaged records'
      extent: response
- name: malformed-batches
  section: Errors
  brolga: >-
    A produced batch is rejected if it has wrong offset deltas, the LogAppendTime bit, a reserved attribute bit, a repeated xerial header
    in its Snappy data, a wrong LZ4 content size or an empty LZ4 block.
  kafka: It accepts them, except for an empty block before the first record.
  reason: They are malformed, and clients may read them differently or not at all.
- name: malformed-requests
  section: Errors
  brolga: >-
    Some malformed requests, such as one that names a partition twice, get another error code. The
    [invalid input checklist](../../test/repo/lint/testdata/bad-input.md) notes these.
  kafka: It accepts some of them, and does not respond to others.
  reason: The client should learn of its mistake.
  patterns:
    - {field: 'LeaveGroup\.Members.*ErrorCode', kafka: NONE, brolga: UNKNOWN_MEMBER_ID, request: 'instance.*\} \{.*instance'}
    - field: 'Produce\..*ErrorCode'
      kafka: OUT_OF_ORDER_SEQUENCE_NUMBER
      history: 'Attributes:0x. .*TransactionalId.*\n.*PartitionResponses:\{\{[^E]'
      extent: sequence
- name: error-precedence
  section: Errors
  brolga: A request that is invalid in two ways may get the error for the other one.
  kafka: It checks the same conditions in another order.
  reason: The request fails either way. brolga validates a batch before it contacts the transaction coordinator.
  patterns:
    - field: 'Produce\..*\.ErrorCode'
      kafka: '.*_.*'
      brolga: 'INVALID_REQUIRED_ACKS|INVALID_TIMESTAMP|INVALID_RECORD|MESSAGE_TOO_LARGE|UNSUPPORTED_COMPRESSION_TYPE'
      extent: response
    - {field: 'Produce\..*\.ErrorCode', kafka: 'UNSUPPORTED_COMPRESSION_TYPE|MESSAGE_TOO_LARGE', brolga: '.*_.*', extent: response}
    - {field: 'Produce\..*\.ErrorCode', kafka: TRANSACTIONAL_ID_AUTHORIZATION_FAILED, brolga: '.*TOPIC_.*', extent: response}
    - field: 'Produce\..*\.ErrorCode'
      kafka: 'TRANSACTION_ABORTABLE|INVALID_TXN_STATE|INVALID_PRODUCER_(ID_MAPPING|EPOCH)'
      brolga: OUT_OF_ORDER_SEQUENCE_NUMBER
      extent: response
    - field: 'AddPartitionsToTxn\..*ErrorCode'
      kafka: UNKNOWN_TOPIC_OR_PARTITION
      brolga: OPERATION_NOT_ATTEMPTED
      response: AUTHORIZATION
    - field: 'JoinGroup\.ErrorCode'
      kafka: 'UNKNOWN_MEMBER_ID|FENCED_INSTANCE_ID'
      brolga: INCONSISTENT_GROUP_PROTOCOL
      request: 'Metadata:x'
      extent: sequence
    - {field: '(Incremental)?AlterConfigs\..*ErrorCode', kafka: INVALID_REQUEST, brolga: '.*_AUTHORIZATION_FAILED'}
    - {field: 'SyncGroup\.ErrorCode', kafka: INCONSISTENT_GROUP_PROTOCOL, brolga: GROUP_AUTHORIZATION_FAILED}
    - {field: 'FindCoordinator\..*ErrorCode', kafka: INVALID_REQUEST, brolga: CLUSTER_AUTHORIZATION_FAILED}
    - {field: 'Share(Acknowledge|Fetch)\..*ErrorCode', kafka: 'INVALID_REQUEST|INVALID_RECORD_STATE', brolga: 'UNKNOWN_TOPIC_.*'}
    - {field: '\w+GroupHeartbeat\.ErrorCode', kafka: UNRELEASED_INSTANCE_ID, brolga: INVALID_REQUEST}
    - {field: 'ConsumerGroupHeartbeat\.ErrorCode', kafka: '.*_.*', brolga: INVALID_REGULAR_EXPRESSION, extent: sequence}
- name: false-follower
  section: Errors
  brolga: A Fetch with a replica ID gets `CLUSTER_AUTHORIZATION_FAILED` unless it comes from that broker, even for a super user.
  kafka: A super user gets `NOT_LEADER_OR_FOLLOWER` if the ID is not that of a follower.
  reason: Only a follower may report its progress.
- name: api-versions-during-login
  section: Errors
  brolga: An ApiVersions request that follows SaslHandshake during authentication closes the connection.
  kafka: It gets `ILLEGAL_SASL_STATE` first.
  reason: Clients ask for the versions before the handshake.
- name: replica-not-available
  section: Errors
  brolga: Version 0 of Metadata reports no error for a partition that has a replica on a stopped broker.
  kafka: It reports `REPLICA_NOT_AVAILABLE`.
  reason: Later versions report no error either.
- name: old-version-codes
  section: Errors
  brolga: An old version of a request never gets an error code that was added later.
  kafka: It can get `GROUP_ID_NOT_FOUND`, `FENCED_INSTANCE_ID` or `TRANSACTION_ABORTABLE`.
  reason: Old clients do not know the code.
  patterns:
    - {field: 'OffsetCommit\..*ErrorCode', kafka: GROUP_ID_NOT_FOUND, brolga: ILLEGAL_GENERATION, request: 'Commit v[2-8] '}
    - {field: 'TxnOffsetCommit\..*ErrorCode', kafka: GROUP_ID_NOT_FOUND, brolga: ILLEGAL_GENERATION, request: 'Commit v[0-5] '}
    - field: '.*ErrorCode'
      kafka: TRANSACTION_ABORTABLE
      brolga: INVALID_TXN_STATE
      request: 'TxnOffsetCommit v[0-3] |Produce v([0-9]|10) '
    - {field: '.*ErrorCode', kafka: FENCED_INSTANCE_ID, brolga: UNKNOWN_MEMBER_ID, request: 'JoinGroup v[0-4] |SyncGroup v[0-2] '}
- name: unused-fields
  section: Errors
  brolga: >-
    Fields that an error makes meaningless may have other values. A topic without partitions, or a share partition without records, may be
    omitted or included.
  kafka: It fills in some of these fields.
  reason: Clients do not read them.
  patterns:
    - field: 'DescribeClientQuotas.Entries|Offset(Delete|Fetch).Topics|Fetch\..*\.AbortedTransactions|.*\.TopicAuthorizedOperations'
      error: '.*_.*'
    - {field: 'Produce\..*\.LogStartOffset', brolga: '-1', error: '.*_.*'}
    - {field: 'JoinGroup\.MemberId', brolga: '', error: REBALANCE_IN_PROGRESS, extent: sequence}
    - {field: 'DeleteShareGroupOffsets\..*\.TopicId', error: '.*_.*'}
    - {field: 'AlterShareGroupOffsets\..*\.TopicId', brolga: '0', response: TOPIC_AUTHORIZATION_FAILED}
    - {field: 'ShareAcknowledge\.Responses', brolga: 'null', request: 'Partitions:\{\{(PartitionIndex:1)?\}\}'}
    - {field: 'CreateTopics\..*\.Configs', kafka: '\{\}', brolga: 'null', response: TopicConfigErrorCode}
    - {field: 'AlterPartitionReassignments\.Responses', error: CLUSTER_AUTHORIZATION_FAILED}
    - {field: 'Share(Fetch|Acknowledge)\..*\.CurrentLeader\..*', kafka: '0', brolga: '-1'}
    - {field: '\w+\.(Topics|ResultsByTopicV3AndBelow)(\[.*\])?', kafka: 'absent|null', brolga: '(\{*(Name|TopicId):[^ ]*\} ?)+'}
    - {field: 'ShareFetch\.Responses(\[[^.]*)?', kafka: 'absent|null', brolga: &no-records '\{+Partitions:\{\{\}\} TopicId:[^ ]*'}
    - {field: 'ShareFetch\.Responses(\[[^.]*)?', kafka: *no-records, brolga: 'absent|null'}

- name: default-replication-factor
  section: Topics
  brolga: >-
    If no node sets `default.replication.factor`, a new topic gets one replica per registered, uncordoned broker, up to three. DescribeConfigs reports that number. In the 30 seconds after the first broker of a new cluster registers, such a creation waits until three have registered, or none has for three seconds. A single node with both roles does not wait. If only brokers set it, the highest value applies.
  kafka: >-
    The controller's value applies, and is 1 by default.
  reason: >-
    A topic should survive the loss of a disk.
- name: replica-on-stopping-broker
  section: Topics
  brolga: >-
    A broker that is shutting down gets a replica of a new partition if the other brokers are too few.
  kafka: >-
    The request fails with `INVALID_REPLICATION_FACTOR`.
  reason: >-
    Topics can be created during a rolling restart.
- name: auto-creation
  section: Topics
  brolga: A Metadata request that creates a topic returns that topic.
  kafka: It returns `UNKNOWN_TOPIC_OR_PARTITION`.
  reason: The client does not have to retry.
  patterns:
    - field: 'Metadata\..*\.ErrorCode'
      kafka: UNKNOWN_TOPIC_OR_PARTITION
      brolga: NONE
      request: 'AllowAutoTopicCreation:true'
      extent: response
- name: names-and-ids
  section: Topics
  brolga: A Metadata request may select some topics by name and others by ID.
  kafka: It ignores the names.
  reason: Every requested topic should get a result.
  patterns:
    - {field: 'Metadata\.Topics\[[^.]*', kafka: absent, request: 'Name:.*TopicId:|TopicId:.*Name:', extent: sequence}
- name: cursor
  section: Topics
  brolga: DescribeTopicPartitions continues at any cursor.
  kafka: The cursor must point to a partition of a requested topic.
  reason: The position is unambiguous.
  patterns:
    - {field: 'DescribeTopicPartitions\..*', request: Cursor, response: INVALID_REQUEST}
- name: aborted-transactions
  section: Topics
  brolga: A `read_committed` fetch lists no aborted transactions that begin after the last stable offset.
  kafka: It may list them.
  reason: The consumer needs no others.
- name: deleted-max-timestamp
  section: Topics
  brolga: If the first record with the maximum timestamp has been deleted, ListOffsets may return a later record with that timestamp, or none.
  kafka: It returns the deleted record's offset.
  reason: That record cannot be read.
  patterns:
    - {field: 'ListOffsets\..*\.Offset', request: 'Timestamp:-3', history: 'LowWatermark:'}
    - {field: 'ListOffsets\..*\.(Timestamp|LeaderEpoch)', brolga: '-1', request: 'Timestamp:-3', history: 'LowWatermark:'}
- name: deleted-in-session
  section: Topics
  brolga: A fetch session reports a deleted topic as `UNKNOWN_TOPIC_ID`.
  kafka: It reports `UNKNOWN_TOPIC_OR_PARTITION` or, once the name is used again, `INCONSISTENT_TOPIC_ID`.
  reason: Clients refresh their metadata after each of them.
  patterns:
    - field: 'Fetch\..*ErrorCode'
      kafka: 'INCONSISTENT_TOPIC_ID|UNKNOWN_TOPIC_OR_PARTITION'
      brolga: UNKNOWN_TOPIC_ID
      request: SessionId
      extent: response
- name: recreated-configs
  section: Topics
  brolga: A topic never inherits the configs of a deleted topic with the same name.
  kafka: They can reappear after a restart.
  reason: This is a bug in Kafka.
  patterns:
    - {field: 'DescribeConfigs\..*\.ConfigSource', kafka: '1', brolga: '5', history: '(?s)DeleteTopics.*restart', extent: sequence}
- name: cluster-delete
  section: Topics
  brolga: Deleting a topic needs `DELETE` on that topic.
  kafka: '`ALL` on the cluster is enough, even if an ACL of the topic denies it.'
  reason: With `allow.everyone.if.no.acl.found=true` and no ACL on the cluster, anyone could delete a topic that has ACLs.
  patterns:
    - field: 'DeleteTopics\..*ErrorCode'
      brolga: TOPIC_AUTHORIZATION_FAILED
      history: 'Operation:[26] PermissionType:3 [^}]*ResourceName:kafka-cluster'
      extent: sequence
- name: deleted-after-crash
  section: Topics
  brolga: Records that DeleteRecords has removed stay deleted if the broker is killed.
  kafka: They reappear unless it has written its periodic checkpoint.
  reason: The deletion was acknowledged.
  patterns:
    - field: '(Fetch|ListOffsets|Produce|DeleteRecords|DescribeProducers|ShareFetch|DescribeShareGroupOffsets)\..*'
      history: '(?s)LowWatermark:.*restart'
      extent: sequence
- name: leader-hint
  section: Topics
  brolga: A Fetch with an old leader epoch gets no leader hint from the broker that still leads the partition.
  kafka: The hint names that broker and the new epoch.
  reason: The client learns both from its next metadata request.
  patterns:
    - {field: 'Fetch\.(NodeEndpoints|.*\.CurrentLeader\..*)', brolga: 'null|-1', response: FENCED_LEADER_EPOCH}
- name: whole-batches
  section: Topics
  brolga: A Fetch whose size limit falls inside a batch returns only whole batches.
  kafka: The response ends with a part of that batch.
  reason: Clients discard the part.
- name: follower-offsets
  section: Topics
  brolga: A follower rejects ListOffsets with `NOT_LEADER_OR_FOLLOWER`, even for the debugging replica ID, -2.
  kafka: It serves that ID.
  reason: Applications ask the leader.
- name: empty-batches
  section: Topics
  brolga: Of the batches that compaction has emptied, a consumer gets only one at the end of a response. Share consumers get none.
  kafka: It sends all that it has kept, which are fewer.
  reason: kafka-go and KafkaJS cannot read past some sequences of empty batches.
- name: internal-topics
  section: Topics
  brolga: Clients cannot produce to internal topics.
  kafka: The client ID `__admin_client` can.
  reason: A client ID proves nothing.

- name: transactional-gap
  section: Producers
  brolga: With KIP-890, a transactional producer's first batch in a partition must always have sequence 0.
  kafka: It skips the check if the producer has sent a batch in the older protocol before.
  reason: Records would be missing.
  patterns:
    - {field: 'Produce\..*ErrorCode', kafka: NONE, brolga: OUT_OF_ORDER_SEQUENCE_NUMBER, request: 'skips a sequence', extent: sequence}
- name: retried-bump
  section: Producers
  brolga: A producer can retry an InitProducerId or EndTxn that bumped its epoch, also after the coordinator has moved.
  kafka: The new coordinator fences the producer.
  reason: Kafka has made the same change since 4.4 (KAFKA-20357).
  patterns:
    - field: 'InitProducerId\.ErrorCode'
      kafka: 'PRODUCER_FENCED|INVALID_PRODUCER_EPOCH'
      brolga: NONE
      request: 'follows its own bump'
      history: restart
      extent: sequence
    - {field: 'InitProducerId\.ErrorCode', brolga: NONE, request: 'ProducerId:1099.*follows its own bump', extent: sequence} # an expired ID
- name: stale-init
  section: Producers
  brolga: An InitProducerId with a wrong epoch is rejected and changes nothing.
  kafka: It aborts the open transaction of the current producer.
  reason: A fenced producer must not disturb its successor.
  patterns:
    - field: '.*' # the transaction is still open in brolga, so everything about it differs
      history: 'InitProducerId .*ProducerId:.*during a transaction.*\n.*→ \{ErrorCode:(PRODUCER_FENCED|INVALID_PRODUCER_EPOCH)'
      extent: sequence
    - field: 'InitProducerId\.ErrorCode'
      kafka: NONE
      brolga: 'PRODUCER_FENCED|INVALID_PRODUCER_EPOCH'
      request: 'during a transaction'
      extent: sequence
- name: deposed-coordinator
  section: Producers
  brolga: A coordinator that has been replaced answers a commit with a retriable error.
  kafka: It can return `INVALID_TXN_STATE`, which is fatal.
  reason: Kafka has fixed the same fault since 4.4 (KAFKA-21181).
- name: commit-after-abort
  section: Producers
  brolga: A producer that commits a transaction which has been aborted for it gets `PRODUCER_FENCED`.
  kafka: It gets `INVALID_TXN_STATE`.
  reason: Kafka has made the same change since 4.4 (KAFKA-20785).
  patterns:
    - {field: 'EndTxn\.ErrorCode', kafka: INVALID_TXN_STATE, brolga: PRODUCER_FENCED, request: 'v5 \{Committed:true'}
- name: fenced-end
  section: Producers
  brolga: >-
    Version 5 of EndTxn with the previous epoch gets `PRODUCER_FENCED` if a producer that predates KIP-890 has since ended a transaction
    with the current epoch.
  kafka: It treats the request as a retry for that transaction. If the outcomes match, it reports success and returns the current epoch.
  reason: A fenced producer must not get the outcome of its successor's transaction, or its successor's epoch.
  patterns:
    - field: 'EndTxn\.ErrorCode'
      kafka: 'NONE|INVALID_TXN_STATE'
      brolga: PRODUCER_FENCED
      request: 'the next epoch has ended a transaction without a bump'
      extent: response
- name: duplicate-timestamp
  section: Producers
  brolga: The response to a duplicate batch has a log append time only if the topic uses `LogAppendTime`.
  kafka: It always has one.
  reason: The producer would report it as the timestamp of every record.
  patterns:
    - {field: 'Produce\..*\.LogAppendTimeMs', kafka: 'T\+\d+', brolga: '-1'}
    - field: 'Produce\..*\.LogAppendTimeMs'
      kafka: now # a producer snapshot has only the producer's last timestamp, which can be that of a transaction marker
      brolga: '-1'
      request: 'stored with CreateTime'
      history: '(?s)EndTxn.*The brokers restart'
- name: replaced-connection
  section: Producers
  brolga: If a producer that predates KIP-890 has used a newer connection, a transaction request on an older one closes that connection.
  kafka: It processes the request.
  reason: A delayed request could end the producer's next transaction.
  patterns:
    - {field: 'EndTxn|AddPartitionsToTxn|AddOffsetsToTxn', brolga: closed, history: ' as user', extent: sequence}
- name: resumed-commit
  section: Producers
  brolga: A transaction stays `CompleteCommit` when its producer, which has missed the response, initializes again.
  kafka: It becomes `Empty`.
  reason: A retry of the commit still succeeds.
  patterns:
    - field: '(Describe|List)Transactions\..*State'
      kafka: Empty
      brolga: CompleteCommit
      history: 'follows its own bump'
      extent: sequence
    - field: 'EndTxn\.ErrorCode'
      kafka: 'PRODUCER_FENCED|INVALID_TXN_STATE'
      brolga: NONE
      request: 'Committed:true'
      history: '(?s)Committed:true.*follows its own bump'
      extent: sequence
- name: late-duplicate
  section: Producers
  brolga: The retry of a stored batch succeeds without being written, even if its transaction has ended.
  kafka: It is rejected because the partition is not in a transaction.
  reason: The batch has been stored.
  patterns:
    - field: 'Produce\..*\.ErrorCode'
      kafka: 'INVALID_TXN_STATE|TRANSACTION_ABORTABLE|INVALID_PRODUCER_ID_MAPPING'
      brolga: NONE
      request: 'repeats a sequence'
      extent: sequence
- name: rejected-batch
  section: Producers
  brolga: A batch that fails validation, or is a duplicate, does not add its partition to the transaction.
  kafka: It adds the partition, which later gets a marker.
  reason: The transaction has no new records there.
  # The test adds the partition explicitly afterwards, so that it can continue to compare.
- name: repeated-marker
  section: Producers
  brolga: >-
    If a client that predates KIP-890 adds a partition to a transaction and writes nothing to it, the partition may get no marker, so that
    later offsets are lower by one.
  kafka: It always writes the marker.
  reason: Such a marker cannot be told from the retry of the previous one, and ends nothing.
  patterns:
    - field: '(Fetch|ListOffsets|Produce|DeleteRecords|DescribeProducers|OffsetForLeaderEpoch|ShareFetch|DescribeShareGroupOffsets)\..*'
      history: 'EndTxn v[0-4] .*no records.*\n.*→ \{\}'
      extent: sequence
- name: unused-transactional-id
  section: Producers
  brolga: A Produce request with a transactional ID always needs permission for that ID.
  kafka: It needs it only if a batch is transactional.
  reason: Clients send the ID only with transactional batches, and the check does not have to read them.
  patterns:
    - field: 'Produce\..*\.ErrorCode'
      brolga: TRANSACTIONAL_ID_AUTHORIZATION_FAILED
      request: 'Attributes:0x. .*TransactionalId'
      extent: sequence

- name: implicit-group
  section: All groups
  brolga: A group exists once it has had a generation or a committed offset.
  kafka: A failed JoinGroup or AlterShareGroupOffsets, or an offset commit that is pending, aborted or empty, also creates an empty group.
  reason: A mistake leaves nothing behind.
  patterns:
    - field: 'DescribeGroups\.Groups\[.\]\.GroupState'
      kafka: Empty
      brolga: Dead
      history: &implicit 'TxnOffsetCommit|OffsetCommit .*Epoch:-1|JoinGroup .*\n.*→ \{ErrorCode:|(?s:JoinGroup.*restart)'
      response: 'GroupState:Empty\}'
      extent: response
    - field: 'ListGroups\.Groups.*'
      kafka: '(\{+GroupId:.( GroupState:Empty)?( GroupType:classic)?\}+ ?)+'
      brolga: 'absent|null'
      history: *implicit
    - field: 'JoinGroup\.ErrorCode'
      kafka: INCONSISTENT_GROUP_PROTOCOL
      brolga: UNKNOWN_MEMBER_ID
      history: *implicit
      response: 'MemberId:'
    - {field: '(DeleteGroups|OffsetDelete)\..*ErrorCode', kafka: NONE, brolga: GROUP_ID_NOT_FOUND, history: *implicit, extent: sequence}
    - field: '(Txn)?OffsetCommit\..*ErrorCode'
      kafka: UNKNOWN_MEMBER_ID
      brolga: 'GROUP_ID_NOT_FOUND|ILLEGAL_GENERATION'
      history: *implicit
    - {field: '\w*(Share|Group|Offset)\w*\..*', history: 'AlterShareGroupOffsets .*\n.*→ .*Partitions:\{\{ErrorCode', extent: sequence}
    - {field: '\w*Share\w+\..*ErrorCode', kafka: GROUP_ID_NOT_FOUND, response: 'is not a share group', history: *implicit, extent: sequence}
    - {field: '(Share|Streams)GroupHeartbeat\.ErrorCode', kafka: GROUP_ID_NOT_FOUND, brolga: UNKNOWN_MEMBER_ID, history: *implicit}
- name: large-commit
  section: All groups
  brolga: An offset commit that is too large for one batch is split.
  kafka: It fails with `UNKNOWN_SERVER_ERROR`.
  reason: A consumer with many partitions can commit.
- name: overwritten-pending-offset
  section: All groups
  brolga: An offset that was committed after a pending transactional one is stable at once.
  kafka: OffsetFetch returns `UNSTABLE_OFFSET_COMMIT` until the transaction ends.
  reason: The later offset wins however the transaction ends.
  patterns:
    - field: 'OffsetFetch\..*ErrorCode'
      kafka: UNSTABLE_OFFSET_COMMIT
      brolga: NONE
      history: 'overwrites a pending offset.*\n.*→ .*Partitions:\{(.* )?\{(PartitionIndex:\d)?\}'
      extent: response

- name: superseded-request
  section: Classic groups
  brolga: A JoinGroup or SyncGroup that the member has repeated gets `REBALANCE_IN_PROGRESS`.
  kafka: It never gets a response.
  reason: It would block its connection.
  patterns:
    - {field: 'JoinGroup|SyncGroup', kafka: no response, brolga: '\{ErrorCode:REBALANCE_IN_PROGRESS.*'}
- name: leaving-while-waiting
  section: Classic groups
  brolga: The waiting SyncGroup of a member that leaves gets `UNKNOWN_MEMBER_ID`.
  kafka: It never gets a response.
  reason: It would block its connection.
  patterns:
    - {field: SyncGroup, kafka: no response, brolga: '\{ErrorCode:UNKNOWN_MEMBER_ID\}', history: 'LeaveGroup .*members are waiting'}
- name: first-rebalance
  section: Classic groups
  brolga: A group can be described during its first rebalance.
  kafka: If it was created by an offset commit that stored nothing, it is not found until that rebalance ends.
  reason: The group has members.
  patterns:
    - field: 'DescribeGroups\.Groups\[.\]\.GroupState'
      kafka: Dead
      brolga: '\w+Rebalance'
      history: 'OffsetCommit .*Epoch:-1.*\n.*→ (\{\}|.*ErrorCode)'
      extent: response
- name: next-leader
  section: Classic groups
  brolga: When the leader leaves, the oldest remaining member takes over.
  kafka: Any member does.
  reason: The protocol allows both.
  patterns:
    - {field: 'JoinGroup\.Leader', history: 'LeaveGroup|restart', extent: sequence}
- name: joining-subscription
  section: Classic groups
  brolga: During a rebalance, OffsetDelete considers the subscriptions with which the members are joining.
  kafka: It considers those of the last generation.
  reason: They decide which offsets the members will need.
  patterns:
    - field: 'OffsetDelete\..*ErrorCode'
      kafka: &subscribed 'NONE|GROUP_SUBSCRIBED_TO_TOPIC'
      brolga: *subscribed
      history: 'members are waiting'
      extent: sequence
- name: full-group
  section: Classic groups
  brolga: A rebalance does not wait for members that `group.max.size` has rejected, and a static member may return to a full group.
  kafka: The others wait for the rebalance timeout, and the static member is rejected.
  reason: The group keeps consuming.
- name: invalid-join
  section: Classic groups
  brolga: Oversized metadata or assignments, and a negative rebalance timeout, get `INVALID_REQUEST` before anything changes.
  kafka: The former fail with `UNKNOWN_SERVER_ERROR` when they are stored, and the latter is accepted.
  reason: The other members are unaffected.
- name: failed-assignment
  section: Classic groups
  brolga: If an assignment cannot be stored, the members can sync again.
  kafka: The group rebalances.
  reason: The members have not changed.
- name: pending-member
  section: Classic groups
  brolga: A member ID that has been handed out keeps an empty group from expiring.
  kafka: The group expires.
  reason: The member is about to use the group's offsets.

- name: deferred-subscription
  section: Consumer, share and streams groups
  brolga: A consumer that changes its subscription keeps its partitions until its next assignment, which a sole member gets 50 ms later.
  kafka: It revokes the old topics, and assigns a sole member's new ones, in the same response.
  reason: librdkafka never rejoins if the application subscribes again during a revocation.
  patterns:
    - {field: 'ConsumerGroupHeartbeat\.HeartbeatIntervalMs', brolga: '50', request: 'MemberEpoch:.*Rebalance', extent: sequence}
    - field: 'ConsumerGroupHeartbeat\.KnownAssignment\..*'
      kafka: 'null|absent'
      request: 'MemberEpoch:.*SubscribedTopicNames'
      extent: sequence
- name: heartbeat-interval
  section: Consumer, share and streams groups
  brolga: Members that are waiting for partitions, and a group's first member, get a shorter heartbeat interval.
  kafka: The interval is always the configured one.
  reason: Rebalances finish sooner.
  patterns:
    - {field: '\w+GroupHeartbeat\.HeartbeatIntervalMs', brolga: '50|500|1000'}
- name: repeated-assignment
  section: Consumer, share and streams groups
  brolga: An assignment is repeated until the member reports it, and endpoint information may be repeated at other times.
  kafka: An assignment is repeated only for a full heartbeat.
  reason: librdkafka sends no full heartbeat after a lost response.
  patterns:
    - {field: '\w+GroupHeartbeat\.(Assignment|(Active|Standby|Warmup)Tasks|PartitionsByUserEndpoint)', kafka: 'null'}
    - {field: 'StreamsGroupHeartbeat\.PartitionsByUserEndpoint|ShareGroupHeartbeat\.Assignment', brolga: 'null'}
    - {field: 'StreamsGroupHeartbeat\.KnownPartitionsByUserEndpoint', kafka: absent}
    - {field: &assignment '.*(Epoch|GenerationId|Assignment.*|Tasks.*|GroupState)', history: 'response is lost', extent: sequence}
- name: background-assignment
  section: Consumer, share and streams groups
  brolga: >-
    When a member leaves or a topic changes, the group reacts at once. The target assignment of a large group is computed in the
    background, and postponed for up to 3 s while more than 50 members join per second.
  kafka: It does all of this within the next heartbeat, so epochs can advance at other moments.
  reason: One group must not delay the others that share its coordinator.
  patterns:
    - {field: '\w+GroupDescribe\..*(AssignmentEpoch|GroupState|TargetAssignment.*)', response: 'GroupState:Assigning'}
    - {field: '\w+GroupDescribe\..*AssignmentEpoch', response: 'GroupState:(Empty|NotReady)'}
    - {field: 'ListGroups\..*GroupState', kafka: Assigning}
    - {field: 'StreamsGroupDescribe\..*ChangelogTopics.*\.Partitions', kafka: '0', history: restart}
    - {field: 'ListGroups\.Groups.*', kafka: 'absent|null', brolga: '.*(Reconciling|NotReady).*', request: StatesFilter}
    - {field: 'ShareGroupHeartbeat\.(Known)?Assignment.*', kafka: 'null', history: '(?s)ShareGroupHeartbeat.*CreateTopics'}
    - {field: *assignment, history: 'topics have changed without a heartbeat', extent: sequence}
    - {field: *assignment, history: '(?s)JoinGroup.*ConsumerGroupHeartbeat.*restart', extent: sequence}
- name: previous-epoch
  section: Consumer, share and streams groups
  brolga: A heartbeat with the member's previous epoch is accepted until the next epoch, if it reports only partitions that the member has.
  kafka: It is accepted only until the member's assignment is next reconciled.
  reason: The response with the new epoch may have been lost.
  patterns:
    - field: '(Consumer|Streams)GroupHeartbeat\.ErrorCode'
      kafka: FENCED_MEMBER_EPOCH
      brolga: NONE
      request: 'previous epoch'
      extent: sequence
- name: deleted-group
  section: Consumer, share and streams groups
  brolga: A heartbeat for a group that has been deleted, or has become a classic group, gets `UNKNOWN_MEMBER_ID`, and the member rejoins.
  kafka: '`GROUP_ID_NOT_FOUND` stops the application.'
  reason: An application can resume after a long pause.
  patterns:
    - field: '\w+GroupHeartbeat\.ErrorCode'
      kafka: GROUP_ID_NOT_FOUND
      brolga: UNKNOWN_MEMBER_ID
      response: 'not found|not a consumer group'
- name: repeated-static-join
  section: Consumer, share and streams groups
  brolga: A static member may repeat its join with the same member ID.
  kafka: '`UNRELEASED_INSTANCE_ID` stops the application.'
  reason: The first response may have been lost.
  patterns:
    - {field: '\w+GroupHeartbeat\.ErrorCode', kafka: UNRELEASED_INSTANCE_ID, brolga: NONE, request: 'same member ID', extent: sequence}
    - {field: '.*(Epoch|Assignment.*|Tasks.*)', history: 'InstanceId:instance.*same member ID', extent: sequence}
- name: incomplete-join
  section: Consumer, share and streams groups
  brolga: A consumer that joins without a list of owned partitions gets `UNKNOWN_MEMBER_ID`, and rejoins.
  kafka: '`INVALID_REQUEST` stops the application.'
  reason: librdkafka sends such a heartbeat if it subscribes right after leaving.
- name: regular-expression
  section: Consumer, share and streams groups
  brolga: A regular expression is resolved within the heartbeat that sets it.
  kafka: It is resolved in the background.
  reason: The member gets its partitions sooner.
  patterns:
    - {field: *assignment, history: 'SubscribedTopicRegex:\[', extent: sequence}
    - {field: 'OffsetDelete\..*ErrorCode', history: 'SubscribedTopicRegex:\[', extent: sequence}
- name: empty-subscription
  section: Consumer, share and streams groups
  brolga: A member that joins without any topics advances the group epoch, like every other.
  kafka: The epoch is unchanged.
  reason: Clients only return the epoch.
  patterns:
    - {field: *assignment, history: 'ConsumerGroupHeartbeat .*RebalanceTimeoutMs:900000( ServerAssignor:range)?\}', extent: sequence}
- name: downgrade
  section: Consumer, share and streams groups
  brolga: A consumer group that becomes a classic group keeps its members' current partitions and highest epoch, and always rebalances.
  kafka: It takes the target assignment and the group epoch, and rebalances only if they are outdated.
  reason: No member is recorded as owning a partition that another still has.
  patterns:
    - field: '.*(Epoch|GenerationId|Assignment.*|GroupState|Leader)|JoinGroup'
      history: &downgrade >-
        (?s)JoinGroup.*(MemberEpoch:-1 MemberId:consumer|LeaveGroup[^\n]*(consumer|instance))|ConsumerGroupHeartbeat [^\n]*InstanceId.*JoinGroup [^\n]*InstanceId
      extent: sequence
    - field: '(Heartbeat|SyncGroup|(Txn)?OffsetCommit)\..*ErrorCode'
      kafka: &generation 'NONE|INCONSISTENT_GROUP_PROTOCOL|ILLEGAL_GENERATION|REBALANCE_IN_PROGRESS'
      brolga: *generation
      history: *downgrade
      extent: sequence
- name: empty-member-offset-fetch
  section: Consumer, share and streams groups
  brolga: Version 9 of OffsetFetch succeeds with an empty member ID and the member epoch -1.
  kafka: It returns `UNKNOWN_MEMBER_ID`, and accepts only a null member ID.
  reason: Neither identifies a member.
- name: disabled-consumer-groups
  section: Consumer, share and streams groups
  brolga: After `group.version` has been lowered to 0, ConsumerGroupDescribe returns `GROUP_ID_NOT_FOUND`.
  kafka: It returns `UNSUPPORTED_VERSION`.
  reason: After either error, the Java admin client describes the group as a classic one.
- name: classic-offset-fetch
  section: Consumer, share and streams groups
  brolga: OffsetFetch does not check the generation of a classic member in a consumer group.
  kafka: It checks it if the request has a member ID.
  reason: A classic group does not check it either.
  patterns:
    - {field: 'OffsetFetch\..*ErrorCode', kafka: ILLEGAL_GENERATION, brolga: NONE, extent: response}
- name: rejected-join
  section: Consumer, share and streams groups
  brolga: A JoinGroup with an unknown member ID leaves an empty consumer or streams group unchanged.
  kafka: It removes the group from memory, so that its offsets are no longer returned.
  reason: This is a bug in Kafka.
  patterns:
    - field: '\w*(Group|Offset)\w*\..*'
      kafka: 'null|absent|-1|GROUP_ID_NOT_FOUND'
      history: '(?s:(Consumer|Streams)GroupHeartbeat.*)JoinGroup .*\n.*→ \{ErrorCode:UNKNOWN_MEMBER_ID MemberId'
      extent: sequence
- name: failed-upgrade
  section: Consumer, share and streams groups
  brolga: A classic group that cannot be upgraded is not disturbed by the attempt.
  kafka: Its waiting members get `REBALANCE_IN_PROGRESS`.
  reason: They would only join again.
  patterns:
    - field: 'JoinGroup|SyncGroup'
      kafka: '\{ErrorCode:REBALANCE_IN_PROGRESS.*'
      brolga: no response
      history: 'Cannot upgrade'
      extent: sequence
- name: assignors
  section: Consumer, share and streams groups
  brolga: >-
    The `uniform`, `simple` and `sticky` assignors may choose another of several balanced assignments. `uniform` considers racks, and
    standby tasks are placed according to `streams.rack.aware.assignment.tags`.
  kafka: Racks and tags do not affect the assignment.
  reason: Only the result of `range` is specified.
  patterns:
    - {field: 'ShareGroup\w+\..*Assignment.*', history: 'CreatePartitions .*Name:b|Name:b NumPartitions:[23]', extent: sequence}
    - field: 'Streams\w+\..*(Tasks.*|Partitions.*|MemberEpoch|GroupState)'
      history: '(?s)ProcessId:streams1.*ProcessId:streams[23]|ProcessId:streams2.*ProcessId:streams[13]|ProcessId:streams3.*ProcessId:streams[12]'
      extent: sequence

- name: share-epochs
  section: Share groups
  brolga: The group epoch also advances when offsets are altered or deleted, and as soon as a topic has been initialized.
  kafka: It advances at a later heartbeat, or not at all.
  reason: The epoch fences partition leaders that have the old offsets.
  patterns:
    - {field: 'ShareGroup(Heartbeat|Describe)\..*Epoch'}
- name: share-start-offset
  section: Share groups
  brolga: A group's start offset is stored by its first fetch and whenever it advances.
  kafka: The stored offset is unknown until the first acknowledgement, and can lag behind.
  reason: A restart before the first acknowledgement does not skip records.
  patterns:
    - {field: 'DescribeShareGroupOffsets\..*\.Lag', kafka: '-1', history: ShareFetch}
    - {field: 'DescribeShareGroupOffsets\..*\.StartOffset', history: ShareFetch}
- name: share-release
  section: Share groups
  brolga: The acknowledgements in a ShareFetch are applied first, so it can return the records that it has released.
  kafka: It fetches at the same time.
  reason: Both orders are valid.
  patterns:
    - {field: 'ShareFetch\..*\.AcquiredRecords.*', request: 'AcknowledgeTypes:\{[0-9 ]*2', extent: sequence}
- name: share-confirmed-delivery
  section: Share groups
  brolga: A ShareFetch returns records only after a write to the share coordinator, which may be empty.
  kafka: It returns them at once, even while the coordinator is unavailable.
  reason: A deposed leader does not deliver records that were accepted on its successor.
- name: share-new-session
  section: Share groups
  brolga: A member that opens a new share session releases the records of its old one.
  kafka: They stay locked until their locks expire.
  reason: The member has given up their acknowledgements.
  patterns:
    - {field: '(ShareFetch|ShareAcknowledge|DescribeShareGroupOffsets)\..*', history: 'replaces a session', extent: sequence}
- name: share-restart
  section: Share groups
  brolga: A delivery that a clean shutdown interrupts is counted.
  kafka: It may be forgotten.
  reason: The member has seen the record.
  patterns:
    - {field: 'ShareFetch\..*\.AcquiredRecords', history: 'restart with acquired records', extent: sequence}
- name: share-log-start
  section: Share groups
  brolga: If the group's next records have been deleted, the group skips them at once.
  kafka: A fetch is empty first, and until then the records count as lag and have owners.
  reason: It saves a request.
  patterns:
    - {field: 'ShareFetch\..*\.AcquiredRecords', kafka: 'null', history: 'LowWatermark:', extent: sequence}
    - {field: 'ShareFetch\.Responses', kafka: 'null', history: 'LowWatermark:', extent: sequence}
    - {field: 'Share\w+\..*ErrorCode', kafka: INVALID_RECORD_STATE, brolga: NONE, history: '(?s)AcquiredRecords.*LowWatermark:'}
    - {field: 'DescribeShareGroupOffsets\..*\.Lag', history: 'LowWatermark:'}
- name: share-max-records
  section: Share groups
  brolga: A fetch that returns released records may leave later records to the next fetch.
  kafka: It also reads past records that other members hold, and can exceed its maximum by a batch.
  reason: The response does not carry records that the member cannot acquire.
  patterns:
    - {field: 'ShareFetch\..*\.AcquiredRecords', kafka: '\(\d+×[2-9] .*', brolga: '\((\d+×[2-9] ?)+\)', extent: sequence}
- name: share-aborted
  section: Share groups
  brolga: A fetch may skip transaction markers instead of acquiring them.
  kafka: It acquires them, and the client skips them.
  reason: No acknowledgement is needed for them.
  patterns:
    - {field: 'ShareFetch\..*\.AcquiredRecords', response: 'Attributes:0x30', extent: sequence}
- name: share-deleted-offsets
  section: Share groups
  brolga: After a group's offsets have been deleted, `share.auto.offset.reset` applies again.
  kafka: The partition leader can continue from the deleted position.
  reason: This is a bug in Kafka.
  patterns:
    - field: 'ShareFetch\..*\.AcquiredRecords'
      history: '(?s:ShareFetch.*)Delete(ShareGroupOffsets|Groups) .*\n.*→ \{Res\w+:\{\{(TopicId|GroupId)'
      extent: sequence
- name: share-negative-offset
  section: Share groups
  brolga: A negative offset in AlterShareGroupOffsets means the start of the log.
  kafka: The offset -1 applies `share.auto.offset.reset`.
  reason: A mistake does not skip records.
  patterns:
    - {field: '(DescribeShareGroupOffsets|ShareFetch)\..*', history: 'negative offset', extent: sequence}
- name: share-isolation
  section: Share groups
  brolga: A group receives only [committed records](../use/share-groups.md#transactions) by default. `group.share.isolation.level=read_uncommitted` restores Kafka's behavior.
  kafka: It also receives those of open and aborted transactions.
  reason: A worker must not run a job that its producer has withdrawn.
  patterns: # the test sets Kafka's value with a broker key that Kafka lacks
    - {field: 'DescribeConfigs\..*\.Configs\[share\.isolation\.level\]\.(ConfigSource|Synonyms).*'}
- name: share-awaited-topic
  section: Share groups
  brolga: A topic that is created while a group subscribes to it is [read from its beginning](../use/share-groups.md#where-a-group-starts), unless the group has set `share.auto.offset.reset`.
  kafka: The group starts at its end.
  reason: A worker that is deployed before its producer misses no job.
  patterns:
    - {field: 'DescribeShareGroupOffsets\..*\.(StartOffset|Lag)', kafka: '-1', history: '(?s)ShareGroupHeartbeat.*CreateTopics', extent: sequence}
    - {field: 'ShareFetch\.(Responses|.*\.AcquiredRecords)', kafka: 'null', history: '(?s)ShareGroupHeartbeat.*CreateTopics', extent: sequence}
- name: share-start-in-log
  section: Share groups
  brolga: A start offset that is set below the start of the log is raised to it.
  kafka: It is stored as it is.
  reason: Only the records that are deleted later [count as dropped](../use/share-groups.md#retention).
  patterns:
    - {field: 'DescribeShareGroupOffsets\..*\.StartOffset', history: '(?s)LowWatermark:.*AlterShareGroupOffsets'}
- name: retry-backoff
  section: Share groups
  brolga: A released record [waits](../use/share-groups.md#retry-backoff) for a second, and longer after each attempt. That of a member that has left waits up to 250 ms. `group.share.retry.backoff.ms=0` restores Kafka's behavior.
  kafka: It is available at once.
  reason: A brief outage would use up all attempts.
  patterns: # the test sets Kafka's value, which makes the config visible
    - {field: 'DescribeConfigs\..*\.Configs\[share\.retry\.backoff\.ms\]', kafka: absent}
- name: automatic-dead-letters
  section: Share groups
  brolga: A group that names no [dead-letter topic](../use/share-groups.md#dead-letters) gets one, and failed records wait while the topic is unusable. `group.share.failed.records=drop` restores Kafka's behavior.
  kafka: Failed records are dropped unless the group names a working topic.
  reason: A queue loses no job by default.
  patterns:
    - {field: 'DescribeConfigs\..*\.Configs\[share\.failed\.records\]', kafka: absent}
- name: dead-letters
  section: Share groups
  brolga: A dead letter is retried until it has been written.
  kafka: It stops after five attempts.
  reason: The record would be lost.

- name: new-topology
  section: Streams groups
  brolga: An empty group accepts a new topology.
  kafka: The group must be deleted, which discards its offsets.
  reason: An application can be upgraded without reprocessing its input.
  patterns:
    - {field: 'StreamsGroupHeartbeat\.ErrorCode', kafka: INVALID_REQUEST, brolga: NONE, response: 'Topology updates', extent: sequence}
- name: copartition-order
  section: Streams groups
  brolga: The order within copartition groups does not matter when topologies are compared.
  kafka: A member with another order cannot join.
  reason: Clients derive the order from sets (KAFKA-21302).
- name: malformed-topology
  section: Streams groups
  brolga: A malformed topology, such as one with duplicate subtopology IDs, gets `STREAMS_INVALID_TOPOLOGY`.
  kafka: It gets `UNKNOWN_SERVER_ERROR`.
  reason: The error names the cause.
- name: first-shutdown
  section: Streams groups
  brolga: A request to shut down the application is kept if it comes with the group's first heartbeat, and ignored if the member is fenced.
  kafka: It forgets the former, and accepts the latter from a member that leaves.
  reason: Every member, and nobody else, can stop the application.
  patterns:
    - {field: 'StreamsGroupHeartbeat\.Status(\[4\])?', brolga: 'absent|null', history: 'MemberEpoch:-.*ShutdownApplication.*\n.*ErrorCode'}
    - {field: 'StreamsGroupHeartbeat\.Status(\[4\])?', kafka: 'absent|null', history: 'ShutdownApplication:true Topology'}
- name: own-task
  section: Streams groups
  brolga: A member that has revoked a task can get it back in the same heartbeat.
  kafka: It gets it one heartbeat later.
  reason: Nobody else has the task.
  patterns:
    - {field: 'StreamsGroupHeartbeat\.KnownActiveTasks.*', kafka: absent, history: '(?s)ActiveTasks.*are missing', extent: sequence}
- name: endpoint-epoch
  section: Streams groups
  brolga: The epoch of the endpoint information starts from the coordinator's leader epoch.
  kafka: It starts from 0.
  reason: Members refresh the information after the coordinator has moved.
  patterns:
    - {field: 'StreamsGroupHeartbeat\.EndpointInformationEpoch'}
