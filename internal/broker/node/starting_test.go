package node

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/server/security"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// reserveAddress returns a free address with a fixed port.
func reserveAddress(t *testing.T) string {
	ports := new(proctest.Ports)
	t.Cleanup(ports.Release)
	return fmt.Sprint("127.0.0.1:", must(ports.Reserve(1))(t))
}

func TestBrokerPortInUseIsFatal(t *testing.T) {
	t.Parallel()
	for _, afterPreflight := range []bool{false, true} {
		address, text := reserveAddress(t), &logText{}
		occupy := func(*security.Listeners) error {
			other := must(net.Listen("tcp", address))(t)
			t.Cleanup(func() { other.Close() })
			return nil
		}
		o := Options{Log: logging.New(text, logging.Options{}), Space: diskspace.Fake}
		if afterPreflight {
			o.Preflight = occupy
		} else {
			_ = occupy(nil)
		}
		cfg := must(config.Load(config.Standalone(), settings(t.TempDir(), "listeners=PLAINTEXT://"+address)))(t)
		_, err := Start(t.Context(), cfg, o)
		if !errors.Is(err, syscall.EADDRINUSE) || strings.Contains(text.String(), "Registered broker") != afterPreflight {
			t.Errorf("taken after the preflight: %v; Start() = %v\n%s", afterPreflight, err, text)
		}
	}
}

func TestCanBind(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"", "0.0.0.0", "127.0.0.1", "localhost"} {
		loopback := reserveAddress(t)
		address := strings.Replace(loopback, "127.0.0.1", host, 1)
		if !canBind(address) {
			t.Errorf("%s is free", address)
		}
		other := must(net.Listen("tcp", loopback))(t)
		if canBind(address) {
			t.Errorf("%s is in use", address)
		}
		other.Close()
	}
}
