// Package groups implements kafka-consumer-groups, kafka-share-groups and kafka-groups.
package groups
