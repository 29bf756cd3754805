// Package embedded runs real brolga brokers inside a Go program, typically a test:
//
//	func TestOrders(t *testing.T) {
//		kafka := embedded.New(t)
//		client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addrs()...))
//		…
//	}
//
// The brokers are the same code as `brolga server`, without the web console. They listen on free
// ports of 127.0.0.1 and store their data in a temporary directory, so any Kafka client can connect to them, also from
// another process. [New] ties a cluster to a test; [Start] returns errors instead, for TestMain and other programs.
//
// [WithTopic], [WithSchemaRegistry] and [WithApplyFile] prepare what the application needs. [Cluster.Inject] makes requests
// fail, so that a test can exercise the application's error handling, and [Cluster.StopNode] causes an outage.
//
// Clusters share no state. The package installs no signal handlers and leaves the default logger alone, so any number of
// clusters can run in parallel. It supports Linux and macOS.
//
// # Defaults
//
// The configuration has Kafka's defaults, including automatic topic creation, except that:
//
//   - log.durability is os, so that writes do not wait for the disk;
//   - group.initial.rebalance.delay.ms is 0;
//   - the internal topics have 3 partitions;
//   - the internal topics and default.replication.factor have one replica per node, up to 3;
//   - metrics.listener is none.
//
// Clients and other brokers connect to the listener CLIENT, which uses PLAINTEXT. Use [WithConfig] to change any of this.
package embedded
