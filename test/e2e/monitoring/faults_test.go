//go:build integration

package monitoring

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/auth/authtest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
	"github.com/brolga-io/brolga/test/fault/torture/faults"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func alertSite(t *testing.T, nodes int) *site {
	harness.FullOnly(t)
	t.Parallel()
	return newSite(t, nodes)
}

// flip inverts one bit of a file in place.
func (s *site) flip(path string, at int64) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	s.must(err)
	defer f.Close()
	b := []byte{0}
	_, err = f.ReadAt(b, at)
	s.must(err)
	_, err = f.WriteAt([]byte{b[0] ^ 1}, at)
	s.must(err)
}

func (s *site) glob(pattern string) (paths []string) {
	s.Helper()
	waittest.Eventually(s, func() error {
		if paths, _ = filepath.Glob(pattern); len(paths) == 0 {
			return errors.New("nothing matches " + pattern)
		}
		return nil
	})
	return paths
}

// every calls f at an interval until the test ends.
func (s *site) every(interval time.Duration, f func()) {
	var running sync.WaitGroup
	s.Cleanup(running.Wait)
	running.Go(func() {
		for tick := time.Tick(interval); s.Context().Err() == nil; {
			f()
			select {
			case <-tick:
			case <-s.Context().Done():
			}
		}
	})
}

func (s *site) restart(n *fleet.Node, settings ...string) {
	n.Stop(s)
	n.Set(settings...)
	n.Start(s)
}

func TestAlertForSlowFollower(t *testing.T) {
	s := alertSite(t, 3)
	s.separateController()
	s.start("broker.session.timeout.ms=60000")
	s.brolga("topics --create --topic t --replica-assignment 1:2")
	s.produce("t", 10, 1)
	s.watch()
	s.Node(2).Freeze(t)
	_, err := s.direct(s.Node(1)).Request(t.Context(), produceRequest("t", 1500))
	s.must(err)
	s.fires("KafkaProduceSlow")
}

func TestAlertsForStoppedNodes(t *testing.T) {
	s := alertSite(t, 3)
	s.start()
	s.brolga("topics --create --topic t --replica-assignment 1:3 --config min.insync.replicas=2")
	s.brolga("topics --create --topic single --replica-assignment 3")
	s.watch()
	s.Node(3).Kill()
	s.fires("KafkaNodeUnreachable", "KafkaBrokerDown")
	s.fires("KafkaPartitionsUnderReplicated", "KafkaPartitionsBelowMinISR", "KafkaPartitionsOffline")
	s.Node(2).Kill()
	s.fires("KafkaNoQuorum", "BrolgaStatusUnknown")
	s.Node(1).Kill()
	s.fires("KafkaClusterUnreachable")
	s.discover()
	s.fires("KafkaClusterMissing")
}

func TestAlertForRepeatedRestarts(t *testing.T) {
	s := alertSite(t, 1)
	s.start()
	s.watch()
	for i := range 4 {
		s.restart(s.Node(1))
		s.await(fmt.Sprint("changes(process_start_time_seconds[30m]) > ", i), time.Minute)
	}
	s.fires("KafkaNodeRestarting")
}

func TestAlertsForStandaloneRegistry(t *testing.T) {
	s := alertSite(t, 1)
	s.start()
	s.brolga("topics --create --topic _schemas --config cleanup.policy=delete")
	s.watch()
	registry, metrics := s.startService("schema-registry")
	s.discover(s.targets("prod"), object{"targets": []string{metrics}, "labels": object{"job": "brolga-schema-registry", "cluster": "prod"}})
	s.fires("BrolgaSchemaRegistryReadOnly")
	registry.Kill()
	s.fires("BrolgaServiceUnreachable")
}

func TestAlertForStoppedController(t *testing.T) {
	s := alertSite(t, 3)
	dropBrokerRole(s.Node(3))
	s.start()
	s.watch()
	s.Node(3).Kill()
	s.fires("KafkaControllerDown")
}

