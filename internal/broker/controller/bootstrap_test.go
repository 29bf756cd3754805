package controller

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/broker/shard/shardtest"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The bootstrap batch must contain the same records as in Kafka 4.4, except for the transaction name, which contains
// the cluster ID.
func TestBootstrapRecords(t *testing.T) {
	f := newFixture(t)
	batches := f.log.Batches()
	if len(batches) != 1 {
		t.Fatalf("%d batches", len(batches))
	}
	var got []string
	for _, r := range batches[0] {
		got = append(got, hex.EncodeToString(r.Value))
	}
	name := metadata.BootstrapName("test-cluster")
	begin := wire.AppendMetadataRecord(nil, &wire.BeginTransactionRecord{Name: &name}, 0)
	want := []string{
		hex.EncodeToString(begin),
		"010c00116d657461646174612e76657273696f6e002100",
		"010c0021656c696769626c652e6c65616465722e7265706c696361732e76657273696f6e000100",
		"010c000e67726f75702e76657273696f6e000100",
		"010c000e73686172652e76657273696f6e000200",
		"010c001073747265616d732e76657273696f6e000100",
		"010c00147472616e73616374696f6e2e76657273696f6e000200",
		"010c000f62726f6c67612e76657273696f6e000800", // brolga.version
		// log.durability and min.insync.replicas, each followed by its origin
		"01040004010f6c6f672e6475726162696c697479066673796e6300",
		"01040066010f6c6f672e6475726162696c6974790c66696c65733a6673796e6300",
		"0104000401146d696e2e696e73796e632e7265706c69636173023100",
		"0104006601146d696e2e696e73796e632e7265706c696361730866696c65733a3100",
		"01180000",
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	f.check()
}

// A log that is already bootstrapped is not bootstrapped again.
func TestBootstrapIsNotRepeated(t *testing.T) {
	f := newFixture(t)
	end := f.log.End()
	f.c.Resign()
	f.c.Lead(2)
	<-f.active
	if f.log.End() != end {
		t.Fatalf("%d records became %d", end, f.log.End())
	}
}

// If the bootstrap records are lost, the next leader writes them again.
func TestBootstrapIsRetried(t *testing.T) {
	f := newFixture(t)
	log := shardtest.NewLog()
	o := f.options()
	o.MetadataLog = log
	log.FailAppends(shard.ErrNotLeader)
	c := New(o)
	t.Cleanup(c.Close)
	c.Lead(1)
	if _, err := c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{}); err == nil {
		t.Fatal("a decision was taken before the first records")
	}
	log.FailAppends(nil)
	c.Lead(2)
	<-f.active
	if log.End() == 0 {
		t.Fatal("no records")
	}
}

// The feature levels passed to `kafka-storage format` are finalized and determine the record versions.
func TestCustomBootstrapRecords(t *testing.T) {
	f := newFixture(t)
	for _, c := range []struct {
		level int16
		elr   bool
		dirs  wire.UUID
	}{
		{33, true, wire.UUID{2, 1}},
		{25, false, wire.UUID{2, 1}},
		{7, false, metadata.MigratingDir},
	} {
		o := f.options()
		o.MetadataLog = shardtest.NewLog()
		o.Bootstrap = append(DefaultFeatures(c.level), &wire.UserScramCredentialRecord{Name: "u", Mechanism: 1, Salt: []byte{1}})
		g := &fixture{t: t, c: New(o), log: o.MetadataLog.(*shardtest.Log), static: f.static, active: f.active, rt: f.rt}
		t.Cleanup(g.c.Close)
		g.c.Lead(1)
		<-f.active
		image := g.image()
		if _, ok := image.Config(metadata.BrokerResource, "")[minISRKey]; !ok || image.ELREnabled() != c.elr {
			t.Errorf("level %d: configs %v, features %v", c.level, image.Config(metadata.BrokerResource, ""), image.FinalizedFeatures())
		}
		if image.ScramCredential(metadata.ScramKey{User: "u", Mechanism: 1}) == nil {
			t.Errorf("level %d: the bootstrap credential is missing", c.level)
		}
		g.start(1)
		if dir := g.create("t", 1, 1).Partition(0).Directory(1); dir != c.dirs {
			t.Errorf("level %d: directory %v", c.level, dir)
		}
		g.check()
	}
}
