// Package groups implements kafka-consumer-groups, kafka-share-groups, kafka-streams-groups,
// kafka-streams-application-reset and kafka-groups.
package groups
