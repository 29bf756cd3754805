package console

import (
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestLabPartB runs part B of the lab, using the same requests as the UI.
func TestLabPartB(t *testing.T) {
	w := newTestEnv(t)
	// 0. Create mytopic with 5 partitions.
	made := get[jsontype.Done](w, "POST", "topics", resources.NewTopic{Name: "mytopic", Partitions: 5, ReplicationFactor: 3})
	if !strings.HasPrefix(made.Command, "brolga topic create mytopic --partitions 5 --replication-factor 3 -b ") {
		t.Errorf("the command line is %s", made.Command)
	}
	// 1. Find it, with its replicas, in-sync replicas and configs.
	page := get[view.TopicPage](w, "GET", "topics?q=MYTO", nil)
	if page.Matched != 1 {
		t.Fatalf("got %d matching topics, want 1", page.Matched)
	}
	if page.Topics[0].Name != "mytopic" {
		t.Fatalf("the matching topic is %q, want mytopic", page.Topics[0].Name)
	}
	if page.Topics[0].ReplicationFactor != 3 {
		t.Fatalf("replication factor is %v, want 3", page.Topics[0].ReplicationFactor)
	}
	if page.Topics[0].Partitions != 5 {
		t.Fatalf("got %d partitions, want 5", page.Topics[0].Partitions)
	}
	topic := get[manage.Topic](w, "GET", "topics/mytopic", nil)
	if len(topic.PartitionList) != 5 {
		t.Fatalf("got %d partitions, want 5", len(topic.PartitionList))
	}
	for _, p := range topic.PartitionList {
		if p.Leader < 0 {
			t.Errorf("partition %d: leader is %d, want a broker", p.Partition, p.Leader)
		}
		if len(p.Replicas) != 3 {
			t.Errorf("partition %d: got %d replicas, want 3", p.Partition, len(p.Replicas))
		} else if !p.Replicas[0].InSync {
			t.Errorf("partition %d: the first replica is not in sync", p.Partition)
		}
		if p.End != 0 {
			t.Errorf("partition %d: end offset is %v, want 0", p.Partition, p.End)
		}
	}
	if c := get[manage.ConfigList](w, "GET", "topics/mytopic/configs", nil); len(c.Configs) < 10 {
		t.Errorf("%d configs", len(c.Configs))
	}
	//  2. and 3. Ten records without a key are spread across all partitions.
	value := "hello"
	keyless := get[records.Produced](w, "POST", "topics/mytopic/messages",
		view.Produce{Messages: []view.NewMessage{{Value: &value}}, Copies: 10})
	if keyless.Written != 10 || len(keyless.Partitions) != 5 {
		t.Fatalf("written: %+v", keyless.Partitions)
	}
	for _, p := range keyless.Partitions {
		if p.Count != 2 {
			t.Errorf("got %d records in partition %d", p.Count, p.Partition)
		}
	}
	//  4. and 5. Ten records with the same key land in the partition that the Java partitioner selects.
	key := "my key"
	keyed := get[records.Produced](w, "POST", "topics/mytopic/messages", view.Produce{
		Messages: []view.NewMessage{{Key: &key, Value: &value}}, Copies: 10,
	})
	if len(keyed.Partitions) != 1 {
		t.Fatalf("one key was written to %+v, want one partition", keyed.Partitions)
	}
	if keyed.Partitions[0].Partition != 3 {
		t.Fatalf("the key's partition is %v, want 3", keyed.Partitions[0].Partition)
	}
	if keyed.Partitions[0].Count != 10 {
		t.Fatalf("got %d written records, want 10", keyed.Partitions[0].Count)
	}
	read := get[view.MessagePage](w, "GET", "topics/mytopic/messages?limit=100", nil)
	if len(read.Messages) != 20 || !read.Progress.Complete {
		t.Fatalf("%d messages, %+v", len(read.Messages), read.Progress)
	}
	for _, m := range read.Messages[:10] {
		if m.Key.Data != "my key" || m.Partition != 3 {
			t.Errorf("newest first: %+v", m)
		}
	}
	facts := get[view.LearnFacts](w, "GET", "learn", nil)
	if facts.Keyless != 10 {
		t.Errorf("tour facts: got %d records without a key, want 10", facts.Keyless)
	}
	if facts.WithKey != 10 {
		t.Errorf("tour facts: got %d records with a key, want 10", facts.WithKey)
	}
	if len(facts.KeyPartitions) != 1 || facts.KeyPartitions[0] != facts.Partitioner.Partition {
		t.Errorf("tour facts: the key is in the partitions %v, want only %d", facts.KeyPartitions, facts.Partitioner.Partition)
	}
}
