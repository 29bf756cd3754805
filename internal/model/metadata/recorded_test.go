package metadata

import (
	"bytes"
	"encoding/hex"
	"os"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestRecordsWrittenByKafka reads the metadata log of a single Kafka 4.4.0 node on which topics and configs were
// created, altered and deleted. The file has one record per line, in hexadecimal. Every record must apply cleanly and
// re-encode to the same bytes.
func TestRecordsWrittenByKafka(t *testing.T) {
	text, err := os.ReadFile("testdata/kafka-4.4.0-records.txt")
	if err != nil {
		t.Fatal(err)
	}
	editor := NewEditor(Empty())
	for _, line := range strings.Fields(string(text)) {
		stored, err := hex.DecodeString(line)
		if err != nil {
			t.Fatal(err)
		}
		r, _, err := wire.DecodeMetadataRecord(stored)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if again := wire.AppendMetadataRecord(nil, r, RecordVersion(r, LastMetadataVersion)); !bytes.Equal(again, stored) {
			t.Errorf("%T is written as\n%x, by Kafka as\n%x", r, again, stored)
		}
		if err := editor.Apply(r); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
	image, _ := editor.Publish(1, 1)
	if image.Feature(MetadataVersion) != LastMetadataVersion || !image.ELREnabled() {
		t.Errorf("features %v", image.FinalizedFeatures())
	}
	b := image.Broker(1)
	if b == nil {
		t.Fatal("broker 1 is not registered")
	}
	if !b.Fenced {
		t.Fatal("broker 1 is not fenced")
	}
	if !b.InControlledShutdown {
		t.Fatal("broker 1 is not in controlled shutdown")
	}
	if len(b.LogDirs) != 1 {
		t.Fatalf("broker 1 has log directories %v, want 1", b.LogDirs)
	}
	if len(b.Endpoints) != 1 {
		t.Fatalf("broker 1 has endpoints %+v, want 1", b.Endpoints)
	}
	if image.Controller(1) == nil {
		t.Fatal("controller 1 is not registered")
	}
	created := image.TopicByName("a.b_c")
	if created == nil || created.Partition(0).Directory(1) != b.LogDirs[0] {
		t.Fatalf("topic %+v", created)
	}
	// The broker was stopped, so the partition has no leader and the broker is in its ELR.
	p := created.Partition(0)
	if p.Leader != NoLeader {
		t.Errorf("got leader %d, want none", p.Leader)
	}
	if p.LeaderEpoch != 1 {
		t.Errorf("got leader epoch %d, want 1", p.LeaderEpoch)
	}
	if len(p.ISR) != 0 {
		t.Errorf("got ISR %v, want it empty", p.ISR)
	}
	if len(p.ELR) != 1 {
		t.Errorf("got ELR %v, want one broker", p.ELR)
	}
	if len(p.LastKnownELR) != 1 {
		t.Errorf("got last known ELR %v, want one broker", p.LastKnownELR)
	}
	if image.Config(BrokerResource, "")["min.insync.replicas"] == "" {
		t.Error("the cluster has no min.insync.replicas")
	}
}