// TestAlertsForNetworkFaults connects the brokers to the controller through a proxy, which drops first heartbeats and then everything.
func TestAlertsForNetworkFaults(t *testing.T) {
	s := alertSite(t, 3)
	controller := s.separateController()
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	defer proxy.Close()
	var dropHeartbeats, dropAll atomic.Bool
	forward := func(near net.Conn) {
		defer near.Close()
		far, err := net.Dial("tcp", controller.Controller)
		if err != nil {
			return
		}
		defer far.Close()
		go func() { _, _ = io.Copy(near, far) }() // ends with the connections
		for head := make([]byte, 6); err == nil; {
			_, err = io.ReadFull(near, head)
			if err != nil || dropAll.Load() || (dropHeartbeats.Load() && int16(binary.BigEndian.Uint16(head[4:])) == wire.APIKeyBrokerHeartbeat) {
				return
			}
			_, err = io.CopyN(far, io.MultiReader(bytes.NewReader(head), near), int64(binary.BigEndian.Uint32(head))+4)
		}
	}
	go func() {
		for conn, err := proxy.Accept(); err == nil; conn, err = proxy.Accept() {
			go forward(conn)
		}
	}()
	controller.Set("advertised.listeners=CONTROLLER://" + proxy.Addr().String())
	s.start("controller.quorum.voters=3@" + proxy.Addr().String())
	s.watch()
	dropHeartbeats.Store(true)
	s.fires("KafkaBrokerFenced")
	dropAll.Store(true)
	s.fires("KafkaNodeIsolated")
}

func TestAlertsForUncleanElection(t *testing.T) {
	s := alertSite(t, 3)
	controller := s.separateController()
	s.start()
	s.brolga("topics --create --topic t --replica-assignment 1:2 --config unclean.leader.election.enable=true")
	s.produce("t", 1, 1)
	s.watch()
	s.Node(2).Stop(t)
	s.produce("t", 5, 1)
	s.Node(1).Stop(t)
	s.Node(2).Start(t)
	s.fires("KafkaUncleanElection")
	s.Node(1).Start(t)
	s.fires("BrolgaCommittedRecordsLost", "BrolgaLostRecordsKept")

	// The controller counts the election, but not again when it replays the metadata log, which would page at every restart.
	elections := fmt.Sprintf("kafka_controller_controllerstats_uncleanleaderelections_total{instance=%q}",
		hostPort(controller.Get("metrics.listener")))
	s.await(elections+" == 1", time.Minute)
	s.restart(controller)
	s.await("max_over_time("+elections+"[5s]) == 0", time.Minute)
}

func TestAlertsForCorruption(t *testing.T) {
	s := alertSite(t, 1)
	s.start("log.scrub.interval.ms=1000", "log.cleaner.backoff.ms=200", "log.initial.task.delay.ms=0")
	s.brolga("topics --create --topic t --config segment.bytes=1048576")
	s.produce("t", 30, 100_000)
	s.watch()
	s.flip(s.glob(s.Node(1).Dir + "/data/t-0/*.log")[0], 1000)
	s.brolga("configs --alter --topic t --add-config cleanup.policy=compact")
	s.fires("BrolgaCorruptionFound", "BrolgaReplicaCorrupt", "KafkaCompactionStuck")
}

func TestAlertForFailedCoordinator(t *testing.T) {
	s := alertSite(t, 1)
	s.start("offsets.topic.num.partitions=1")
	s.brolga("topics --create --topic t")
	for _, group := range []string{"a", "b"} {
		s.brolga("consumer-groups --reset-offsets --to-earliest --topic t --execute --group " + group)
	}
	s.watch()
	s.Node(1).Stop(t)
	s.flip(s.glob(s.Node(1).Dir + "/data/__consumer_offsets-0/*.log")[0], 70)
	s.Node(1).Start(t)
	s.fires("BrolgaCoordinatorFailed")
}

func TestAlertForMissingOffsetsTopic(t *testing.T) {
	s := alertSite(t, 1)
	s.start("offsets.topic.replication.factor=3")
	s.watch()
	broker := s.direct(s.Node(1))
	s.every(time.Second, func() {
		_, _ = broker.Request(t.Context(), &kmsg.FindCoordinatorRequest{CoordinatorKeys: []string{"g"}}) // the alert is the result
	})
	s.firesWithin(2*time.Minute, "BrolgaOffsetsTopicMissing")
}

