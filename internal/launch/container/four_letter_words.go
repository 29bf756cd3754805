package container

import (
	"net"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// fourLetterHandler responds to ZooKeeper's four-letter commands on behalf of a controller, reporting its state in the quorum
// as standalone, leader or follower.
type fourLetterHandler struct {
	address   string // the controller's address
	self      int    // the controller's node ID
	voters    int
	roundTrip func(address string, req wire.Request, version int16, resp wire.Message) error
}

const notServing = "This ZooKeeper instance is not currently serving requests\n"

func (k fourLetterHandler) respond(word string) string {
	switch word {
	case "ruok":
		return "imok"
	case "srvr", "stat":
		mode, ok := k.mode()
		if !ok {
			return notServing
		}
		return "Zookeeper version: brolga controller (replaces ZooKeeper; supports only ruok, srvr and stat)\nMode: " + mode + "\n"
	}
	return word + " is not executed because it is not in the whitelist.\n"
}

// mode returns ZooKeeper's name for the controller's state, or false if the request fails or no controller is active.
func (k fourLetterHandler) mode() (string, bool) {
	var resp wire.DescribeClusterResponse
	err := k.roundTrip(k.address, describeControllers(), describeControllersVersion, &resp)
	switch {
	case err != nil || resp.ErrorCode != wire.None || resp.ControllerId < 0:
		return "", false
	case k.voters == 1:
		return "standalone", true
	case int(resp.ControllerId) == k.self:
		return "leader", true
	}
	return "follower", true
}

// listen returns a function that opens the server's listeners. The listener on ZooKeeper's client port also handles
// four-letter commands.
func (k fourLetterHandler) listen(clientPort string) func(address string) (net.Listener, error) {
	return func(address string) (net.Listener, error) {
		l, err := net.Listen("tcp", address)
		if err != nil || !strings.HasSuffix(address, ":"+clientPort) {
			return l, err
		}
		return newFourLetterListener(l, k.respond), nil
	}
}

// newFourLetterHandler returns the four-letter command handler of a container that replaces ZooKeeper.
func newFourLetterHandler(props map[string]string) fourLetterHandler {
	self, _ := strconv.Atoi(props["node.id"]) // written by zooKeeperProperties
	_, port, _ := strings.Cut(props["listeners"], controllers+"://0.0.0.0:")
	port, _, _ = strings.Cut(port, ",")

	return fourLetterHandler{
		address:   net.JoinHostPort("127.0.0.1", port),
		self:      self,
		voters:    1 + strings.Count(props["controller.quorum.voters"], ","),
		roundTrip: newRoundTrip(),
	}
}
