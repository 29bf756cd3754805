# The resources of the demo shop, in the format of brolga apply.
topics:
  - name: orders
    partitions: 6
    replicationFactor: ${REPLICAS}
    configs: {retention.bytes: 8MiB, segment.bytes: 2MiB, table.enable: true, table.retention.ms: 1d}
  - name: invoices
    partitions: 3
    replicationFactor: ${REPLICAS}
    configs: {retention.bytes: 8MiB, segment.bytes: 2MiB}
  - name: shipments
    partitions: 3
    replicationFactor: ${REPLICAS}
    configs: {retention.bytes: 8MiB, segment.bytes: 2MiB}
  - name: page-views
    partitions: 3
    replicationFactor: ${REPLICAS}
    configs: {retention.bytes: 8MiB, segment.bytes: 2MiB}
  - name: dlq.mailer
    partitions: 1
    replicationFactor: ${REPLICAS}
    configs: {retention.bytes: 8MiB, segment.bytes: 2MiB, errors.deadletterqueue.group.enable: true}

# The groups have a short limit, so that an incident appears within a minute instead of ten.
groups:
  - name: billing
    configs: {lag.warning.ms: 30s}
  - name: shipping
    configs: {lag.warning.ms: 30s}
  - name: analytics
    configs: {lag.warning.ms: 30s}
  - name: mailer
    configs:
      lag.warning.ms: 30s
      share.auto.offset.reset: earliest
      share.delivery.order: key
      share.retry.backoff.ms: 5s
      errors.deadletterqueue.topic.name: dlq.mailer
      errors.deadletterqueue.copy.record.enable: true

schemas:
  - subject: orders-value
    type: avro
    schema: |
      {
        "type": "record", "name": "Order", "namespace": "shop", "doc": "An order that a customer has placed.",
        "fields": [
          {"name": "id", "type": "string"},
          {"name": "total", "type": "double", "doc": "The sum of the items, in the order's currency."},
          {"name": "currency", "type": "string", "doc": "An ISO 4217 code."},
          {"name": "customer", "type": {"type": "record", "name": "Customer", "fields": [
            {"name": "name", "type": "string"},
            {"name": "email", "type": "string"},
            {"name": "city", "type": "string"},
            {"name": "country", "type": "string"}
          ]}},
          {"name": "items", "type": {"type": "array", "items": {"type": "record", "name": "Item", "fields": [
            {"name": "product", "type": "string"},
            {"name": "quantity", "type": "int"},
            {"name": "price", "type": "double"}
          ]}}}
        ]
      }
  - subject: invoices-value
    type: protobuf
    schema: |
      syntax = "proto3";
      package shop;

      message Invoice {
        string order = 1;
        string email = 2;
        double amount = 3;
        double tax = 4;
        string currency = 5;
      }
  - subject: shipments-value
    type: json
    schema: |
      {
        "title": "Shipment",
        "type": "object",
        "properties": {
          "order": {"type": "string"},
          "carrier": {"enum": ["post", "express", "courier"]},
          "city": {"type": "string"},
          "parcels": {"type": "integer", "minimum": 1}
        },
        "required": ["order", "carrier", "city"],
        "additionalProperties": false
      }