func TestAlertForDamagedLog(t *testing.T) {
	s := alertSite(t, 3)
	s.start()
	s.brolga("topics --create --topic t --replica-assignment 1:2 --config segment.bytes=1048576")
	s.produce("t", 35, 100_000)
	s.watch()
	s.Node(2).Stop(t)
	segments := s.glob(s.Node(2).Dir + "/data/t-0/*.log")
	s.must(os.Truncate(segments[len(segments)-1], 1000))
	// Like a replaced pod, the new process has another address, and has counted the damage before its first scrape.
	s.Node(2).Set("metrics.listener=" + s.newURL())
	s.Node(2).Start(t)
	s.AwaitBrokers(t, 3)
	s.discover(s.targets("prod"))
	s.fires("BrolgaLogDamaged")
}

func TestAlertForBlockedRebuild(t *testing.T) {
	s := alertSite(t, 3)
	s.start("log.scrub.interval.ms=1000", "log.initial.task.delay.ms=0")
	s.brolga("topics --create --topic t --replica-assignment 1:2 --config segment.bytes=1048576")
	s.produce("t", 30, 100_000)
	s.watch()
	s.restart(s.Node(2), fmt.Sprint("log.dir.reserve.bytes=", int64(1)<<60))
	s.flip(s.glob(s.Node(2).Dir + "/data/t-0/*.log")[0], 1000)
	s.fires("BrolgaRebuildBlocked")
}

func TestAlertsForDisks(t *testing.T) {
	s := alertSite(t, 1)
	n := s.Node(1)
	s.start("log.dirs=" + n.Dir + "/data," + n.Dir + "/second")
	s.watch()
	usable := int64(harness.Scrape(t, n.Get("metrics.listener")).Sum("brolga_log_dir_usable_bytes", "/second"))
	s.restart(n, fmt.Sprint("log.dir.reserve.bytes=", usable/100*95))
	s.fires("BrolgaDiskLow")
	s.write(n.Dir+"/second/meta.properties", "\x00")
	s.restart(n, fmt.Sprint("log.dir.reserve.bytes=", 2*usable))
	s.fires("BrolgaDiskFull", "BrolgaDiskFillingUp", "KafkaLogDirectoryOffline")
}

// restartWithFaults restarts a node with a binary that can inject faults, and lets it see its real disk.
func (s *site) restartWithFaults(n *fleet.Node) faults.Control {
	dir, err := os.MkdirTemp("", "faults") // the path of TempDir can be too long for a socket
	s.must(err)
	s.Cleanup(func() { os.RemoveAll(dir) })
	build := exec.CommandContext(s.Context(), "go", "build", "-tags", "faults", "-o", dir+"/brolga", "./cmd/brolga")
	build.Dir = harness.Root(s)
	if out, err := build.CombinedOutput(); err != nil {
		s.Fatalf("%v\n%s", err, out)
	}

	control := faults.Control{Socket: dir + "/socket"}
	s.Server = harness.Server{Binary: dir + "/brolga", Env: []string{faults.Variable + "=" + control.Socket, diskspace.FakeVariable + "="}}
	s.restart(n)
	waittest.Eventually(s, func() error { return control.SetClock(0) })
	s.AwaitBrokers(s, len(s.Addresses()))
	return control
}

func TestAlertsForAFailingMachine(t *testing.T) {
	s := alertSite(t, 3)
	s.start()
	s.brolga("topics --create --topic t --replica-assignment 1:2:3")
	s.watch()
	control := s.restartWithFaults(s.Node(2))
	broker := s.direct(s.Node(1))
	s.every(200*time.Millisecond, func() {
		_, _ = broker.Request(t.Context(), produceRequest("t", 5000)) // the alerts are the result
	})

	s.must(control.SetClock(20 * time.Minute))
	s.fires("BrolgaClockSkew")
	s.must(control.SetClock(0))

	s.must(control.SetDiskFault(faults.Disk{Operations: "sync", How: "1s", Part: "all"}))
	s.firesWithin(3*time.Minute, "BrolgaDiskSlow", "BrolgaFollowerSlow")

	for range 3 {
		s.must(control.SetDiskFault(faults.Disk{Operations: "sync", How: "hang", Part: "data"}))
		s.fires("BrolgaDiskUnresponsive")
		_, err := control.ClearDiskFault()
		s.must(err)
		s.await(`up unless on () ALERTS{alertname=~"BrolgaDiskUnresponsive|KafkaBrokerFenced|KafkaPartitionsUnderReplicated"}`, time.Minute)
	}
	s.fires("BrolgaBrokerFlapping")

	s.must(control.SetDiskFault(faults.Disk{Operations: "sync", How: "EIO", Part: "data"}))
	s.fires("BrolgaDiskFailed")
}

