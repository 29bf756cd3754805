package metadata

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Broker is a broker registration in an Image. It must not be modified.
type Broker struct {
	ID int32
	// Epoch is assigned at registration; each new process gets a higher one (KIP-631).
	Epoch int64
	// IncarnationID is generated when the process starts.
	IncarnationID wire.UUID
	// Rack is nil if the broker has none.
	Rack *string
	// Fenced is set for a broker that leads no partitions and is hidden from clients.
	Fenced bool
	// FencedMs is the controller's wall-clock time when it fenced the broker, in Unix milliseconds. It is 0 if unknown,
	// for example after loading a snapshot, and meaningless unless Fenced is set.
	FencedMs int64
	// InControlledShutdown is set for a broker that is shutting down and can no longer be elected.
	InControlledShutdown bool
	Endpoints            []Endpoint
	Features             []FeatureRange
	// LogDirs are the directories that are online.
	LogDirs []wire.UUID
	// CordonedLogDirs lists the directories that accept no new replicas (KIP-1066). It is nil if the broker has not
	// reported them yet.
	CordonedLogDirs []wire.UUID
}

// Endpoint is a listener of a broker or controller.
type Endpoint struct {
	Name, Host string
	Port       uint16
	// Protocol is the security protocol ID: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT or 3 SASL_SSL.
	Protocol int16
}

// FeatureRange is the inclusive range of levels of a feature that a node supports.
type FeatureRange struct {
	Name     string
	Min, Max int16
}

// Controller is a controller registration in an Image. It must not be modified.
type Controller struct {
	ID            int32
	IncarnationID wire.UUID
	Endpoints     []Endpoint
	Features      []FeatureRange
}

// Active reports whether the broker may lead: it is neither fenced nor shutting down.
func (b *Broker) Active() bool { return !b.Fenced && !b.InControlledShutdown }

// Endpoint returns the broker's endpoint for the named listener.
func (b *Broker) Endpoint(listener string) (Endpoint, bool) {
	i := slices.IndexFunc(b.Endpoints, func(e Endpoint) bool { return e.Name == listener })
	if i < 0 {
		return Endpoint{}, false
	}
	return b.Endpoints[i], true
}

// HasOnlineDir reports whether a replica in dir is usable, that is, the directory is online or has not been assigned
// yet.
func (b *Broker) HasOnlineDir(dir wire.UUID) bool {
	switch dir {
	case UnassignedDir, MigratingDir:
		return true
	case LostDir:
		return false
	}

	// A broker that registered before metadata.version 3.7-IV2 lists no directories. As in Kafka, all then count as online (KAFKA-16162).
	return len(b.LogDirs) == 0 || slices.Contains(b.LogDirs, dir)
}

// HasUncordonedDir reports whether any of the broker's directories accepts new replicas.
func (b *Broker) HasUncordonedDir() bool {
	if len(b.CordonedLogDirs) == 0 || len(b.LogDirs) == 0 {
		return true
	}
	return slices.ContainsFunc(b.LogDirs, func(d wire.UUID) bool { return !slices.Contains(b.CordonedLogDirs, d) })
}

func brokerID(b *Broker) int32         { return b.ID }
func controllerID(c *Controller) int32 { return c.ID }

// findID searches a list that is sorted by ID.
func findID[T any](list []T, id func(T) int32, want int32) (int, bool) {
	return slices.BinarySearchFunc(list, want, func(e T, want int32) int {
		switch got := id(e); {
		case got < want:
			return -1
		case got > want:
			return 1
		}
		return 0
	})
}

// withID returns a copy of the list in which v was inserted or replaced.
func withID[T any](list []T, id func(T) int32, v T) []T {
	i, found := findID(list, id, id(v))
	list = slices.Clone(list)
	if found {
		list[i] = v
		return list
	}
	return slices.Insert(list, i, v)
}

// withoutID returns a copy of the list without entry i.
func withoutID[T any](list []T, i int) []T {
	return slices.Delete(slices.Clone(list), i, i+1)
}
