//go:build integration

package cluster

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
)

// dynamic prepares nodes with controller.quorum.bootstrap.servers.
func dynamic(t *testing.T, n int) *fleet.Fleet {
	f := fleet.New(t, n)
	var servers []string
	for _, node := range f.Nodes {
		servers = append(servers, node.Controller)
	}
	for _, node := range f.Nodes {
		node.Set("controller.quorum.voters=", "controller.quorum.bootstrap.servers="+strings.Join(servers, ","))
	}
	return f
}

// directory returns the ID of the node's metadata directory.
func directory(t *testing.T, n *fleet.Node) [16]byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.Dir, "data", "meta.properties"))
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(`directory\.id=(\S+)`).FindSubmatch(text)
	if m == nil {
		t.Fatalf("no directory id in %s", text)
	}
	id, err := base64.RawURLEncoding.DecodeString(strings.ReplaceAll(string(m[1]), `\`, ""))
	if err != nil || len(id) != 16 {
		t.Fatalf("directory id %s", m[1])
	}
	return [16]byte(id)
}

// addController adds a voter through any broker.
func addController(t *testing.T, f *fleet.Fleet, n *fleet.Node) {
	t.Helper()
	host, port, _ := strings.Cut(n.Controller, ":")
	number, _ := strconv.Atoi(port)
	req := kmsg.NewPtrAddRaftVoterRequest()
	req.ClusterID, req.TimeoutMillis, req.VoterID, req.VoterDirectoryID = &f.ClusterID, 20_000, int32(n.ID), directory(t, n)
	listener := kmsg.NewAddRaftVoterRequestListener()
	listener.Name, listener.Host, listener.Port = "CONTROLLER", host, uint16(number)
	req.Listeners = append(req.Listeners, listener)
	// The broker that forwards the request may be the new voter, which restarts when it has been
	// added.
	waittest.Eventually(t, func() error {
		resp, err := req.RequestWith(limit(t), f.Client(t))
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if errors.Is(err, kerr.DuplicateVoter) {
			return nil
		}
		return err
	})
}

func removeController(t *testing.T, f *fleet.Fleet, n *fleet.Node) error {
	t.Helper()
	req := kmsg.NewPtrRemoveRaftVoterRequest()
	req.ClusterID, req.VoterID, req.VoterDirectoryID = &f.ClusterID, int32(n.ID), directory(t, n)
	resp, err := req.RequestWith(limit(t), f.Client(t))
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	return err
}

// TestControllersAreAddedAndRemoved verifies that a quorum formatted with a single voter can add two more voters and
// then remove the first.
func TestControllersAreAddedAndRemoved(t *testing.T) {
	t.Parallel()
	f := dynamic(t, 3)
	first, second, third := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	f.Format(t, first, "--standalone")
	first.Start(t)
	f.AwaitBrokers(t, 1)
	for _, n := range []*fleet.Node{second, third} {
		f.Format(t, n, "--no-initial-controllers")
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	oneTopic(t, f, "t")
	p := produce(t, f, "t")
	p.await(t, 20)
	for _, n := range []*fleet.Node{second, third} {
		addController(t, f, n)
	}
	f.AwaitBrokers(t, 3)
	mustVote(t, f, 1, 2, 3)
	p.await(t, 20)
	first.Kill() // the two new voters are a majority
	p.await(t, 50)
	mustCreate(t, f, "without-1")
	first.Start(t)
	f.AwaitBrokers(t, 3)
	if err := removeController(t, f, first); err != nil {
		t.Fatal(err)
	}
	mustVote(t, f, 2, 3)
	f.AwaitBrokers(t, 3) // the removed controller continues as a broker
	mustCreate(t, f, "with-an-observer")
	addController(t, f, first)
	mustVote(t, f, 1, 2, 3)
	// A controller that has joined before keeps its identity when it restarts.
	if err := removeController(t, f, second); err != nil {
		t.Fatal(err)
	}
	mustVote(t, f, 1, 3)
	f.AwaitBrokers(t, 3)
	addController(t, f, second)
	mustVote(t, f, 1, 2, 3)
	p.await(t, 20)
	p.end(t)
	mustHold(t, f, "t", p.acked)
	for _, n := range f.Nodes {
		n.Stop(t)
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	mustVote(t, f, 1, 2, 3)
}

// TestControllerIsRemovedWhileItIsDown verifies that on restart the controller learns of its removal, continues as a
// broker, and can be added again.
func TestControllerIsRemovedWhileItIsDown(t *testing.T) {
	t.Parallel()
	f := dynamic(t, 3)
	first, third := f.Nodes[0], f.Nodes[2]
	f.Format(t, first, "--standalone")
	first.Start(t)
	f.AwaitBrokers(t, 1)
	for _, n := range f.Nodes[1:] {
		f.Format(t, n, "--no-initial-controllers")
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	for _, n := range f.Nodes[1:] {
		addController(t, f, n)
	}
	mustVote(t, f, 1, 2, 3)
	f.AwaitBrokers(t, 3)
	third.Kill()
	f.AwaitBrokers(t, 2)
	if err := removeController(t, f, third); err != nil {
		t.Fatal(err)
	}
	mustVote(t, f, 1, 2)
	third.Start(t)
	f.AwaitBrokers(t, 3)
	mustVote(t, f, 1, 2)
	addController(t, f, third)
	mustVote(t, f, 1, 2, 3)
	f.AwaitBrokers(t, 3)
}

// TestInitialControllers verifies that three nodes formatted with the same list of initial controllers form a quorum.
func TestInitialControllers(t *testing.T) {
	t.Parallel()
	f := dynamic(t, 3)
	var list []string
	for i, n := range f.Nodes {
		id := base64.RawURLEncoding.EncodeToString([]byte(fmt.Sprintf("directory-of-n%02d", i)))
		list = append(list, fmt.Sprintf("%d@%s:%s", n.ID, n.Controller, id))
	}
	for _, n := range f.Nodes {
		f.Format(t, n, "--initial-controllers", strings.Join(list, ","))
		n.Start(t)
	}
	f.AwaitBrokers(t, 3)
	mustVote(t, f, 1, 2, 3)
	mustCreate(t, f, "t")
}

// mustCreate creates a topic, retrying until there is an active controller.
func mustCreate(t *testing.T, f *fleet.Fleet, topic string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		_, err := f.Admin(t, kgo.RetryTimeout(5*time.Second)).CreateTopic(limit(t), 1, 2, nil, topic)
		return unlessExists(err)
	})
}

// unlessExists treats an existing topic as a success, because the response to an earlier
// attempt may have been lost.
func unlessExists(err error) error {
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}

// mustVote waits until the quorum has exactly these voters.
func mustVote(t *testing.T, f *fleet.Fleet, voters ...int32) {
	t.Helper()
	waittest.Eventually(t, func() error {
		p, err := describeQuorum(t, f)
		if err != nil {
			return err
		}
		if len(p.CurrentVoters) != len(voters) {
			return fmt.Errorf("voters %+v, want %v", p.CurrentVoters, voters)
		}
		for i, v := range voters {
			if !hasVoter(p, v) {
				return fmt.Errorf("voter %d is not %v", i, v)
			}
		}
		return nil
	})
}

func hasVoter(p *kmsg.DescribeQuorumResponseTopicPartition, id int32) bool {
	for _, v := range p.CurrentVoters {
		if v.ReplicaID == id {
			return true
		}
	}
	return false
}
