package version

// Kafka is the Apache Kafka release whose protocol, behavior and tools brolga follows, as major.minor.patch.
const Kafka = "4.4.0"
