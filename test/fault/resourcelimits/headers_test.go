//go:build integration && linux

package resourcelimits

import (
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestConcurrentHeaders attacks the HTTP ports without an account.
func TestConcurrentHeaders(t *testing.T) {
	newNode(t, t.TempDir()).withstandHeaders()
}

// withstandHeaders starts the node, and keeps requests with thousands of tiny header fields open on each HTTP port. Once parsed, those on
// the proxy alone would take more than 1 GiB.
func (n *node) withstandHeaders() {
	var request strings.Builder
	request.WriteString("POST /healthz HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n")
	for i := int64(0); request.Len() < 35_000; i++ {
		request.WriteString(strconv.FormatInt(i, 36) + ":\n")
	}
	request.WriteString("\r\n") // the body never follows

	n.start()
	n.provision()
	n.start()
	n.doing = "sending headers"
	for _, port := range []struct {
		address, path string
		connections   int
	}{{n.console, "/healthz", 250}, {n.registry, "/subjects", 250}, {n.proxy, "/topics", 2000}} {
		for i := range port.connections {
			conn := must(net.Dial("tcp", port.address))
			defer conn.Close()
			conn.SetDeadline(time.Now().Add(patience))
			conn.Write([]byte(request.String()))
			if i%50 == 49 { // this also keeps the attack from overflowing the listener's backlog
				n.until("a user is served", func() bool { return n.http("tenant", "GET", "http://"+port.address+port.path, nil) == http.StatusOK })
			}
		}
	}
	if heap := n.retained(); heap > 256<<20 {
		n.t.Errorf("the live heap is %d MiB", heap>>20)
	}
}
