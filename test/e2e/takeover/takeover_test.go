//go:build integration

package takeover

import (
	"context"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestRoundTrip alternates Kafka and brolga on the same directories. Each process must serve exactly what its
// predecessor did, commit its open transaction, and then make changes of its own.
func TestRoundTrip(t *testing.T) {
	for i, c := range []struct {
		name string
		setup
	}{
		{"4.4 static snapshots kill", setup{release: harness.KafkaPinned, snapshots: true, kill: true}},
		{"4.4 static stop", setup{release: harness.KafkaPinned, metadataDir: true}},
		{"4.4 dynamic snapshots stop", setup{release: harness.KafkaPinned, dynamic: true, snapshots: true}},
		{"4.4 dynamic kill", setup{release: harness.KafkaPinned, dynamic: true, metadataDir: true, kill: true}},
		{"3.9 static snapshots stop", setup{release: harness.Kafka39, snapshots: true}},
		{"3.9 static kill", setup{release: harness.Kafka39, kill: true}},
		{"3.9 dynamic snapshots kill", setup{release: harness.Kafka39, dynamic: true, snapshots: true, metadataDir: true, kill: true}},
		{"3.3 static snapshots stop", setup{release: harness.Kafka33, snapshots: true, metadataDir: true}},
		{"3.3 static kill", setup{release: harness.Kafka33, kill: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if i > 0 {
				harness.FullOnly(t)
			}
			roundTrip(newNode(t, c.setup))
		})
	}
}

func roundTrip(n *node) {
	var before []string
	var open *kgo.Client
	for round, start := range []func(){n.startKafka, n.startBrolga, n.startKafka, n.startBrolga} {
		start()
		if round > 0 {
			waittest.Within(n.T, timeout, func() error {
				if after, err := n.describe(); err != nil || !slices.Equal(before, after) {
					return fmt.Errorf("round %d: %v\nbefore:\n%s\nafter:\n%s", round, err, strings.Join(before, "\n"), strings.Join(after, "\n"))
				}
				return nil
			})
			n.check(open.EndTransaction(n.Context(), kgo.TryCommit))
			n.verify(round - 1)
		}
		if round == 0 {
			n.compact()
		}
		open = n.change(round)
		before = n.settled()
		if round == 0 {
			n.mustRejectRunningKafka()
		}
		n.stop()
		if snapshots, _ := filepath.Glob(n.metadataLog() + "/*[1-9]*.checkpoint"); round == 0 && n.snapshots != (len(snapshots) > 0) {
			n.Fatalf("Kafka wrote the snapshots %v", snapshots)
		}
	}
	if backups, _ := filepath.Glob(n.metadataLog() + "/kafka-backup-*/quorum-state"); len(backups) != 2 {
		n.Errorf("got the backups %v, want one for each import", backups)
	}
}

func (n *node) mustRejectRunningKafka() {
	p := harness.RunServer(n.T, n.dir, n.properties)
	if code := p.Wait(n.T, timeout); code != 1 || !strings.Contains(p.Stderr.String(), "stop Kafka first") {
		n.Fatalf("exit code %d while Kafka is running: %s", code, p.Stderr)
	}
	if _, err := os.Stat(n.metadataLog() + "/raft-state"); err == nil {
		n.Fatal("the metadata log of a running Kafka was imported")
	}
}

// client returns a client that uses only requests that both programs support.
func (n *node) client(opts ...kgo.Opt) *kgo.Client {
	versions := map[harness.KafkaRelease]*kversion.Versions{
		harness.Kafka33: kversion.V3_3_0(), harness.Kafka39: kversion.V3_9_0(), harness.KafkaPinned: kversion.Stable(),
	}
	return harness.NewFranz(n.T, n.address, append(opts, kgo.MaxVersions(versions[n.release]), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RetryTimeout(timeout))...)
}

func topicOf(round int) string { return fmt.Sprint("topic-", round) }
func userOf(round int) string  { return fmt.Sprint("user-", round) }

// hasScram reports whether the release supports SCRAM with KRaft.
func (n *node) hasScram() bool { return n.release != harness.Kafka33 }

// change makes every kind of change, and returns a producer with an open transaction.
func (n *node) change(round int) *kgo.Client {
	ctx, topic, client := n.Context(), topicOf(round), n.client()
	defer client.Close()
	admin := kadm.NewClient(client)
	for _, name := range []string{topic, "doomed-" + topic} {
		_, err := admin.CreateTopic(ctx, 3, 1, map[string]*string{"retention.ms": new("86400000")}, name)
		n.check(err)
	}
	if round > 0 {
		_, err := admin.DeleteTopic(ctx, "doomed-"+topicOf(round-1))
		n.check(err)
	}
	for earlier := range round + 1 { // every log gets records from both programs, in several leader epochs
		for i := range 30 {
			n.check(client.ProduceSync(ctx, &kgo.Record{
				Topic: topicOf(earlier), Partition: int32(i % 2), Value: fmt.Append(nil, round, "-", i),
			}).FirstErr())
		}
	}
	altered, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "segment.ms", Value: new(fmt.Sprint(3600000 + round))}}, topicOf(0))
	n.check(err)
	n.check(altered[0].Err)
	acls, err := admin.CreateACLs(ctx, kadm.NewACLs().Allow("User:"+userOf(round)).AllowHosts().Topics(topic).
		Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral))
	n.check(err)
	n.check(acls[0].Err)
	quotas, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new(userOf(round))}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1e9}},
	}})
	n.check(err)
	n.check(quotas[0].Err)
	if n.hasScram() {
		users, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{
			{User: userOf(round), Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "secret"},
		})
		n.check(err)
		n.check(users.Error())
	}
	n.consume(round, kgo.ConsumerGroup("classic"))
	if n.release == harness.KafkaPinned {
		n.consume(round, kgo.ConsumerGroup("consumer"), kgo.ServerSideBalancer())
		n.work(round)
	}
	return n.transact(round)
}

