package clusterrestore

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

var ordersID = wire.UUID{1}

func setting(resourceType int8, name, key, value string) wire.Record {
	return &wire.ConfigRecord{ResourceType: resourceType, ResourceName: name, Name: key, Value: &value}
}

func imageOf(t testing.TB, records []wire.Record) *metadata.Image {
	t.Helper()
	image, _, err := metadata.Empty().Apply(records, int64(len(records)), 1)
	if err != nil {
		t.Fatal(err)
	}
	return image
}

// testBackup returns a backup of brokers 1 to 3, in which every partition is empty at offset 100.
func testBackup(t testing.TB, more ...wire.Record) *catalog.Descriptor {
	records := []wire.Record{
		&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: 30},
		&wire.FeatureLevelRecord{Name: metadata.TransactionVersion, FeatureLevel: 1},
		&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: metadata.OwnFormatsLevel},
		&wire.StorageRecord{StorageId: wire.UUID{9}, Generation: 7, Version: 40, Tokens: []wire.UUID{{8}}},
		&wire.BackupRecord{Id: wire.UUID{5}, Generation: 6, Length: 1},
		&wire.ProducerIdsRecord{NextProducerId: 5000},
		&wire.AccessControlEntryRecord{
			Id: wire.UUID{6}, ResourceType: 2, ResourceName: "orders", PatternType: 3, Principal: "User:alice", Host: "*", Operation: 3,
			PermissionType: 3,
		},
		&wire.UserScramCredentialRecord{Name: "alice", Mechanism: 1, Iterations: 4096,
			Salt: []byte{1}, StoredKey: []byte{2}, ServerKey: []byte{3}},
		&wire.ClientQuotaRecord{Entity: []wire.ClientQuotaRecordEntityData{{EntityType: "user"}}, Key: "producer_byte_rate", Value: 1000},
		&wire.RoleMemberRecord{Role: "readers", Member: "Group:sales"},
		&wire.DelegationTokenRecord{TokenId: "token"},
		setting(metadata.BrokerResource, "", "log.retention.ms", "1000"),
		setting(metadata.BrokerResource, "", minISRKey, "2"),
		setting(metadata.ConfigOriginResource, "", minISRKey, metadata.FromFiles+"2"),
		setting(metadata.BrokerResource, "", "backup.interval.ms", "60000"),
		setting(metadata.BrokerResource, "", "leader.replication.throttled.rate", "1"),
		setting(metadata.BrokerResource, "2", "num.io.threads", "3"),
		setting(metadata.GroupResource, "g", "consumer.session.timeout.ms", "50000"),
		setting(metadata.ClientMetricsResource, "m", "interval.ms", "1000"),
		setting(metadata.SearchResource, "", metadata.SearchKeyPrefix+"1", "query"),
		setting(metadata.BalancerResource, metadata.BrokerModesName, "3", string(metadata.Maintenance)),
		setting(metadata.TopicResource, "orders", minISRKey, "2"),
		setting(metadata.TopicResource, "orders", "follower.replication.throttled.replicas", "*"),
		setting(metadata.TopicResource, "orders", "table.enable", "true"),
		setting(metadata.TopicResource, "payments", "retention.ms", "5"),
	}
	for id := int32(1); id <= 3; id++ {
		records = append(records, &wire.RegisterBrokerRecord{BrokerId: id})
	}
	for i, name := range []string{"orders", "payments", metadata.OffsetsTopic, metadata.SchemasTopic} {
		id := wire.UUID{byte(i + 1)}
		records = append(records, &wire.TopicRecord{Name: name, TopicId: id})
		for p := range int32(15) {
			records = append(records, &wire.PartitionRecord{
				TopicId: id, PartitionId: p, Replicas: []int32{3, 1, 2}, Isr: []int32{1}, Leader: 1, LeaderEpoch: p,
			})
		}
	}
	d := &catalog.Descriptor{
		Backup: metadata.Backup{ID: wire.UUID{4}, Generation: 7, TimeMs: 1000, Complete: true}, StorageID: wire.UUID{9}, ClusterID: "source",
		Image: imageOf(t, append(records, more...)),
	}
	for topic := range d.Image.Topics() {
		for p := range topic.Partitions() {
			d.Partitions = append(d.Partitions, catalog.Partition{
				Key: metadata.PartitionID{TopicID: topic.ID, Partition: p}, Log: metadata.RemoteLog{StartOffset: 100, EndOffset: 100, LastEpoch: -1},
			})
		}
	}
	slices.SortFunc(d.Partitions, func(a, b catalog.Partition) int { return catalog.CompareKeys(a.Key, b.Key) })
	return d
}

func mustPlan(t testing.TB, d *catalog.Descriptor, o Options) (*Plan, *metadata.Image) {
	t.Helper()
	plan, err := NewPlan(d, o)
	if err != nil {
		t.Fatal(err)
	}
	return plan, imageOf(t, plan.Records)
}

func want(t testing.TB, what string, got any, expected string) {
	t.Helper()
	if fmt.Sprint(got) != expected {
		t.Errorf("%s: %v, want %s", what, got, expected)
	}
}

