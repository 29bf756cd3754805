package daemon

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// fileTree returns the modification time and checksum of everything below root.
func fileTree(t *testing.T, root string) map[string]string {
	t.Helper()
	tree := map[string]string{}
	check(t, filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		var data []byte
		if !e.IsDir() {
			data = must(os.ReadFile(path))(t)
		}
		tree[path] = fmt.Sprintf("%v %x", must(e.Info())(t).ModTime(), sha256.Sum256(data))
		return nil
	}))
	return tree
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// volume is a copy of the data directories a and b of a previously started node.
type volume struct {
	*testing.T
	root      string
	settings  []string
	clusterID string
}

func (v *volume) path(name string) string { return filepath.Join(v.root, name) }

func (v *volume) set(settings ...string) {
	for _, s := range settings {
		v.settings = append(v.settings, strings.ReplaceAll(s, "$", v.root))
	}
}

func (v *volume) write(name, text string) {
	check(v.T, os.WriteFile(v.path(name), []byte(text), 0o600))
}

func (v *volume) remove(name string) { check(v.T, os.RemoveAll(v.path(name))) }

func (v *volume) replace(name, old, with string) {
	v.write(name, strings.Replace(string(must(os.ReadFile(v.path(name)))(v.T)), old, with, 1))
}

func (v *volume) takenPort() string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))(v.T)
	v.Cleanup(func() { l.Close() })
	return l.Addr().String()
}

const (
	metadataLog    = "a/__cluster_metadata-0"
	zooKeeperMeta  = "version=0\nbroker.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n"
	kafkaRejection = "data of an Apache Kafka node"
)

func (v *volume) ofKRaft() {
	v.remove(metadataLog + "/raft-state")
	v.write(metadataLog+"/quorum-state", "{}")
}

var rejectedStarts = []struct {
	name, want string
	prepare    func(*volume)
}{
	{"ZooKeeper", kafkaRejection, func(v *volume) {
		v.remove(metadataLog)
		v.write("a/meta.properties", zooKeeperMeta)
		v.write("b/meta.properties", zooKeeperMeta)
	}},
	{"ZooKeeper without a cluster id: second directory", kafkaRejection, func(v *volume) { v.write("b/meta.properties", "broker.id=1\n") }},
	{"KRaft: several voters", "voters [1 2]", func(v *volume) {
		v.ofKRaft()
		v.write(metadataLog+"/quorum-state", `{"currentVoters":[{"voterId":1},{"voterId":2}]}`)
	}},
	{"KRaft: unknown record", "unknown record type", func(v *volume) { v.ofKRaft(); appendUnknownRecord(v) }},
	{"KRaft: port in use", "Failed to listen", func(v *volume) { v.ofKRaft(); v.set("listeners=PLAINTEXT://" + v.takenPort()) }},
	{"KRaft: cluster id", "but CLUSTER_ID is", func(v *volume) { v.ofKRaft(); v.clusterID = "MkU3OEVBNTcwNTJENDM2Qg" }},
	{"KRaft: missing directory", "not in log.dirs", func(v *volume) { v.ofKRaft(); v.set("log.dirs=$/a") }},
	{"KRaft: second directory", "set metadata.log.dir=", func(v *volume) { v.ofKRaft(); v.set("log.dirs=$/b,$/a") }},
	{"KRaft: metadata.log.dir", kafkaRejection, func(v *volume) { v.ofKRaft(); v.set("log.dirs=$/new", "metadata.log.dir=$/a") }},
	{"KRaft: data volume of a broker", kafkaRejection, func(v *volume) {
		v.remove("b/.brolga_ballast")
		v.remove("b/.brolga_incarnation")
		v.set("log.dirs=$/b", "process.roles=broker", "controller.quorum.voters=9@127.0.0.1:1", "controller.listener.names=CONTROLLER")
	}},
	{"partitions without metadata", "has no metadata log", func(v *volume) { v.remove(metadataLog) }},
	{"reordered directories", "set metadata.log.dir=", func(v *volume) { v.set("log.dirs=$/b,$/a") }},
	{"node id", "belongs to node 1", func(v *volume) { v.set("node.id=7") }},
	{"node id: second directory", "belongs to node 7", func(v *volume) { v.replace("b/meta.properties", "node.id=1", "node.id=7") }},
	{"cluster id", "but CLUSTER_ID is", func(v *volume) {
		v.clusterID = "MkU3OEVBNTcwNTJENDM2Qg"
	}},
	{"cluster id: second directory", "belongs to cluster", func(v *volume) {
		v.replace("b/meta.properties", "\ncluster.id=", "\ncluster.id=x")
	}},
	{"newer format: second directory", "newer release", func(v *volume) { v.replace("b/meta.properties", "#", "brolga.format=2") }},
	{"newer metadata record", "newer release", appendUnknownRecord},
	{"newer feature level", "newer release", func(v *volume) { v.finalize(metadata.BrolgaVersion, metadata.LatestBrolgaLevel+1) }},
	{"damaged raft state", "raft-state", func(v *volume) { v.write(metadataLog+"/raft-state", "x") }},
	{"truncated metadata log", "metadata quorum", func(v *volume) { check(v.T, os.Truncate(v.path(firstSegment), 100)) }},
	{"damaged bootstrap records", "bootstrap.checkpoint", func(v *volume) { v.write("a/bootstrap.checkpoint", strings.Repeat("x", 100)) }},
	{"missing directory", "not formatted", func(v *volume) { v.set("log.dirs=$/a,$/b,$/new") }},
	{"missing metadata directory", "metadata.log.dir", func(v *volume) { v.set("metadata.log.dir=$/new") }},
	{"copied directory", "same directory.id", func(v *volume) {
		check(v.T, os.CopyFS(v.path("c"), os.DirFS(v.path("b"))))
		v.set("log.dirs=$/a,$/b,$/c")
	}},
	{"locked second directory", "used by another process", func(v *volume) {
		lock := must(vfs.OS.Lock(v.path("b/.lock")))(v.T)
		v.Cleanup(func() { lock.Close() })
	}},
	{"port in use", "Failed to listen", func(v *volume) { v.set("listeners=PLAINTEXT://" + v.takenPort()) }},
	{"port in use: first start", "Failed to listen", func(v *volume) { v.set("log.dirs=$/new", "listeners=PLAINTEXT://"+v.takenPort()) }},
	{"TLS", "missing.p12", func(v *volume) {
		v.set("listeners=SSL://127.0.0.1:0", "inter.broker.listener.name=SSL", "ssl.keystore.location=$/missing.p12", "ssl.keystore.password=x")
	}},
	{"audit file", "audit.log.file", func(v *volume) { v.set("audit.log.file=$/missing/audit.log") }},
	{"metrics listener", "metrics.listener", func(v *volume) { v.set("metrics.listener=9404") }},
	{"console listener", "console.listener", func(v *volume) { v.set("console.listener=8080") }},
	{"console users", "missing.users", func(v *volume) { v.set("console.listener=http://127.0.0.1:0", "console.users.file=$/missing.users") }},
	{"console state", "console state file", func(v *volume) {
		v.set("console.listener=http://127.0.0.1:0")
		v.write("a/console-clusters.json", `{"version":9}`)
	}},
	{"invalid value", "num.partitions", func(v *volume) { v.set("num.partitions=many") }},
}

