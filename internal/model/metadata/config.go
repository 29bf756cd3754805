package metadata

import (
	"cmp"
	"maps"
)

// Config resource types, with their protocol values.
const (
	UnknownResource       int8 = 0
	TopicResource         int8 = 2
	BrokerResource        int8 = 4
	BrokerLoggerResource  int8 = 8
	ClientMetricsResource int8 = 16
	GroupResource         int8 = 32
)

// Resource identifies a config resource. The broker resource with an empty name holds the cluster-wide defaults.
type Resource struct {
	Type int8
	Name string
}

func compareResources(a, b Resource) int {
	return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name))
}

// overrides holds the dynamic configs of a resource. It is never empty.
type overrides struct {
	owner  *owner
	values map[string]string
}

// own returns c if o owns it, and otherwise a copy owned by o. c may be nil.
func (c *overrides) own(o *owner) *overrides {
	switch {
	case c == nil:
		return &overrides{owner: o, values: make(map[string]string)}
	case c.owner == o:
		return c
	}
	return &overrides{owner: o, values: maps.Clone(c.values)}
}

// ConfigBytes estimates the memory that a broker needs for all dynamic configs.
func (i *Image) ConfigBytes() int64 { return i.configBytes }

// ConfigBytes estimates the memory of the configs of one resource.
func (r Resource) ConfigBytes(values map[string]string) (bytes int64) {
	for key, value := range values {
		bytes += r.entryBytes(key, value)
	}
	return bytes
}

// entryBytes estimates the memory of one config. It allows for the parsed form of a list, which is several times as large as its text.
func (r Resource) entryBytes(key, value string) int64 {
	const overhead, expansion = 256, 8
	return int64(overhead + len(r.Name) + len(key) + expansion*len(value))
}
