package manage

import (
	"context"
	"errors"
	"time"
)

// TopicUsage is the amount of data in a topic. A field is nil if it is unknown.
type TopicUsage struct {
	// Records counts offsets, and so includes transaction markers and the records that compaction has removed.
	Records *int64 `json:"records,omitempty"`
	// Bytes is the size of all replicas on the brokers' disks.
	Bytes *int64 `json:"bytes,omitempty"`
}

// TopicUsage returns the usage of the named topics, or of all if there are no names. Whatever the brokers deny, or do not report within
// three seconds, is unknown, so that a broker that hangs does not hold up the rest of a command's result. In the latter case, the
// usage comes with an error.
func (cl *Client) TopicUsage(names ...string) (_ map[string]TopicUsage, late error) {
	ctx, cancel := context.WithTimeout(cl.ctx, min(cl.timeout, 3*time.Second))
	defer cancel()
	incomplete := errors.New("some record counts or sizes are missing, because a broker did not respond; run brolga doctor to find out why")
	m, err := cl.k.LoadTopics(ctx, names...)
	if err != nil {
		return nil, incomplete
	}
	ends, dirs, unanswered := cl.k.LoadUsage(ctx)
	if unanswered {
		late = incomplete
	}
	all := map[string]TopicUsage{}
	for _, t := range m.Topics {
		var usage TopicUsage
		if records, _, ok := ends.Records(t.Name, len(t.Partitions)); ok && t.Problem == nil {
			usage.Records = &records
		}
		// The sum would lack the replicas of a broker that is down.
		if bytes := dirs.TopicBytes(t.Name, len(t.Partitions)); bytes >= 0 && t.UnderReplicated+t.Offline == 0 {
			usage.Bytes = &bytes
		}
		all[t.Name] = usage
	}
	return all, late
}
