package inprocess

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/cluster/recovery"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// This file simulates operator actions: commands and changes to disks.

// exited returns the error with which the member's process has exited, and clears the process. It returns nil while the
// process is running.
func (m *Member) exited() error {
	if m.proc == nil {
		return nil
	}
	select {
	case <-m.proc.ended:
	default:
		return nil
	}
	err := m.proc.err
	m.proc = nil
	m.generation.Add(1)
	return err
}

// mustExit waits until the member's process exits with an error that contains all the texts.
func (m *Member) mustExit(texts ...string) {
	m.c.T.Helper()
	var err error
	m.c.Within(90*time.Second, fmt.Sprintf("the exit of node %d", m.ID), func() error {
		if err = m.exited(); err == nil {
			return errors.New("it is running")
		}
		return nil
	})
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			m.c.T.Fatalf("node %d exited with %q, want %q in it", m.ID, err, text)
		}
	}
}

// wipe gives a stopped member an empty, unformatted disk.
func (m *Member) wipe() { m.files, m.disks = vfstest.NewMem(), m.disks+1 }

// formatPlain simulates `kafka-storage format` without initial controllers.
func (m *Member) formatPlain(id string) {
	meta := logdir.MetaProperties{NodeID: m.ID, ClusterID: id, DirectoryID: m.directoryID(0)}
	m.c.must(errors.Join(m.files.MkdirAll(dataDir, 0o755), logdir.WriteMetaProperties(m.files, dataDir, meta)))
}

// moveLogAway renames the metadata log, as several error messages recommend.
func (m *Member) moveLogAway() {
	m.c.must(errors.Join(m.files.RemoveAll(metadataLogDir+".old"), m.files.Rename(metadataLogDir, metadataLogDir+".old")))
}

func (m *Member) storedDirectoryID() [16]byte {
	meta, _ := logdir.ReadMetaProperties(m.files, dataDir) // zero while it is not formatted
	return meta.DirectoryID
}

// contents returns the content of every file below dir, by path.
func (m *Member) contents(dir string) map[string]string {
	all := map[string]string{}
	entries, _ := m.files.ReadDir(dir)
	for _, e := range entries {
		path := dir + "/" + e.Name()
		if e.IsDir() {
			for name, content := range m.contents(path) {
				all[name] = content
			}
		} else {
			b, _ := vfs.ReadFile(m.files, path, maxDumpBytes)
			all[path] = string(b)
		}
	}
	return all
}

// recoverQuorum runs `brolga quorum recover` on the member and returns its exit code and output.
func (m *Member) recoverQuorum(stdin string, args ...string) (int, string) {
	var out bytes.Buffer
	m.c.Net.PowerOn(m.Host)
	cfg, err := config.Load(config.Standalone(), m.settings())
	if err != nil {
		m.c.T.Fatal(err)
	}
	host := recovery.Host{Stdout: &out, FS: m.files, Now: time.Now, Dial: (&process{m: m}).dial, Confirm: func(question string) error {
		out.WriteString(question)
		if stdin != "yes\n" {
			return errors.New("not confirmed")
		}
		return nil
	}}
	code := 0
	if _, err := host.Recover(cfg, slices.Contains(args, "--dry-run")); err != nil {
		out.WriteString(err.Error())
		code = 1
	}
	m.c.logf("brolga quorum recover on node %d:\n%s", m.ID, &out)
	return code, out.String()
}

func (m *Member) mustRecoverQuorum() string {
	m.c.T.Helper()
	code, out := m.recoverQuorum("yes\n")
	if code != 0 {
		m.c.T.Fatalf("brolga quorum recover failed:\n%s", out)
	}
	return out
}

func (c *Cluster) must(err error) {
	c.T.Helper()
	if err != nil {
		c.T.Fatal(err)
	}
}

// request sends a request to any broker, on a new connection.
func (c *Cluster) request(req kmsg.Request) (kmsg.Response, error) {
	client := c.Client(kgo.RequestRetries(3))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return client.Request(ctx, req)
}