func TestAlertForMemoryLimit(t *testing.T) {
	s := alertSite(t, 1)
	s.start()
	s.brolga("topics --create --topic t --partitions 100")
	s.watch()
	s.restart(s.Node(1), "stored.state.max.bytes=700000")
	s.fires("BrolgaMemoryLimit")
}

func TestAlertForFileDescriptors(t *testing.T) {
	s := alertSite(t, 1)
	s.start()
	s.watch()
	open := uint64(harness.Scrape(t, s.Node(1).Get("metrics.listener")).Sum("process_open_fds"))
	s.must(unix.Prlimit(s.Node(1).Pid(), unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: open + 200, Max: open + 200}, nil))
	for range 180 {
		harness.DialWire(t, s.Node(1).Address)
	}
	s.fires("KafkaFileDescriptorsHigh")
}

func TestAlertsForCertificates(t *testing.T) {
	s := alertSite(t, 1)
	n, dir, ca := s.Node(1), t.TempDir(), authtest.NewAuthority(t)
	s.start()
	s.watch()
	ca.Trust(dir + "/trust.pem")
	ca.NotAfter = time.Now().Add(15 * time.Second)
	ca.Store(dir+"/node.pem", "node", "localhost")
	s.restart(n, authtest.TLSSettings(dir, "security.inter.broker.protocol=",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
		fmt.Sprintf("listeners=%s,SSL://127.0.0.1:%d", n.Get("listeners"), harness.FreePort(t)))...)
	s.fires("BrolgaCertificateExpiring", "BrolgaCertificateExpired")
}

