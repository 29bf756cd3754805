// Package topology validates the topology of a streams group (KIP-1071) and configures it: given the partition counts
// of the existing topics, it derives the number of tasks of each subtopology and the partition counts of the repartition
// and changelog topics.
//
// All functions are pure. The results match those of Kafka's InternalTopicManager, so that an application can move
// between Kafka and brolga without recreating its internal topics.
package topology