// setKRaftVersion simulates `kafka-features upgrade` or `downgrade`.
func (c *Cluster) setKRaftVersion(level int16) error {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: "kraft.version", MaxVersionLevel: level, UpgradeType: int8(2 - level)},
	}
	resp, err := c.request(req)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.(*kmsg.UpdateFeaturesResponse).ErrorCode)
}

func (c *Cluster) upgradeToDynamic() {
	c.Within(formTimeout, "the upgrade of kraft.version", func() error { return c.setKRaftVersion(1) })
}

// addController simulates `kafka-metadata-quorum add-controller`. The new voter restarts, so the response may get lost.
func (c *Cluster) addController(m *Member) {
	c.Within(healTimeout, "add-controller", func() error {
		req := kmsg.NewPtrAddRaftVoterRequest()
		req.TimeoutMillis, req.VoterID, req.VoterDirectoryID = 8000, m.ID, m.storedDirectoryID()
		req.Listeners = []kmsg.AddRaftVoterRequestListener{{Name: "CONTROLLER", Host: m.Host, Port: 9093}}
		resp, err := c.request(req)
		if err != nil || resp.(*kmsg.AddRaftVoterResponse).ErrorCode == kerr.DuplicateVoter.Code {
			return err
		}
		return kerr.ErrorForCode(resp.(*kmsg.AddRaftVoterResponse).ErrorCode)
	})
}

// removeController simulates `kafka-metadata-quorum remove-controller`.
func (c *Cluster) removeController(id int32, directory [16]byte) {
	c.Within(healTimeout, "remove-controller", func() error {
		req := kmsg.NewPtrRemoveRaftVoterRequest()
		req.VoterID, req.VoterDirectoryID = id, directory
		resp, err := c.request(req)
		if err != nil || resp.(*kmsg.RemoveRaftVoterResponse).ErrorCode == kerr.VoterNotFound.Code {
			return err
		}
		return kerr.ErrorForCode(resp.(*kmsg.RemoveRaftVoterResponse).ErrorCode)
	})
}

// checkVoters returns an error unless exactly these members are voters, with their current directories, and have the log.
func (c *Cluster) checkVoters(want ...*Member) error {
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	resp, err := c.request(req)
	if err != nil {
		return err
	}
	described := resp.(*kmsg.DescribeQuorumResponse)
	if len(described.Topics) != 1 {
		return kerr.ErrorForCode(max(described.ErrorCode, 1))
	}
	p := described.Topics[0].Partitions[0]
	ok := len(p.CurrentVoters) == len(want)
	for _, m := range want {
		ok = ok && slices.ContainsFunc(p.CurrentVoters, func(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
			return v.ReplicaID == m.ID && v.ReplicaDirectoryID == m.storedDirectoryID() && v.LogEndOffset >= p.HighWatermark
		})
	}
	if !ok {
		return fmt.Errorf("the voters are %+v", p.CurrentVoters)
	}
	return nil
}

func (c *Cluster) awaitVoters(want ...*Member) {
	c.T.Helper()
	c.Within(healTimeout, "the voters", func() error {
		time.Sleep(200 * time.Millisecond)
		return c.checkVoters(want...)
	})
}

var replaceAdvice = regexp.MustCompile(`remove-controller --controller-id (\d) --controller-directory-id=(\S+), and then .* add-controller`)

// followReplaceAdvice runs the commands that a controller with a new disk has logged, unless they are already in done.
func (c *Cluster) followReplaceAdvice(done map[string]bool) {
	for _, advice := range c.log.matching(replaceAdvice) {
		if done[advice[0]] {
			continue
		}
		done[advice[0]] = true
		directory, err := wire.ParseUUID(advice[2])
		c.must(err)
		m := c.Members[advice[1][0]-'1']
		c.removeController(m.ID, directory)
		c.addController(m)
	}
}
