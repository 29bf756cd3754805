//go:build integration

package mirror

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestStandbyFollowsRandomChanges makes ordinary changes in Kafka, and then fails over. Everything must match or be named in the report.
// BROLGA_STANDBY_SEED selects the changes. Their timing relative to the mirror varies.
func TestStandbyFollowsRandomChanges(t *testing.T) {
	t.Parallel()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("BROLGA_STANDBY_SEED"), "1"), 10, 64)
	check(t, err)
	changes, releases := 50, []harness.KafkaRelease{harness.KafkaPinned}
	if harness.Full() {
		changes, releases = 400, append(releases, harness.Kafka24) // which has no topic IDs
	}
	for _, release := range releases {
		t.Run(string(release), func(t *testing.T) {
			s := newStandby(t, release, seed)
			for i := range changes {
				t.Logf("seed %d, change %d: %s", seed, i, s.change())
			}
			s.failOver()
		})
	}
}

func TestStatusSaysHowToCopyAPromotedTopicAgain(t *testing.T) {
	t.Parallel()
	old, c := launch(t, newSource(t, "")), startDestination(t)
	old.create("orders", 1)
	old.produce(numbered("orders", 0, 10)...)
	old.commit("billing", "orders", 3)
	file := c.mirrorFrom(old)
	_, err := adminapi.ChangeMirror(t.Context(), c.Client(t, adminapi.ClientOptions()...), adminapi.MirrorPromoteOperation,
		adminapi.MirrorChange{Name: "old"})
	check(t, err)
	c.tool("topics --delete --topic orders")
	const remedy = "resume old --topics orders"
	c.AwaitMirror(t, 0, "status old", "1 topic not copied", "Not copied: topic orders: .*run brolga mirror "+remedy)
	c.Mirror(t, 1, "verify "+file, "DIFFERENCE +topic orders: .*run brolga mirror "+remedy)
	c.Mirror(t, 0, "failover old --dry-run", `topic orders: all records \(10 offsets\)`)
	c.Mirror(t, 0, remedy)
	c.awaitEnd("orders", 10)
	c.Mirror(t, 0, "verify "+file, "10 records in 1 topic, and 1 group")
}

// standby is a source, its mirror, and what the test has done to the source.
type standby struct {
	t            *testing.T
	source, dest *cluster
	hasIDs       bool
	rng          *rand.Rand
	topics       map[string]*sourceTopic
	serial       int
}

type sourceTopic struct {
	// generation tells a topic from earlier ones with its name. It begins each record's value, and is the metadata of each offset.
	generation string
	partitions int32
}

func newStandby(t *testing.T, release harness.KafkaRelease, seed uint64) *standby {
	s := &standby{t: t, hasIDs: release != harness.Kafka24, rng: rand.New(rand.NewPCG(seed, 0)), topics: map[string]*sourceTopic{}}
	s.source = launch(t, newSource(t, release, "auto.create.topics.enable=false"))
	s.dest = startDestination(t, "mirror.discovery.interval.ms=300", "mirror.offsets.interval.ms=100")
	for _, c := range []*cluster{s.source, s.dest} {
		c.client = c.Client(t, append(adminapi.ClientOptions(), kgo.MetadataMinAge(10*time.Millisecond))...)
		c.admin = kadm.NewClient(c.client)
	}
	s.dest.mirrorFrom(s.source)
	return s
}

