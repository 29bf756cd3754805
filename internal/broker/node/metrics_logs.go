package node

import (
	"iter"

	"github.com/brolga-io/brolga/internal/model/metrics"
)

// ledPartitions returns the partitions that this broker leads.
func (n *Node) ledPartitions() iter.Seq[metrics.LedPartition] {
	image, self := n.Image(), n.cfg.NodeID()
	return func(yield func(metrics.LedPartition) bool) {
		for t := range image.Topics() {
			minISR := -1 // looked up lazily, once per topic
			for number, p := range t.Partitions() {
				if p.Leader != self {
					continue
				}
				if minISR < 0 {
					minISR = n.minISR(image, t.Name)
				}

				led := metrics.LedPartition{Topic: t.Name, Partition: int32(number), Replicas: len(p.Replicas), InSync: len(p.ISR)}
				led.Adding = len(p.AddingReplicas)
				led.MinISR = min(minISR, led.Replicas)
				if !yield(led) {
					return
				}
			}
		}
	}
}
