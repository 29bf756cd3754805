// Package compat tests the built executable with real clients: franz-go, the Java clients (the
// current ones and those of Kafka 3.1), librdkafka, kcat, kafkajs, Kafka Streams, Connect, and
// the storage of a Schema Registry.
//
//	make test PKG=test/e2e/compat TAGS=integration                       against brolga
//	COMPAT_TARGET=kafka make test PKG=test/e2e/compat TAGS=integration   the same tests against Apache Kafka
package compat