// compact has Kafka's cleaner leave empty segments, and a segment with a gap at its end.
func (n *node) compact() {
	client := n.client(kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	_, err := kadm.NewClient(client).CreateTopic(n.Context(), 2, 1, map[string]*string{
		"cleanup.policy": new("compact"), "segment.bytes": new("1048576"), "min.cleanable.dirty.ratio": new("0"),
	}, "compacted")
	n.check(err)
	for _, key := range strings.Fields("small a b a b a c") { // each large record starts a segment, except the first
		r := &kgo.Record{Topic: "compacted", Key: []byte(key), Value: make([]byte, 600_000)}
		if key == "small" {
			r.Value = r.Value[:1]
		}
		n.check(client.ProduceSync(n.Context(), r).FirstErr())
	}
	waittest.Within(n.T, timeout, func() error {
		if got := len(n.records("compacted")); got != 4 {
			return fmt.Errorf("the compacted topic has %d records", got)
		}
		return nil
	})
}

// consume resumes a consumer group and checks that it receives exactly the records of this round.
func (n *node) consume(round int, group ...kgo.Opt) {
	client := n.client(append(group, kgo.ConsumeTopics(topicOf(0)), kgo.DisableAutoCommit(), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	defer client.Close()
	ctx, cancel := context.WithTimeout(n.Context(), timeout)
	defer cancel()
	for count := 0; count < 30; {
		fetches := client.PollFetches(ctx)
		n.check(fetches.Err())
		for _, r := range fetches.Records() {
			if r.Partition == 2 {
				continue
			}
			if count++; !strings.HasPrefix(string(r.Value), fmt.Sprint(round, "-")) {
				n.Fatalf("round %d: the group received %s again", round, r.Value)
			}
		}
	}
	n.check(client.CommitUncommittedOffsets(ctx))
}

// transact aborts one transaction in partition 2 and leaves another open.
func (n *node) transact(round int) *kgo.Client {
	client := n.client(kgo.TransactionalID("writer"), kgo.TransactionTimeout(10*time.Minute))
	for _, value := range []string{"aborted", "open"} {
		n.check(client.BeginTransaction())
		n.check(client.ProduceSync(n.Context(), &kgo.Record{Topic: topicOf(round), Partition: 2, Value: []byte(value)}).FirstErr())
		if value == "aborted" {
			n.check(client.EndTransaction(n.Context(), kgo.TryAbort))
		}
	}
	return client
}

// verify checks that an earlier round's transactions are resolved, and that its user has exactly its permissions.
func (n *node) verify(round int) {
	ctx, cancel := context.WithTimeout(n.Context(), timeout)
	defer cancel()
	reader := n.client(kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topicOf(round): {2: kgo.NewOffset().AtStart()}}))
	defer reader.Close()
	fetches := reader.PollFetches(ctx)
	if n.check(fetches.Err()); len(fetches.Records()) != 1 || string(fetches.Records()[0].Value) != "open" {
		n.Fatalf("round %d: a read_committed consumer received %v", round, fetches.Records())
	}
	if !n.hasScram() {
		return
	}
	user := n.client(kgo.SeedBrokers(n.sasl), kgo.SASL(scram.Auth{User: userOf(round), Pass: "secret"}.AsSha256Mechanism()))
	defer user.Close()
	topics, err := kadm.NewClient(user).ListTopics(ctx)
	if n.check(err); !slices.Equal(topics.Names(), []string{topicOf(round)}) {
		n.Fatalf("%s can describe %v", userOf(round), topics.Names())
	}
}

// settled returns the description of the cluster once the broker has applied all changes.
func (n *node) settled() (lines []string) {
	waittest.Within(n.T, timeout, func() error {
		last := lines
		var err error
		if lines, err = n.describe(); err == nil && !slices.Equal(last, lines) {
			return fmt.Errorf("the cluster is still changing: %v", lines)
		}
		return err
	})
	return lines
}

// describe returns everything about the cluster that must survive a switch, as sorted lines.
func (n *node) describe() (lines []string, err error) {
	ctx, client := n.Context(), n.client()
	defer client.Close()
	admin := kadm.NewClient(client)
	add := func(values ...any) { lines = append(lines, strings.TrimSpace(fmt.Sprintln(values...))) }
	meta, err := admin.Metadata(ctx)
	if err != nil {
		return nil, err
	}
	add("cluster", meta.Cluster)
	for name, t := range meta.Topics {
		add("topic", name, t.ID, len(t.Partitions))
	}
	meta.Topics.FilterInternal()
	for kind, list := range map[string]func(context.Context, ...string) (kadm.ListedOffsets, error){
		"end": admin.ListEndOffsets, "stable": admin.ListCommittedOffsets,
	} {
		offsets, err := list(ctx, meta.Topics.Names()...)
		if err != nil || offsets.Error() != nil {
			return nil, fmt.Errorf("list offsets: %v, %v", err, offsets.Error())
		}
		offsets.Each(func(o kadm.ListedOffset) { add(kind, o.Topic, o.Partition, o.Offset) })
	}
	configs, err := admin.DescribeTopicConfigs(ctx, meta.Topics.Names()...)
	if err != nil {
		return nil, err
	}
	for _, t := range configs {
		for _, c := range t.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				add("config", t.Name, c.Key, c.MaybeValue())
			}
		}
	}
	groups, err := admin.ListGroups(ctx)
	if err != nil {
		return nil, err
	}
	for _, group := range groups.Groups() {
		committed, err := admin.FetchOffsets(ctx, group)
		if err != nil {
			return nil, err
		}
		committed.Each(func(o kadm.OffsetResponse) { add("committed", group, o.Topic, o.Partition, o.At) })
	}
	anyACL := kadm.NewACLs().AnyResource().Allow().AllowHosts().Operations().ResourcePatternType(kadm.ACLPatternAny)
	acls, err := admin.DescribeACLs(ctx, anyACL)
	if err != nil {
		return nil, err
	}
	for _, a := range acls[0].Described {
		add("acl", a)
	}
	quotas, err := admin.DescribeClientQuotas(ctx, false, nil)
	if err != nil {
		return nil, err
	}
	for _, q := range quotas {
		add("quota", q.Entity, q.Values)
	}
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	for _, f := range versions.FinalizedFeatures {
		if f.MaxVersionLevel > 0 {
			add("feature", f.Name, f.MaxVersionLevel)
		}
	}
	for _, name := range meta.Topics.Names() {
		if !strings.HasPrefix(name, "doomed") {
			for _, r := range n.records(name) {
				add("record", name, r.Partition, r.Offset, r.LeaderEpoch, r.ProducerID, r.Timestamp.UnixMilli(), crc32.ChecksumIEEE(r.Value))
			}
		}
	}
	slices.Sort(lines)
	return lines, nil
}

// records returns all records in the first two partitions of a topic.
func (n *node) records(topic string) (all []*kgo.Record) {
	ctx, cancel := context.WithTimeout(n.Context(), timeout)
	defer cancel()
	start := kgo.NewOffset().AtStart()
	client := n.client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: start, 1: start}}))
	defer client.Close()
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	n.check(err)
	for next := [2]int64{}; next[0] < ends[topic][0].Offset || next[1] < ends[topic][1].Offset; {
		fetches := client.PollFetches(ctx)
		n.check(fetches.Err())
		for _, r := range fetches.Records() {
			all, next[r.Partition] = append(all, r), r.Offset+1
		}
	}
	return all
}
