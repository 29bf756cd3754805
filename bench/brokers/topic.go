package brokers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/load"
)

// Partitions is the partition count of the benchmark topic, unless Kind.WithPartitions changes it.
const Partitions = 4

func (b *Cluster) partitions() int { return cmp.Or(b.kind.partitions, Partitions) }

// AwaitReady waits until all partitions of the topic accept records.
func (b *Cluster) AwaitReady() error {
	if err := b.AwaitListening(); err != nil {
		return err
	}
	return load.Create(b.Addr, b.partitions(), len(b.Nodes))
}

// RecreateTopic deletes and recreates the topic and waits until the old files are gone, so that every measurement
// starts with the same page cache state.
func (b *Cluster) RecreateTopic() error {
	if err := b.DeleteTopic(load.Topic); err != nil {
		return err
	}
	return load.Create(b.Addr, b.partitions(), len(b.Nodes))
}

// DeleteTopic deletes a topic and waits until its files are gone.
func (b *Cluster) DeleteTopic(topic string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if _, err := kadm.NewClient(client).DeleteTopic(ctx, topic); err != nil {
		return err
	}
	return b.awaitDeletion(topic)
}

func (b *Cluster) awaitDeletion(topic string) error {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		left := 0
		for _, p := range b.Nodes {
			names, err := filepath.Glob(filepath.Join(p.Dir, topic+"-[0-9]*"))
			if err != nil {
				return err
			}
			left += len(names)

			// brolga has closed the files of a renamed directory, but would remove them only at its next periodic check.
			for _, name := range names {
				if b.Name() == "brolga" && strings.HasSuffix(name, "-delete") {
					err = errors.Join(err, os.RemoveAll(name))
				}
			}
			if err != nil {
				return err
			}
		}
		if left == 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s: %d directories of the deleted topic still exist", b.kind.Name, left)
		}
	}
}