func pick[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

// retry repeats a request that may reach the source before an earlier change has taken effect.
func (s *standby) retry(request func(ctx context.Context) error) {
	s.t.Helper()
	waittest.Eventually(s.t, func() error { return request(s.t.Context()) })
}

// change makes a random change and describes it. Its choices depend only on the seed.
func (s *standby) change() string {
	name, group := fmt.Sprint("topic", s.rng.IntN(8)), fmt.Sprint("group", s.rng.IntN(5))
	topic := s.topics[name]
	if topic == nil {
		return s.createTopic(name)
	}
	partition := s.rng.Int32N(topic.partitions)
	switch n := s.rng.IntN(100); {
	case n < 24:
		return s.produce(name, partition)
	case n < 46:
		return s.commit(group, name, partition)
	case n < 53:
		return s.deleteTopic(name)
	case n < 59:
		return s.deleteTopic(name) + ", " + s.createTopic(name)
	case n < 64:
		topic.partitions++
		resp, err := s.source.admin.UpdatePartitions(s.t.Context(), int(topic.partitions), name)
		check(s.t, err, resp.Error())
		s.ends(name)
		return "grow " + name
	case n < 72:
		return s.alter(s.source, kmsg.ConfigResourceTypeTopic, name, s.topicConfig())
	case n < 76:
		setting := pick(s.rng, "log.retention.ms=", "log.retention.ms=86400000", "message.max.bytes=", "message.max.bytes=2000000")
		return s.alter(pick(s.rng, s.source, s.dest), kmsg.ConfigResourceTypeBroker, "", setting)
	case n < 78 && s.hasIDs:
		return s.alter(s.source, kmsg.ConfigResourceTypeGroupConfig, group, "consumer.session.timeout.ms=50000")
	case n < 81:
		s.retry(func(ctx context.Context) error {
			_, err := s.source.admin.DeleteGroup(ctx, group)
			return except(err, kerr.GroupIDNotFound)
		})
		return "delete " + group
	case n < 84:
		s.retry(func(ctx context.Context) error {
			_, err := s.source.admin.DeleteOffsets(ctx, group, kadm.TopicsSet{name: {partition: {}}})
			return except(err, kerr.GroupIDNotFound)
		})
		return fmt.Sprintf("delete the offset of %s for %s-%d", group, name, partition)
	case n < 87:
		before := kadm.Offsets{name: {partition: {Topic: name, Partition: partition, At: s.ends(name)[partition].Offset / 2}}}
		resp, err := s.source.admin.DeleteRecords(s.t.Context(), before)
		check(s.t, err, except(resp.Error(), kerr.PolicyViolation)) // the topic may be compacted
		return fmt.Sprintf("delete records of %s-%d", name, partition)
	case n < 91:
		return s.removeFailedCopies(s.rng.IntN(2) == 0)
	}
	s.awaitOffsets()
	return "wait for the offsets"
}

func except(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

// topicConfig returns a setting, whose value is empty to remove it. Some values equal a default.
func (s *standby) topicConfig() string {
	return pick(s.rng, "retention.ms=", "retention.ms=-1", "retention.ms=604800000", "retention.ms=86400000", "cleanup.policy=",
		"cleanup.policy=compact", "max.message.bytes=", "max.message.bytes=3000000", "message.timestamp.type=LogAppendTime")
}

func (s *standby) alter(c *cluster, kind kmsg.ConfigResourceType, name, setting string) string {
	key, value, _ := strings.Cut(setting, "=")
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: &value}
	if value == "" {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	req := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
		{ResourceType: kind, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}},
	}}
	resp, err := req.RequestWith(s.t.Context(), c.client)
	check(s.t, err)
	check(s.t, kerr.ErrorForCode(resp.Resources[0].ErrorCode))
	return fmt.Sprintf("set %s for %v %q at %s", setting, kind, name, c.Bootstrap())
}

func (s *standby) createTopic(name string) string {
	s.serial++
	topic := &sourceTopic{generation: fmt.Sprint("generation", s.serial), partitions: 1 + s.rng.Int32N(3)}
	configs := map[string]*string{}
	if key, value, _ := strings.Cut(s.topicConfig(), "="); value != "" {
		configs[key] = &value
	}
	s.retry(func(ctx context.Context) error {
		_, err := s.source.admin.CreateTopic(ctx, topic.partitions, 1, configs, name)
		return err
	})
	s.topics[name] = topic
	s.ends(name)
	return fmt.Sprintf("create %s as %v", name, *topic)
}

