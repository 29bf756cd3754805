configs: {min.insync.replicas: 2}
topics:
  - {name: orders, partitions: 1, replicationFactor: 3, configs: {min.insync.replicas: 2}}
schemas: [{subject: orders-value, type: avro, file: order.avsc}]
