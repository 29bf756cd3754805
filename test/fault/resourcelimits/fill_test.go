//go:build integration && linux

package resourcelimits

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// stores are the ways in which a user can add to a node's memory without end. Each sends the request with a number, and reports
// whether the node has accepted it.
var stores = map[string]func(n *node, user string, i int) bool{
	"transactional IDs": func(n *node, user string, i int) bool {
		req, resp := n.plain(wire.APIKeyInitProducerId).(*wire.InitProducerIdRequest), new(wire.InitProducerIdResponse)
		req.TransactionalId = new(longName(user, i))
		return n.ask(user, req, 1, resp) && resp.ErrorCode == wire.None
	},
	"groups": func(n *node, user string, i int) bool {
		switch i % 3 {
		case 0:
			req, resp := n.plain(wire.APIKeyOffsetCommit).(*wire.OffsetCommitRequest), new(wire.OffsetCommitResponse)
			req.GroupId = longName(user, i)
			return n.ask(user, req, 2, resp) && resp.Topics[0].Partitions[0].ErrorCode == wire.None
		case 1:
			req, resp := n.plain(wire.APIKeyJoinGroup).(*wire.JoinGroupRequest), new(wire.JoinGroupResponse)
			req.GroupId = longName(user, i)
			req.Protocols[0].Metadata = make([]byte, 200_000)
			return n.ask(user, req, 3, resp) && resp.ErrorCode == wire.None
		}
		req, resp := n.plain(wire.APIKeyConsumerGroupHeartbeat).(*wire.ConsumerGroupHeartbeatRequest), new(wire.ConsumerGroupHeartbeatResponse)
		req.GroupId = longName(user, i)
		for topic := range 2000 {
			req.SubscribedTopicNames = append(req.SubscribedTopicNames, fmt.Sprint(own, i, "-", topic))
		}
		return n.ask(user, req, 1, resp) && resp.ErrorCode == wire.None
	},
	"schemas": func(n *node, user string, i int) bool {
		body := fmt.Appendf(nil, `{"schema":"\"int\"","metadata":{"properties":{"p":%q}}}`, strings.Repeat("x", 900_000))
		return n.http(user, "POST", fmt.Sprintf("http://%s/subjects/own-%s-%d/versions", n.registry, user, i), body) == http.StatusOK
	},
}

func longName(user string, i int) string {
	return fmt.Sprint(own, user, i, strings.Repeat("z", 30_000))
}

// TestFilledNodeServesAndRestarts lets one user store as much as the node accepts.
func TestFilledNodeServesAndRestarts(t *testing.T) {
	harness.FullOnly(t)
	for what, store := range stores {
		t.Run(what, func(t *testing.T) { fillAndRestart(t, what, store) }) // any of them fills the whole budget
	}
}

func fillAndRestart(t *testing.T, what string, store func(n *node, user string, i int) bool) {
	n := newNode(t, t.TempDir())
	n.start()
	n.provision()
	n.start()
	n.doing = "storing " + what
	n.until(n.doing+" works", func() bool { return store(n, "tenant", 0) })
	count := 1
	for ; store(n, "tenant", count); count++ {
		if count > 5000 {
			t.Fatalf("%s are not limited", what)
		}
	}
	t.Logf("%d %s, %d MiB in total", count, what, n.retained()>>20)
	if count < 10 || !store(n, "admin", count) || !store(n, "tenant", 0) {
		t.Errorf("after %d %s, another user cannot add one, or the tenant cannot use its first", count, what)
	}
	n.doing = "restarting"
	n.kill()
	n.start()
	for what, store := range stores {
		n.until("another user can add "+what, func() bool { return store(n, "admin", 0) })
	}
	if heap := n.retained(); heap > 1<<30/3 { // the default of stored.state.max.bytes
		t.Errorf("the heap has %d MiB", heap>>20)
	}
}