func wantWarnings(t testing.TB, plan *Plan, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if all := strings.Join(plan.Summary.Warnings, "\n"); !strings.Contains(all, text) {
			t.Errorf("no warning has %q:\n%s", text, all)
		}
	}
}

func TestPlanKeepsClusterStateAndDropsNodeState(t *testing.T) {
	plan, image := mustPlan(t, testBackup(t), Options{Brokers: []int32{3, 2, 1}, SourceURL: "s3://bucket"})
	var configs []string
	for resource, values := range image.Configs() {
		configs = append(configs, fmt.Sprint(resource, values))
	}
	want(t, "configs", strings.Join(configs, "\n"), `{2 orders} map[min.insync.replicas:2]
{2 payments} map[retention.ms:5]
{4 } map[log.retention.ms:1000 min.insync.replicas:2]
{16 m} map[interval.ms:1000]
{32 g} map[consumer.session.timeout.ms:50000]
{101 } map[console.saved.search.1:query]
{102 } map[min.insync.replicas:files:2]
{104 schedule} map[backup.interval.ms:60000]
{104 tables} map[orders:AQAAAAAAAAAAAAAAAAAAAA]`)
	want(t, "features", image.FinalizedFeatures(), "map[brolga.version:6 metadata.version:30 transaction.version:1]")
	want(t, "role members", image.MembersOf("readers"), "[Group:sales]")
	want(t, "ACLs, users and quotas", []int{
		len(slices.Collect(image.ACLs())), len(slices.Collect(image.ScramCredentials())), len(slices.Collect(image.ClientQuotas())),
	}, "[1 1 1]")
	want(t, "brokers, backups and tokens", []int{image.BrokerCount(), len(image.Backups()), image.DelegationTokenCount()}, "[0 0 0]")
	p := image.TopicByID(ordersID).Partition(3)
	want(t, "partition", []any{p.Leader, p.Replicas, p.ISR}, "[-1 [3 1 2] [3 1 2]]")
	pointer, _ := image.RemoteLog(ordersID, 3)
	want(t, "pointer", []any{pointer.StartOffset, pointer.EndOffset, pointer.Version, image.RemoteLogCount()}, "[100 100 1 60]")
	want(t, "retention is suspended", image.RetentionSuspended(ordersID), "true")
	wantWarnings(t, plan, "backup.interval.ms=60000 applies from", "individual brokers are not restored: 2", "Delegation tokens",
		"the source's tables: orders.")
}

func TestPlanWithholdsTheScheduleThatTheSourceUsed(t *testing.T) {
	t.Parallel()
	d := testBackup(t, setting(metadata.WithheldResource, metadata.WithheldSchedule, "backup.exclude.topics", "logs"))
	d.Defaults = map[string]string{"backup.interval.ms": "900000", "backup.retention.ms": "70000"}
	_, image := mustPlan(t, d, Options{Brokers: []int32{1}})
	want(t, "schedule", image.Config(metadata.WithheldResource, metadata.WithheldSchedule),
		"map[backup.exclude.topics:logs backup.interval.ms:60000 backup.retention.ms:70000]")

	_, image = mustPlan(t, testBackup(t), Options{Brokers: []int32{1}, Lazy: true})
	want(t, "schedule of a lazy copy", image.Config(metadata.WithheldResource, metadata.WithheldSchedule), "map[]")
}

func TestPlanContinuesAboveTheSourcesCounters(t *testing.T) {
	d := testBackup(t)
	plan, image := mustPlan(t, d, Options{Brokers: []int32{1}})
	r := image.Restore()
	want(t, "leader epochs", []int32{r.LeaderEpoch, image.TopicByID(ordersID).Partition(0).LeaderEpoch}, "[15 15]")
	want(t, "producer IDs", []int64{r.FirstProducerID, image.NextProducerID()}, "[4294972296 4294972296]")
	storage := plan.Records[len(plan.Records)-2].(*wire.StorageRecord)
	want(t, "generations, storage ID and tokens", []any{r.SourceGeneration, storage.Generation, storage.StorageId.IsZero(), storage.Tokens},
		"[7 9 true []]")
	// An incomplete backup may have a manifest that is newer than its metadata.
	d.Partitions[0].Log = metadata.RemoteLog{Manifest: metadata.ManifestLocation{Generation: 8, Length: 1}, EndOffset: 1, LastEpoch: 20}
	_, image = mustPlan(t, d, Options{Brokers: []int32{1}})
	want(t, "epoch and generation", []int32{image.Restore().LeaderEpoch, image.Restore().SourceGeneration}, "[21 8]")
}