func (s *standby) deleteTopic(name string) string {
	_, err := s.source.admin.DeleteTopic(s.t.Context(), name)
	check(s.t, err)
	delete(s.topics, name)
	waittest.Until(s.t, "the deletion", func() bool {
		listed, err := s.source.admin.ListTopics(s.t.Context())
		return err == nil && !listed.Has(name)
	})
	return "delete " + name
}

// ends waits until all partitions of a source topic are available.
func (s *standby) ends(name string) (ends map[int32]kadm.ListedOffset) {
	s.retry(func(ctx context.Context) error {
		listed, err := s.source.admin.ListEndOffsets(ctx, name)
		if ends = listed[name]; len(ends) != int(s.topics[name].partitions) {
			return fmt.Errorf("%s has %d partitions: %w", name, len(ends), err)
		}
		return cmp.Or(err, listed.Error())
	})
	return ends
}

func (s *standby) produce(name string, partition int32) string {
	var records []*kgo.Record
	for range 1 + s.rng.IntN(20) {
		s.serial++
		value := fmt.Append(nil, s.topics[name].generation, " ", s.serial)
		records = append(records, &kgo.Record{Topic: name, Partition: partition, Key: value, Value: value})
	}
	if s.rng.IntN(6) == 0 {
		s.source.begin(records...)(pick(s.rng, kgo.TryCommit, kgo.TryAbort))
	} else {
		producer := s.source.Client(s.t, kgo.RecordPartitioner(kgo.ManualPartitioner())) // an older one may know an older topic ID
		defer producer.Close()
		check(s.t, producer.ProduceSync(s.t.Context(), records...).FirstErr())
	}
	return fmt.Sprintf("write %d records to %s-%d", len(records), name, partition)
}

func (s *standby) commit(group, name string, partition int32) string {
	at := int64(s.rng.Float64() * float64(s.ends(name)[partition].Offset+1))
	offset := kadm.Offset{Topic: name, Partition: partition, At: at, LeaderEpoch: -1, Metadata: s.topics[name].generation}
	s.retry(func(ctx context.Context) error {
		return s.source.admin.CommitAllOffsets(ctx, group, kadm.Offsets{name: {partition: offset}})
	})
	return fmt.Sprintf("commit %s-%d@%d for %s", name, partition, at, group)
}

func (s *standby) status() adminapi.Mirror {
	status, err := adminapi.Call[adminapi.MirrorStatus](s.t.Context(), s.dest.client, adminapi.MirrorStatusOperation, adminapi.MirrorQuery{})
	check(s.t, err)
	return status.Mirrors[0]
}

// removeFailedCopies does what the status advises.
func (s *standby) removeFailedCopies(failOver bool) string {
	s.checkGenerations(s.dest.contents())
	var names []string
	for _, topic := range s.status().Topics {
		if topic.State != adminapi.MirrorFailed {
			continue
		}
		if failOver {
			s.dest.Mirror(s.t, 0, "failover old --yes --topics "+topic.Topic)
		}
		_, err := s.dest.admin.DeleteTopic(s.t.Context(), topic.Topic)
		check(s.t, err)
		names = append(names, topic.Topic)
	}
	return fmt.Sprintf("delete the failed copies %v (failover: %v)", names, failOver)
}

// awaitOffsets requires that a new snapshot is stored without an operator's help.
func (s *standby) awaitOffsets() {
	began := time.Now()
	s.retry(func(context.Context) error {
		waited, m := time.Since(began), s.status()
		copying := slices.ContainsFunc(m.Topics, func(t adminapi.MirrorTopic) bool { return t.State == adminapi.MirrorMirroring })
		if copying && (m.OffsetAgeSeconds == nil || *m.OffsetAgeSeconds >= waited.Seconds()) {
			return fmt.Errorf("the offsets wait for %v", m.OffsetObstacles)
		}
		return nil
	})
}

// topicContents is what clients see of a topic.
type topicContents struct {
	id kadm.TopicID
	// records has the offset, timestamp and value of the committed records of each partition.
	records [][]string
	configs map[string]kadm.Config
	// offsets are by group and partition.
	offsets map[string]map[int32]kadm.Offset
}