func TestAlertsForConnectAndSchemas(t *testing.T) {
	s := alertSite(t, 1)
	var state atomic.Value
	state.Store("RUNNING")
	connect := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"sink": {"status": {"connector": {"state": "RUNNING"}, "tasks": [{"id": 0, "state": %q}]}}}`, state.Load())
	}))
	defer connect.Close()
	s.start("console.listener="+s.newURL(), "console.connect.urls="+connect.URL, "schema.registry.listener="+s.newURL(),
		"console.webhook.url="+s.newURL()) // nothing listens there
	s.watch()
	s.brolga("topics --create --topic _schemas --config cleanup.policy=delete")
	resp, err := http.Post(s.Node(1).Get("schema.registry.listener")+"/subjects/s/versions", "application/json",
		strings.NewReader(`{"schema": "\"int\""}`))
	s.must(err)
	resp.Body.Close()
	state.Store("FAILED")
	s.firesWithin(2*time.Minute, "KafkaConnectorFailed", "BrolgaSchemaRegistryReadOnly")
	connect.Close()
	s.brolga("configs --alter --topic _schemas --add-config cleanup.policy=compact")
	resp, err = http.Post(s.Node(1).Get("schema.registry.listener")+"/brolga/take-over", "application/json", nil)
	s.must(err)
	resp.Body.Close()
	s.brolga("topics --delete --topic _schemas")
	s.firesWithin(2*time.Minute, "KafkaConnectUnreachable", "BrolgaSchemasLost", "BrolgaNotificationsFailing")
}

func TestAlertsForGroups(t *testing.T) {
	s := alertSite(t, 1)
	s.start("console.listener="+s.newURL(), "group.lag.warning.ms=5000")
	s.brolga("topics --create --topic t")
	s.brolga("topics --create --topic open")
	s.watch()
	ctx := t.Context()
	consumer := func(group, topic string) *kgo.Client {
		s.brolga("consumer-groups --reset-offsets --to-earliest --execute --group " + group + " --topic " + topic)
		return s.Client(t, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	consumer("stalled", "t")
	consumer("blocked", "open")
	producer := s.Client(t)
	s.every(100*time.Millisecond, func() { producer.Produce(ctx, &kgo.Record{Topic: "t"}, nil) })
	transaction := s.Client(t, kgo.TransactionalID("x"), kgo.TransactionTimeout(10*time.Minute))
	s.must(transaction.BeginTransaction())
	s.must(transaction.ProduceSync(ctx, &kgo.Record{Topic: "open"}).FirstErr())
	s.firesWithin(5*time.Minute, "KafkaGroupBlocked", "KafkaGroupLate")
}

func TestAlertForRejectedWrites(t *testing.T) {
	s := alertSite(t, 1)
	s.start("console.listener=" + s.newURL())
	s.brolga("topics --create --topic t --config cleanup.policy=compact")
	s.watch()
	producer := s.Client(t)
	s.every(time.Second, func() { producer.Produce(t.Context(), &kgo.Record{Topic: "t"}, nil) })
	s.firesWithin(3*time.Minute, "BrolgaWritesRejected")
}

func TestAlertsForQueues(t *testing.T) {
	s := alertSite(t, 1)
	s.start("share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1")
	s.brolga("topics --create --topic t --config retention.ms=3600000")
	s.produce("t", 150, 1)
	s.watch()
	for group, configs := range map[string]string{
		"hasty": "share.retry.backoff.ms=0 --set share.failed.records=drop",
		"kept":  "share.retry.backoff.ms=0",
		"stuck": "share.retry.backoff.ms=0 --set errors.deadletterqueue.topic.name=dlq.missing",
		"full":  "share.retry.backoff.ms=1h --set share.partition.max.record.locks=100",
		"late":  "share.delivery.delay.ms=2h",
	} {
		s.brolga("group alter " + group + " --set share.auto.offset.reset=earliest --set " + configs)
		member := s.Client(t, kgo.ShareGroup(group), kgo.ConsumeTopics("t"))
		s.every(10*time.Millisecond, func() {
			member.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) { r.Ack(kgo.AckRelease) })
			_ = member.FlushAcks(t.Context()) // fails when the test ends
		})
	}
	s.firesWithin(3*time.Minute, "BrolgaQueueRetentionShort", "BrolgaQueueRecordsDropped", "BrolgaQueueWindowFull")
	s.firesWithin(3*time.Minute, "BrolgaQueueDeadLetters", "BrolgaQueueDeadLettersWaiting")
}

func TestAlertForDeadLettersWithoutCopies(t *testing.T) {
	s := alertSite(t, 1)
	s.start("share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS")
	s.brolga("topics --create --topic t")
	s.brolga("acl create --principal intern --operation read --topic dlq.g")
	s.brolga("group alter g --set share.auto.offset.reset=earliest")
	s.produce("t", 1, 1)
	s.watch()

	member := s.Client(t, kgo.ShareGroup("g"), kgo.ConsumeTopics("t"))
	s.every(10*time.Millisecond, func() {
		member.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) { r.Ack(kgo.AckReject) })
		_ = member.FlushAcks(t.Context()) // fails when the test ends
	})
	s.fires("BrolgaQueueDeadLettersUncopied")
}

func TestAlertsForAFailingKey(t *testing.T) {
	s := alertSite(t, 1)
	s.start("share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1")
	s.brolga("topics --create --topic t")
	s.brolga("group alter g --set share.auto.offset.reset=earliest --set share.delivery.order=key --set share.retry.backoff.ms=0")
	var records []*kgo.Record
	for range 70_000 {
		records = append(records, &kgo.Record{Topic: "t", Key: []byte("stuck")})
	}
	s.must(s.Client(t).ProduceSync(t.Context(), records...).FirstErr())
	s.watch()

	member := s.Client(t, kgo.ShareGroup("g"), kgo.ConsumeTopics("t"))
	s.every(10*time.Millisecond, func() {
		member.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) { r.Ack(kgo.AckRelease) })
		_ = member.FlushAcks(t.Context()) // fails when the test ends
	})
	s.firesWithin(3*time.Minute, "BrolgaQueueAttemptsUsed", "BrolgaQueueKeyBacklog")
}

func TestAlertForUnreadableKeys(t *testing.T) {
	s := alertSite(t, 1)
	s.start("share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1")
	s.brolga("topics --create --topic t")
	s.produce("t", 1, 10)
	s.produce("t", 1, 10)

	// The first record gets a negative length, under a valid CRC.
	s.Node(1).Stop(t)
	path := s.glob(s.Node(1).Dir + "/data/t-0/*.log")[0]
	segment, err := os.ReadFile(path)
	s.must(err)
	header, first, _, err := batch.Next(segment)
	s.must(err)
	first[batch.HeaderSize] = 1
	batch.PutHeader(first, header)
	s.must(os.WriteFile(path, segment, 0o600))
	s.Node(1).Start(t)

	s.watch()
	s.brolga("group alter g --set share.auto.offset.reset=earliest --set share.delivery.order=key")
	member := s.Client(t, kgo.ShareGroup("g"), kgo.ConsumeTopics("t"))
	s.fires("BrolgaQueueKeysUnreadable")

	// This is the runbook's way past the batch.
	member.Close()
	s.brolga("group reset-offsets g --topic t:0 --to-offset 1 --yes")
	records := s.Client(t, kgo.ShareGroup("g"), kgo.ConsumeTopics("t")).PollFetches(t.Context()).Records()
	if len(records) != 1 || records[0].Offset != 1 {
		t.Errorf("got %v, want the record at offset 1", records)
	}
}

// startTiered starts a node with the tiered topic t, and returns the directory of its object store.
func (s *site) startTiered(settings ...string) (store string) {
	store = s.TempDir()
	s.start(append(settings, "storage.url=file://"+store, "remote.log.manager.task.interval.ms=200", "log.retention.check.interval.ms=200",
		"storage.gc.interval.ms=1000")...)
	s.brolga("topics --create --topic t --config remote.storage.enable=true --config segment.bytes=1048576 --config local.retention.bytes=1")
	s.produce("t", 25, 100_000)
	s.watch()
	return store
}

// corruptObjects damages all stored segments.
func (s *site) corruptObjects(store string) {
	for _, path := range s.glob(store + "/*/data/*") {
		if info, err := os.Stat(path); err == nil && info.Size() > 400_000 {
			s.flip(path, 1000)
		}
	}
}

func TestAlertsForObjectStore(t *testing.T) {
	s := alertSite(t, 1)
	store := s.startTiered()
	s.await(`kafka_log_log_size{topic="t"} < 1e6`, time.Minute)
	s.brolga("backup create")
	s.corruptObjects(store)
	s.Client(t, kgo.ConsumeTopics("t"))
	s.fires("BrolgaRemoteDataLost")
	for _, path := range s.glob(store + "/*/data/*") {
		s.must(os.Remove(path))
	}
	s.fires("BrolgaBackupDamaged")
	s.write(s.glob(store + "/*/owner")[0]+"/AAAAAAAAAAAAAAAAAAAAAg", "another cluster")
	s.fires("BrolgaStorageGCSuspended")
}

func TestAlertsForStoreOutage(t *testing.T) {
	s := alertSite(t, 1)
	store := s.startTiered()
	s.must(os.Rename(store, store+".unmounted"))
	s.write(store, "")
	s.produce("t", 25, 100_000)
	s.brolga("configs --alter --entity-type brokers --entity-default --add-config backup.interval.ms=60000")
	s.fires("BrolgaStorageUnavailable")
	s.firesWithin(8*time.Minute, "BrolgaBackupOverdue")
}

func TestAlertForSlowUploads(t *testing.T) {
	s := alertSite(t, 1)
	s.startTiered("remote.log.manager.copy.max.bytes.per.second=100")
	s.produce("t", 25, 100_000)
	s.firesWithin(12*time.Minute, "BrolgaUploadsLagging")
}

func TestAlertsForRestores(t *testing.T) {
	s := alertSite(t, 1)
	n, store := s.Node(1), t.TempDir()
	s.start("storage.url=file://" + store)
	s.brolga("topics --create --topic t")
	s.produce("t", 10, 100_000)
	s.brolga("backup create")
	s.watch()
	s.corruptObjects(store)
	s.brolga("restore topic t --as copy")
	s.fires("BrolgaRestoreUnfinished", "BrolgaRestoreFailing")
	n.Stop(t)
	n.Set("log.dirs=" + t.TempDir())
	s.Restore(t, "--from", "file://"+store, "--lazy")
	s.fires("BrolgaLazyCopy")
}

func TestAlertForTablesAfterARestore(t *testing.T) {
	s := alertSite(t, 1)
	n, store := s.Node(1), t.TempDir()
	s.start("storage.url=file://"+store, "tables.url=file://"+t.TempDir(), "tables.listener=none")
	s.brolga("topics --create --topic t --config table.enable=true")
	s.brolga("backup create")
	s.watch()
	n.Stop(t)
	n.Set("log.dirs=" + t.TempDir())
	s.Restore(t, "--from", "file://"+store)
	s.fires("BrolgaTablesNotResumed")
}

func TestAlertsForMirrors(t *testing.T) {
	s, source := alertSite(t, 1), newSite(t, 1)
	source.ClusterID = proctest.ClusterID
	source.start()
	_, settings := harness.MirrorSource(t, source.Node(1).Address)
	s.start(settings...)
	for _, topic := range []string{"promoted", "deleted", "conflict", "kept"} {
		source.brolga("topics --create --topic " + topic)
		source.produce(topic, 1, 10)
	}
	source.brolga("topics --create --topic compacted --config cleanup.policy=compact --config delete.retention.ms=60000")
	s.brolga("topics --create --topic conflict")
	s.watch()
	s.brolga("mirror create old --topics .* --groups .* --yes")
	s.fires("BrolgaMirrorIncomplete")
	s.brolga("mirror promote old --yes --topics promoted")
	source.produce("promoted", 1, 10)
	s.fires("BrolgaMirrorSourceWritten")
	source.brolga("topics --delete --topic deleted")
	s.firesWithin(3*time.Minute, "BrolgaMirrorFailed")
	source.Node(1).Stop(t)
	s.fires("BrolgaMirrorStalled", "BrolgaMirrorLagging")
	s.firesWithin(8*time.Minute, "BrolgaMirrorOffsetsStale")
}

func TestAlertsForTables(t *testing.T) {
	s, store := alertSite(t, 1), t.TempDir()
	s.start("tables.url=file://"+store, "tables.listener=none", "tables.interval.ms=1000")
	s.watch()
	const create = "topics --create --config table.enable=true --topic "
	s.must(os.Mkdir(filepath.Join(store, "kafka"), 0o700))
	s.write(filepath.Join(store, "kafka", "unwritable"), "not a directory")
	s.brolga(create + "unwritable")
	s.brolga(create + "__internal")
	s.fires("BrolgaTableBlocked")

	s.brolga(create + "t")
	for rows := 1; rows <= 12; rows++ { // enough files for a merge, which cannot read the first
		s.produce("t", 1, 10)
		s.await(fmt.Sprint(`brolga_table_rows{topic="t"} == `, rows), time.Minute)
		if rows == 1 {
			s.write(s.glob(filepath.Join(store, "kafka/t/data/*.parquet"))[0], "damaged")
		}
	}
	s.fires("BrolgaTableMaintenanceFailing")

	s.brolga("topic alter t --set table.enable=false")
	s.await(`absent(brolga_table_rows{topic="t"})`, time.Minute)
	s.produce("t", 1, 10)
	offsets := filepath.Join(t.TempDir(), "offsets.json")
	s.write(offsets, `{"version":1,"partitions":[{"topic":"t","partition":0,"offset":-1}]}`)
	s.brolga("delete-records --offset-json-file " + offsets)
	s.brolga("topic alter t --set table.enable=true")
	s.fires("BrolgaTableGaps")
	s.never(`alertname="BrolgaTableBehind"`)
	s.must(os.Rename(filepath.Join(store, "kafka", "t"), filepath.Join(store, "elsewhere")))
	s.fires("BrolgaTableLost")
	s.firesWithin(7*time.Minute, "BrolgaTableBehind")
}
