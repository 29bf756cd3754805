package cluster

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestUnregisterAfterLostResponse imitates a removed controller that restarts after it has forwarded the request to unregister it.
// The response to the repeated request then decides the result.
func TestUnregisterAfterLostResponse(t *testing.T) {
	for _, c := range []struct {
		name     string
		code     int16
		exitCode int
		output   string
	}{
		{"the first request succeeded", int16(wire.ControllerIdNotRegistered), 0, "Unregistered KRaft controller 1\n"},
		{"the second request succeeds", int16(wire.None), 0, "Unregistered KRaft controller 1\n"},
		{"the request is denied", int16(wire.ClusterAuthorizationFailed), 1, "Failed to unregister controller 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cluster := startFakeQuorum(t)
			cluster.ControlKey(int16(kmsg.UnregisterController), func(kmsg.Request) (kmsg.Response, error, bool) {
				return nil, errors.New("the node is restarting"), true
			})
			cluster.ControlKey(int16(kmsg.UnregisterController), func(req kmsg.Request) (kmsg.Response, error, bool) {
				resp := req.ResponseKind().(*kmsg.UnregisterControllerResponse)
				resp.ErrorCode = c.code
				return resp, nil, true
			})
			env, stdout, stderr := clitest.Env("")
			exitCode := RunMetadataQuorum(env, []string{"--bootstrap-server", cluster.ListenAddrs()[0], "remove-controller",
				"--controller-id", "1", "--controller-directory-id", "AAAAAAAAAAAAAAAAAAAABA", "--unregister"})
			if output := stdout.String() + stderr.String(); exitCode != c.exitCode || !strings.Contains(output, c.output) {
				t.Errorf("got exit code %d and output %q, want %d and %q", exitCode, output, c.exitCode, c.output)
			}
		})
	}
}

// startFakeQuorum starts a fake broker that accepts one RemoveRaftVoter request. The caller handles UnregisterController.
func startFakeQuorum(t *testing.T) *kfake.Cluster {
	cluster := kfake.MustCluster(kfake.NumBrokers(1))
	t.Cleanup(cluster.Close)
	cluster.ControlKey(int16(kmsg.ApiVersions), func(req kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		resp := req.ResponseKind().(*kmsg.ApiVersionsResponse)
		resp.ApiKeys = []kmsg.ApiVersionsResponseApiKey{
			{ApiKey: int16(kmsg.Metadata), MaxVersion: 12},
			{ApiKey: int16(kmsg.ApiVersions), MaxVersion: 3},
			{ApiKey: int16(kmsg.DescribeQuorum)},
			{ApiKey: int16(kmsg.RemoveRaftVoter)},
			{ApiKey: int16(kmsg.UnregisterController)},
		}
		return resp, nil, true
	})
	emptyResponse := func(req kmsg.Request) (kmsg.Response, error, bool) { return req.ResponseKind(), nil, true }
	cluster.ControlKey(int16(kmsg.DescribeQuorum), emptyResponse)
	cluster.ControlKey(int16(kmsg.RemoveRaftVoter), emptyResponse)
	return cluster
}