// contents reads a cluster without the code under test. It tries again if the mirror changes a topic meanwhile.
func (c *cluster) contents() (all map[string]*topicContents) {
	waittest.Eventually(c.t, func() (err error) {
		ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
		defer cancel()
		all, err = c.readContents(ctx)
		return err
	})
	return all
}

func (c *cluster) readContents(ctx context.Context) (map[string]*topicContents, error) {
	topics, topicsErr := c.admin.ListTopics(ctx)
	groups, groupsErr := c.admin.ListGroups(ctx)
	configs, configsErr := c.admin.DescribeTopicConfigs(ctx, topics.Names()...)
	all := map[string]*topicContents{}
	for _, resource := range configs {
		topic := &topicContents{id: topics[resource.Name].ID, records: make([][]string, len(topics[resource.Name].Partitions))}
		topic.configs, topic.offsets = map[string]kadm.Config{}, map[string]map[int32]kadm.Offset{}
		for _, entry := range resource.Configs {
			if config.MirroredTopicConfig(entry.Key) {
				topic.configs[entry.Key] = entry
			}
		}
		all[resource.Name], configsErr = topic, cmp.Or(configsErr, resource.Err)
	}
	for _, group := range groups.Groups() {
		offsets, err := c.admin.FetchOffsets(ctx, group)
		groupsErr = cmp.Or(groupsErr, err, offsets.Error())
		for name, partitions := range offsets.Offsets() {
			if all[name] != nil {
				all[name].offsets[group] = partitions
			}
		}
	}
	return all, cmp.Or(topicsErr, groupsErr, configsErr, c.readRecords(ctx, all))
}

func (c *cluster) readRecords(ctx context.Context, all map[string]*topicContents) error {
	starts, startsErr := c.admin.ListStartOffsets(ctx)
	ends, endsErr := c.admin.ListCommittedOffsets(ctx)
	if err := cmp.Or(startsErr, endsErr, starts.Error(), ends.Error()); err != nil {
		return err
	}
	unread := starts.Offsets()
	unread.DeleteFunc(func(o kadm.Offset) bool {
		return all[o.Topic] == nil || int(o.Partition) >= len(all[o.Topic].records) || o.At >= ends[o.Topic][o.Partition].Offset
	})
	from := map[string]map[int32]kgo.Offset{}
	for name, partitions := range unread {
		from[name] = map[int32]kgo.Offset{}
		for number := range partitions {
			from[name][number] = kgo.NewOffset().AtStart()
		}
	}
	consumer := c.Client(c.t, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(50*time.Millisecond),
		kgo.ConsumePartitions(from))
	defer consumer.Close()
	for len(unread) > 0 && ctx.Err() == nil {
		for _, r := range consumer.PollFetches(ctx).Records() {
			if records := &all[r.Topic].records[r.Partition]; !r.Attrs.IsControl() {
				*records = append(*records, fmt.Sprintf("%d %d %s", r.Offset, r.Timestamp.UnixMilli(), r.Value))
			}
			if r.Offset+1 >= ends[r.Topic][r.Partition].Offset {
				unread.Delete(r.Topic, r.Partition)
			}
		}
	}
	return ctx.Err()
}

// checkGenerations requires that no partition of a copy has records or offsets of two source topics. No report excuses that.
func (s *standby) checkGenerations(copies map[string]*topicContents) {
	for name, topic := range copies {
		for number, records := range topic.records {
			generations := map[string]bool{}
			for _, record := range records {
				generations[strings.Fields(record)[2]] = true
			}
			for _, offsets := range topic.offsets {
				if o := offsets[int32(number)]; o.At > 0 {
					generations[o.Metadata] = true
				}
			}
			if len(generations) > 1 {
				s.t.Fatalf("%s-%d has the records %v and the offsets %v", name, number, records, topic.offsets)
			}
		}
	}
}

func (s *standby) report(options string) (r adminapi.MirrorResult) {
	output := s.dest.Mirror(s.t, 0, "failover old --json "+options)
	check(s.t, json.NewDecoder(strings.NewReader(output)).Decode(&r))
	return r
}

