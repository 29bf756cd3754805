//go:build integration

package tiering

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// quickly returns the broker configs that make uploads, eviction and retries happen within a second.
func quickly(more ...string) []string {
	return append([]string{
		"remote.log.manager.task.interval.ms=200", "remote.log.manager.task.retry.backoff.max.ms=500", "log.retention.check.interval.ms=200",
		"log.segment.delete.delay.ms=0", "storage.request.timeout.ms=3000",
	}, more...)
}

// cluster is a running cluster with an object store.
type cluster struct {
	testing.TB
	*fleet.Fleet
	admin *kadm.Client
}

func newCluster(t testing.TB, f *fleet.Fleet) cluster {
	return cluster{t, f, f.Admin(t, adminapi.ClientOptions()...)}
}

// create creates a tiered topic with one partition, whose closed segments are evicted as soon as they are uploaded.
func (c cluster) create(topic string, replicas int16, configs ...string) {
	c.Helper()
	all := map[string]*string{}
	for _, config := range append([]string{"remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1"}, configs...) {
		key, value, _ := strings.Cut(config, "=")
		all[key] = &value
	}
	if r, err := c.admin.CreateTopic(c.Context(), 1, replicas, all, topic); err != nil {
		c.Fatal(err, r.ErrMessage)
	}
}

// valueOf returns the incompressible value of the record at an offset.
func valueOf(offset int64, size int) []byte {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], uint64(offset))
	value := make([]byte, size)
	rand.NewChaCha8(seed).Read(value)
	return value
}

const recordBytes = 50_000

func (c cluster) producer(opts ...kgo.Opt) *kgo.Client {
	return c.Client(c, append([]kgo.Opt{kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(256 << 10),
		kgo.MetadataMinAge(100 * time.Millisecond)}, opts...)...)
}

// produce writes the records with the offsets from up to to.
func (c cluster) produce(topic string, from, to int64) {
	c.Helper()
	client := c.producer()
	defer client.Close()
	var records []*kgo.Record
	for offset := from; offset < to; offset++ {
		records = append(records, &kgo.Record{Topic: topic, Value: valueOf(offset, recordBytes)})
	}
	ctx, cancel := context.WithTimeout(c.Context(), waittest.Timeout)
	defer cancel()
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		c.Fatal(err)
	}
}

// consume starts to read the records that produce wrote. The result is an error if any is skipped or differs, or if the
// offset is out of range.
func (c cluster) consume(topic string, from, to int64, opts ...kgo.Opt) <-chan error {
	client := c.Client(c, append(opts, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(from)}}),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.MetadataMinAge(100*time.Millisecond), kgo.FetchMaxWait(500*time.Millisecond))...)
	read := func(ctx context.Context) error {
		for next := from; next < to; {
			fetches := client.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				return fmt.Errorf("at offset %d: %w", next, err)
			}
			for _, r := range fetches.Records() {
				if r.Offset != next || !bytes.Equal(r.Value, valueOf(next, recordBytes)) {
					return fmt.Errorf("got offset %d, want %d with its value", r.Offset, next)
				}
				next++
			}
		}
		return nil
	}
	done := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(c.Context(), 2*waittest.Timeout)
		defer cancel()
		defer client.Close()
		done <- read(ctx)
	}()
	return done
}

func (c cluster) mustConsume(topic string, from, to int64, opts ...kgo.Opt) {
	c.Helper()
	if err := <-c.consume(topic, from, to, opts...); err != nil {
		c.Fatal(err)
	}
}

// replica returns the state of a topic's first partition on a node.
func (c cluster) replica(n *fleet.Node, topic string) (adminapi.TieredPartition, error) {
	client := c.Client(c, append(adminapi.ClientOptions(), kgo.SeedBrokers(n.Address))...)
	defer client.Close()
	s, err := adminapi.Call[adminapi.StorageStatus](c.Context(), client.SeedBrokers()[0], adminapi.StorageStatusOperation,
		adminapi.StorageStatusQuery{Topic: topic})
	if err != nil || len(s.Partitions) == 0 {
		return adminapi.TieredPartition{}, fmt.Errorf("node %d has no replica of %s: %w", n.ID, topic, err)
	}
	return s.Partitions[0], nil
}

// awaitEviction waits until the nodes no longer have the records below an offset.
func (c cluster) awaitEviction(topic string, below int64, nodes ...*fleet.Node) {
	c.Helper()
	for _, n := range nodes {
		waittest.Eventually(c, func() error {
			r, err := c.replica(n, topic)
			if err == nil && r.LocalStartOffset < below {
				err = fmt.Errorf("node %d has not evicted up to %d: %+v", n.ID, below, r)
			}
			return err
		})
	}
}

// await runs a brolga command until it exits with the code and prints all of want, separated by |.
func (c cluster) await(code int, want string, args ...string) {
	c.Helper()
	waittest.Eventually(c, func() error {
		cmd := exec.CommandContext(c.Context(), harness.Binary(c), slices.Concat(args, []string{"--bootstrap-server", c.Bootstrap()})...)
		out, _ := cmd.CombinedOutput()
		missing := slices.ContainsFunc(strings.Split(want, "|"), func(s string) bool { return !strings.Contains(string(out), s) })
		if got := cmd.ProcessState.ExitCode(); missing || (code >= 0 && got != code) {
			return fmt.Errorf("%v exited with %d, want %d and %q:\n%s", args, got, code, want, out)
		}
		return nil
	})
}

// anyCode makes await accept every exit code.
const anyCode = -1
