topics: [{name: orders, partitions: 2, replicationFactor: 1}]
schemas: [{subject: orders-value, type: avro, file: order.avsc}]