func (s *standby) failOver() {
	s.awaitOffsets()
	originals := s.source.contents()
	s.retry(func(context.Context) error { return s.compare(originals, s.dest.contents(), s.report("--dry-run")) })
	s.source.Nodes[0].Signal(syscall.SIGKILL)
	report := s.report("--yes")
	s.t.Logf("the report: %v", report.Warnings)
	copies := s.dest.contents()
	check(s.t, s.compare(originals, copies, report))

	s.dest.create("plain", 1)
	var plain *topicContents
	waittest.Until(s.t, "the client's cached metadata has the new topic", func() bool {
		plain = s.dest.contents()["plain"]
		return plain != nil
	})
	defaults := plain.configs
	for name, original := range originals {
		for key, want := range original.configs {
			override := want.Source == kmsg.ConfigSourceDynamicTopicConfig || want.MaybeValue() != new(defaults[key]).MaybeValue()
			if !names(report, name, "", uncopied) && override != (copies[name].configs[key].Source == kmsg.ConfigSourceDynamicTopicConfig) {
				s.t.Errorf("%s of %s is %+v, and in the source %+v", key, name, copies[name].configs[key], want)
			}
		}
	}
}

const uncopied = "of the source's topic are missing"

func names(report adminapi.MirrorResult, topic, group, reason string) bool {
	return slices.ContainsFunc(report.Warnings, func(i adminapi.MirrorIssue) bool {
		return i.Topic == topic && i.Group == group && strings.Contains(i.Reason, reason)
	})
}

// compare returns the differences that a report does not name, and its claims that are false.
func (s *standby) compare(originals, copies map[string]*topicContents, report adminapi.MirrorResult) error {
	s.checkGenerations(copies)
	var errs []error
	if !names(report, "", "", "group configs") {
		errs = append(errs, errors.New("the report does not mention group configs"))
	}
	for name := range copies {
		if originals[name] == nil && !names(report, name, "", "was deleted") {
			errs = append(errs, fmt.Errorf("only the standby has %s", name))
		}
	}
	for name, original := range originals {
		sameID := slices.ContainsFunc(report.Stopped, func(t adminapi.MirrorTopic) bool {
			return t.SourceTopicID == base64.RawURLEncoding.EncodeToString(original.id[:])
		})
		switch omitted := names(report, name, "", uncopied); {
		case copies[name] == nil, omitted && sameID:
			errs = append(errs, fmt.Errorf("%s is not being copied", name))
		case !omitted:
			errs = append(errs, compareTopic(name, original, copies[name], report)...)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%w\nthe report: %v", err, report.Warnings)
	}
	return nil
}

func compareTopic(name string, original, copied *topicContents, report adminapi.MirrorResult) (errs []error) {
	same := slices.Equal[[]string]
	if names(report, name, "", "unverified") { // it keeps the records that the source has deleted
		same = func(want, got []string) bool { return slices.Equal(want, got[max(0, len(got)-len(want)):]) }
	}
	if !slices.EqualFunc(original.records, copied.records, same) {
		errs = append(errs, fmt.Errorf("%s has the records %v, want %v", name, copied.records, original.records))
	}
	for key, want := range original.configs {
		if got := copied.configs[key]; got.MaybeValue() != want.MaybeValue() {
			errs = append(errs, fmt.Errorf("%s has %s=%s, want %s", name, key, got.MaybeValue(), want.MaybeValue()))
		}
	}
	groups := maps.Clone(original.offsets)
	maps.Copy(groups, copied.offsets)
	for group := range groups {
		want, got := original.offsets[group], copied.offsets[group]
		if (len(got) > len(want)) != names(report, name, group, "no longer finds") {
			errs = append(errs, fmt.Errorf("the report is wrong about %s, which has %v, and in the source %v", group, got, want))
		}
		for number, o := range want {
			if got[number].At != o.At || got[number].Metadata != o.Metadata {
				errs = append(errs, fmt.Errorf("%s has the offset %v, want %v", group, got[number], o))
			}
		}
	}
	return errs
}
