package node

import (
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

func TestLogNamesTheVersionOfAnOutdatedRequest(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()

	for want, req := range map[string]kmsg.Request{
		"Produce version 1":      &kmsg.ProduceRequest{Version: 1, Acks: 1},
		"CreateTopics version 0": &kmsg.CreateTopicsRequest{},
		"Fetch version 2":        &kmsg.FetchRequest{Version: 2},
	} {
		conn := must(net.Dial("tcp", n.address()))(t)
		must(conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)))(t)
		waittest.Until(t, want+" in the log", func() bool { return strings.Contains(n.text.String(), want) })
		conn.Close()
	}
}

// A client could flood the log if each of its versions gave a different line.
func TestLogOmitsAnInventedVersion(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()

	conn := must(net.Dial("tcp", n.address()))(t)
	defer conn.Close()
	must(conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.FetchRequest{Version: 999}, 1)))(t)
	waittest.Until(t, "the log line", func() bool { return strings.Contains(n.text.String(), "unsupported API or version") })
	if strings.Contains(n.text.String(), "version 999") {
		t.Errorf("the log has the version:\n%s", n.text)
	}
}