func TestRejectedStartChangesNoFile(t *testing.T) {
	t.Parallel()
	template := t.TempDir()
	n := start(t, template+"/a,"+template+"/b", "num.partitions=2")
	client := must(kgo.NewClient(kgo.SeedBrokers(n.address()), kgo.AllowAutoTopicCreation()))(t)
	check(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Value: []byte("v")}).FirstErr())
	client.Close()
	n.stop()
	for _, c := range rejectedStarts {
		t.Run(c.name, func(t *testing.T) {
			v := &volume{T: t, root: t.TempDir()}
			check(t, os.CopyFS(v.root, os.DirFS(template)))
			v.remove("a/.lock")
			v.set("log.dirs=$/a,$/b", "audit.log.file=$/audit.log")
			c.prepare(v)
			before := fileTree(t, v.root)
			cfg, err := config.Load(config.Standalone(), settings("", v.settings...))
			if err == nil {
				var n *instance
				o := node.Options{Space: diskspace.Fake, Log: logging.New(&logText{}, logging.Options{}), ClusterID: v.clusterID}
				if n, err = startInstance(t.Context(), cfg, o); err == nil {
					n.Close()
					t.Fatal("the node started")
				}
			}
			mustBeOneLine(t, err.Error(), c.want)
			after := fileTree(t, v.root)
			all := maps.Clone(before)
			maps.Copy(all, after)
			for path := range all {
				if before[path] != after[path] {
					t.Errorf("%s changed", path)
				}
			}
		})
	}
}

const firstSegment = metadataLog + "/00000000000000000000.log"

// appendUnknownRecord appends a metadata record of a type that this release does not know.
func appendUnknownRecord(v *volume) {
	v.appendRecord([]byte{1, 120, 0, 0}) // frame version, type, version, no tagged fields
}

func (v *volume) finalize(feature string, level int16) {
	r := &wire.FeatureLevelRecord{Name: feature, FeatureLevel: level}
	v.appendRecord(wire.AppendMetadataRecord(nil, r, 0))
}

func (v *volume) appendRecord(value []byte) {
	data := must(os.ReadFile(v.path(firstSegment)))(v.T)
	var last batch.Header
	check(v.T, batch.ForEach(data, func(h batch.Header, _ []byte) error { last = h; return nil }))
	o := batch.NoProducer()
	o.BaseOffset, o.LeaderEpoch = last.NextOffset(), last.PartitionLeaderEpoch
	b := batch.NewBuilder(o)
	b.Append(last.MaxTimestamp, nil, value)
	v.write(firstSegment, string(data)+string(b.Build(nil)))
}

func TestBrokerOfAnotherClusterChangesNoFile(t *testing.T) {
	t.Parallel()
	l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	address := l.Addr().String()
	check(t, l.Close())
	quorum := []string{"controller.listener.names=CONTROLLER", "controller.quorum.voters=1@" + address}
	n := start(t, t.TempDir(), append(quorum, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://"+address)...)
	defer n.stop()
	v := &volume{T: t, root: t.TempDir()}
	v.write("meta.properties", "version=1\nnode.id=2\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n")
	before := fileTree(t, v.root)
	_, err := tryStart(t, v.root, append(quorum, "node.id=2", "process.roles=broker")...)
	mustBeOneLine(t, fmt.Sprint(err), "another cluster")
	mustEqual(t, maps.Equal(before, fileTree(t, v.root)), true)
}
