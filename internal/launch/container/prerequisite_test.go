package container

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestPrerequisites(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	host, port, _ := net.SplitHostPort(l.Addr().String())
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		command string
		code    int
		output  string
	}{
		{"dub ensure SET", 0, ""},
		{"dub ensure SET UNSET", 1, "UNSET is required."},
		{"ub ensure-atleast-one UNSET SET", 0, ""},
		{"ub ensure-atleast-one UNSET", 1, "One of [UNSET] is required."},
		{"ub path " + file + " existence", 0, ""},
		{"ub path " + file + " readable", 0, ""},
		{"ub path " + file + " writable", 0, ""},
		{"dub path " + filepath.Dir(file) + " writable", 0, ""},
		{"ub path " + file + " executable", 1, "is not executable."},
		{"ub path " + file + ".none existence", 1, "no such file"},
		{"ub listeners A://kafka1:19092,B://[::1]:1", 0, "A://0.0.0.0:19092,B://0.0.0.0:1\n"},
		{"dub wait " + host + " " + port + " 5", 0, ""},
		{"dub wait 127.0.0.1 1 0", 1, "refused"},
		{"cub zk-ready 127.0.0.1:1 0", 1, "No controller is responding"},
		{"cub kafka-ready 1 0 -b 127.0.0.1:1", 1, "refused"},
		{"cub kafka-ready -b 127.0.0.1:1 1 0", 1, "refused"},
		{"cub kafka-ready 1 --bootstrap_broker_list=127.0.0.1:1 -s PLAINTEXT 0", 1, "refused"},
		{"cub kafka-ready -s SSL -b 127.0.0.1:1 1 0", 1, "only PLAINTEXT is supported"},
		{"cub kafka-ready -z zoo1:2181 1 0", 1, "Unsupported option -z"},
		{"cub kafka-ready 1 0 -b", 1, "-b requires a value"},
		{"cub kafka-ready 1 -b 127.0.0.1:1", 1, "USAGE"},
		{"cub", 1, "USAGE"},
		{"cub kafka-ready x 0 -b 127.0.0.1:1", 1, "USAGE"},
		{"nc -z " + host + " " + port, 0, ""},
		{"nc -z -w 1 127.0.0.1 1", 1, "refused"},
		{"nc", 1, "USAGE"},
	} {
		b := &fakeContainer{}
		code := Run(strings.Fields(c.command), b.host("SET=x", "UNSET="))
		output := b.stdout.String() + b.stderr.String()
		if code != c.code {
			t.Errorf("%s: got exit code %d, want %d\n%s", c.command, code, c.code, output)
		}
		if !strings.Contains(output, c.output) || (c.output == "" && output != "") {
			t.Errorf("%s: got output %q, want %q", c.command, output, c.output)
		}
	}
}

// Kafka opens its port when it is ready, so compose files start their applications as soon as these commands succeed.
func TestPortOfStartingBrokerIsNotOpen(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_ = c.(*net.TCPConn).SetLinger(0)
			c.Close()
		}
	}()
	host, port, _ := net.SplitHostPort(l.Addr().String())
	for _, command := range [][]string{{"nc", "-z", host, port}, {"dub", "wait", host, port, "0"}} {
		if code := Run(command, (&fakeContainer{}).host()); code != 1 {
			t.Errorf("%s: exit code %d, want 1", command, code)
		}
	}
}

func TestFencedBrokersAreNotReady(t *testing.T) {
	for controller, ready := range map[int32]bool{1: true, -1: false} {
		fake := kfake.MustCluster(kfake.NumBrokers(1))
		t.Cleanup(fake.Close)
		ctx, cancel := context.WithCancel(t.Context())
		fake.ControlKey(wire.APIKeyMetadata, func(req kmsg.Request) (kmsg.Response, error, bool) {
			fake.KeepControl()
			cancel()
			return &kmsg.MetadataResponse{Version: req.GetVersion(), ControllerID: controller, Brokers: []kmsg.MetadataResponseBroker{{}}}, nil, true
		})
		if err := brokersReady(ctx, "1", fake.ListenAddrs()[0]); (err == nil) != ready {
			t.Errorf("with the controller ID %d: %v", controller, err)
		}
	}
}
