package api

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestEmptyFetchSnapshotRequest verifies that a FetchSnapshot without topics or partitions gets an empty response
// (CVE-2026-83525).
func TestEmptyFetchSnapshotRequest(t *testing.T) {
	n := newControllerNode(t)
	c := n.client()
	for _, topics := range [][]wire.FetchSnapshotRequestTopicSnapshot{{}, {{Name: metadata.ClusterMetadataTopic}}} {
		for version := int16(0); version <= 1; version++ {
			var resp wire.FetchSnapshotResponse
			if c.roundTrip(&wire.FetchSnapshotRequest{ReplicaId: -1, MaxBytes: 1000, Topics: topics}, version, &resp); resp.ErrorCode != wire.None ||
				len(resp.Topics) != len(topics) {
				t.Errorf("version %d, %+v: %+v", version, topics, resp)
			}
		}
	}
}

// TestRecordsStayInTheirTopic verifies that buffer reuse, including after clients disconnect in the middle of a
// request, never leaks a record into another topic (CVE-2026-35554 in Kafka's producer).
func TestRecordsStayInTheirTopic(t *testing.T) {
	b := newDataBroker(t)
	const topics, rounds = 8, 50
	var all sync.WaitGroup
	for i := range topics {
		name := fmt.Sprint("topic-", i)
		b.topic(name, 1)
		all.Go(func() {
			c := b.client()
			for n := range rounds {
				// Vary the sizes, so that stale buffer content would be visible.
				value := strings.Repeat(name+";", 1+(n*37+i*11)%900)
				if got := c.produce(9, produceTo(name, 0, 1, records(value))).ErrorCode; got != wire.None {
					t.Errorf("%s: %s", name, got.Name())
				}
				if n%5 == 0 {
					gone := b.client()
					frame := gone.encode(produceTo(name, 0, 1, records(value)), 9)
					if _, err := gone.c.Write(frame[:len(frame)-n%7]); err != nil {
						t.Errorf("%s: %v", name, err)
					}
					gone.c.Close()
				}
			}
		})
	}
	all.Wait()
	for i := range topics {
		name := fmt.Sprint("topic-", i)
		read := 0
		for offset := int64(0); offset < b.partition(name, 0).HighWatermark(); {
			got := values(t, b.client().fetchOne(12, fetchFrom(name, 0, offset)).Records, offset)
			if len(got) == 0 {
				t.Fatalf("%s: nothing at %d", name, offset)
			}
			for _, v := range got {
				if strings.ReplaceAll(v, name+";", "") != "" {
					t.Fatalf("%s has %.50q", name, v)
				}
			}
			offset += int64(len(got))
			read += len(got)
		}
		if read < rounds {
			t.Errorf("%s has %d records, want %d", name, read, rounds)
		}
	}
}