func TestPlanSpreadsReplicasOverAnyBrokers(t *testing.T) {
	for n := 1; n <= 6; n++ {
		brokers := []int32{11, 12, 13, 14, 15, 16}[:n]
		_, image := mustPlan(t, testBackup(t), Options{Brokers: brokers})
		leaders, replicas := map[int32]int{}, map[int32]int{}
		for topic := range image.Topics() {
			for _, p := range topic.Partitions() {
				if distinct := slices.Compact(slices.Sorted(slices.Values(p.Replicas))); len(distinct) != min(n, 3) || len(p.Replicas) != min(n, 3) {
					t.Fatalf("%d brokers: replicas %v", n, p.Replicas)
				}
				leaders[p.Replicas[0]]++
				for _, id := range p.Replicas {
					replicas[id]++
				}
			}
		}
		for _, id := range brokers {
			want(t, fmt.Sprintf("leaders and replicas of one of %d brokers", n), []int{leaders[id], replicas[id]},
				fmt.Sprint([]int{60 / n, 60 * min(n, 3) / n}))
		}
	}
}

func TestPlanLowersMinISRForASmallerCluster(t *testing.T) {
	plan, image := mustPlan(t, testBackup(t), Options{Brokers: []int32{7}})
	want(t, minISRKey,
		[]string{image.Config(metadata.TopicResource, "orders")[minISRKey], image.Config(metadata.BrokerResource, "")[minISRKey]},
		"[1 1]")
	wantWarnings(t, plan, "replication factor is lowered to 1 for __consumer_offsets, _schemas, orders, payments.",
		"min.insync.replicas is lowered to 1 for orders.", "cluster-wide min.insync.replicas is lowered from 2 to 1")
}

func TestPlanCancelsReassignments(t *testing.T) {
	d := testBackup(t, &wire.PartitionRecord{
		TopicId: ordersID, Replicas: []int32{1, 2, 3}, AddingReplicas: []int32{1}, RemovingReplicas: []int32{3}, Isr: []int32{2},
	})
	_, image := mustPlan(t, d, Options{Brokers: []int32{1, 2, 3}})
	p := image.TopicByID(ordersID).Partition(0)
	want(t, "partition", []any{p.Replicas, p.Reassigning()}, "[[2 3] false]")
}

func TestPlanOptions(t *testing.T) {
	d := testBackup(t)
	_, image := mustPlan(t, d, Options{Brokers: []int32{1}, Topics: regexp.MustCompile("^ord"), NoSecurity: true})
	var names []string
	for topic := range image.Topics() {
		names = append(names, topic.Name)
	}
	want(t, "topics", names, "[__consumer_offsets _schemas orders]")
	want(t, "configs of an omitted topic", image.Config(metadata.TopicResource, "payments"), "map[]")
	want(t, "role members", image.RoleMemberCount(), "0")
	want(t, "ACLs and users", len(slices.Collect(image.ACLs()))+len(slices.Collect(image.ScramCredentials())), "0")

	ids := map[wire.UUID]bool{}
	for _, o := range []Options{
		{Brokers: []int32{1}}, {Brokers: []int32{1, 1}, HoldID: wire.UUID{1}}, // the same plan
		{Brokers: []int32{2}}, {Brokers: []int32{1}, Lazy: true}, {Brokers: []int32{1}, NoSecurity: true},
		{Brokers: []int32{1}, Topics: regexp.MustCompile("orders")}, {Brokers: []int32{1}, SourceURL: "s3://other"},
	} {
		plan, _ := mustPlan(t, d, o)
		ids[plan.State().PlanId] = true
	}
	want(t, "distinct plan IDs", len(ids), "6")
}

func TestPlanErrors(t *testing.T) {
	one := Options{Brokers: []int32{1}}
	short := testBackup(t)
	short.Partitions = short.Partitions[1:]
	for text, c := range map[string]struct {
		d *catalog.Descriptor
		o Options
	}{
		"invalid --brokers":           {testBackup(t), Options{}},
		"matches no topic":            {testBackup(t), Options{Brokers: []int32{1}, Topics: regexp.MustCompile("typo")}},
		"with a newer release":        {testBackup(t, &wire.FeatureLevelRecord{Name: "future.version", FeatureLevel: 1}), one},
		"no valid entry for orders-0": {short, one},
	} {
		if _, err := NewPlan(c.d, c.o); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want an error with %q", err, text)
		}
	}
}

func TestDamagedPlanIsRejected(t *testing.T) {
	plan, _ := mustPlan(t, testBackup(t), Options{Brokers: []int32{1}, Topics: regexp.MustCompile("_schemas")})
	data := plan.encode()
	if decoded, err := decode(data); err != nil || !slices.Equal(decoded.encode(), data) {
		t.Fatalf("the plan does not survive encoding: %v", err)
	}
	for i := range data {
		data[i] ^= 1
		_, flipped := decode(data)
		data[i] ^= 1
		if _, short := decode(data[:i]); flipped == nil || short == nil {
			t.Fatalf("damage at byte %d: %v and %v", i, flipped, short)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(appendRecords([]byte{1}, []wire.Record{&wire.TopicRecord{Name: "t"}, &wire.RestoreRecord{}}))
	f.Fuzz(func(_ *testing.T, body []byte) {
		data := append([]byte(fileMagic), body...)
		if p, err := decode(binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))); err == nil {
			p.State()
		}
	})
}
