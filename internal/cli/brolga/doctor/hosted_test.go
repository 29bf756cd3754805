package doctor

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/model/health"
)

// rejection is how a cluster treats requests about log directories, configs and the quorum. The zero value is an empty response.
type rejection struct {
	code            int16
	missing, closes bool
	configs         []kmsg.DescribeConfigsResponseResourceConfig
}

func (r rejection) start(t *testing.T) string {
	t.Helper()
	fake, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.SeedTopics(1, "orders"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	versions.ApiKeys = append(versions.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: kmsg.DescribeQuorum.Int16(), MaxVersion: 2})
	versions.ApiKeys = slices.DeleteFunc(versions.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
		return r.missing && slices.Contains([]kmsg.Key{kmsg.DescribeQuorum, kmsg.DescribeLogDirs, kmsg.DescribeConfigs}, kmsg.Key(k.ApiKey))
	})
	fake.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		response := req.ResponseKind()
		switch resp := response.(type) {
		case *kmsg.ApiVersionsResponse:
			resp.ApiKeys = versions.ApiKeys
			return resp, nil, true
		case *kmsg.DescribeLogDirsResponse:
			resp.ErrorCode = r.code
		case *kmsg.DescribeQuorumResponse:
			resp.ErrorCode = r.code
		case *kmsg.DescribeConfigsResponse:
			asked := req.(*kmsg.DescribeConfigsRequest).Resources[0]
			if asked.ResourceType != kmsg.ConfigResourceTypeBroker {
				return nil, nil, false
			}
			resp.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceName: asked.ResourceName, ErrorCode: r.code}}
			if len(asked.ConfigNames) == 0 {
				resp.Resources[0].Configs = r.configs
			}
		default:
			return nil, nil, false
		}
		if r.closes {
			return nil, io.EOF, true
		}
		return response, nil, true
	})
	return fake.ListenAddrs()[0]
}

func TestHiddenInformationIsNotAFinding(t *testing.T) {
	t.Parallel()
	for name, r := range map[string]rejection{
		"denied": {code: kerr.ClusterAuthorizationFailed.Code}, "policy": {code: kerr.PolicyViolation.Code},
		"invalid": {code: kerr.InvalidRequest.Code}, "unsupported": {code: kerr.UnsupportedVersion.Code},
		"empty": {}, "missing": {missing: true}, "closed": {closes: true},
		"some configs": {configs: []kmsg.DescribeConfigsResponseResourceConfig{{Name: "num.partitions", Value: new("1")}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, got := runDoctor(t, "-b", r.start(t))
			if code != 0 {
				t.Errorf("exit code %d, want 0", code)
			}
			if len(got.Findings) > 0 {
				t.Errorf("got the findings %+v, want none", got.Findings)
			}
			if len(got.Listeners) != 3 {
				t.Errorf("got the listeners %+v, want 3", got.Listeners)
			}
			for _, want := range []string{"controllers", "log directories", "broker configs"} {
				if !slices.Contains(got.Unchecked, want) {
					t.Errorf("%q lacks %q", got.Unchecked, want)
				}
			}
		})
	}
}

func TestOutageIsNotTakenForHiddenInformation(t *testing.T) {
	t.Parallel()
	code, got := runDoctor(t, "-b", rejection{code: kerr.RequestTimedOut.Code}.start(t))
	if code != 1 || !slices.ContainsFunc(got.Findings, func(f result) bool { return f.Name == health.NoQuorum }) {
		t.Errorf("exit %d with %+v, want a lost quorum", code, got)
	}
	got.finding(t, serious, "Failed to read the broker configuration")
}

func TestRejectedConnectionIsTheVerdict(t *testing.T) {
	t.Parallel()
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.Superuser("PLAIN", "alice", "right"))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	fake.ControlKey(kmsg.SASLAuthenticate.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
		return resp, nil, true
	})
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("wrong"), 0o600); err != nil {
		t.Fatal(err)
	}
	for cause, flags := range map[string][]string{
		"may require TLS or SASL":  nil,
		"rejected the credentials": {"--sasl-user", "alice", "--sasl-mechanism", "PLAIN", "--sasl-password-file", password},
	} {
		code, got := runDoctor(t, append(flags, "-b", fake.ListenAddrs()[0])...)
		if code != 1 {
			t.Errorf("%s: exit code %d, want 1: %+v", cause, code, got)
		} else if f := got.Findings[0]; !strings.HasSuffix(f.What, "was rejected") {
			t.Errorf("%s: the finding is %q, want a rejection", cause, f.What)
		} else if !strings.Contains(f.Cause, cause) {
			t.Errorf("the cause is %q, want %q", f.Cause, cause)
		}
	}
}

func TestAddressThatAcceptsConnectionsIsNotReplaced(t *testing.T) {
	for _, connected := range []bool{false, true} {
		var d doctor
		d.checkRoute(&clientRoute{Address: "a:1", used: true, path: &nodeinfo.ProbeResult{Connected: connected}}, 0)
		if f := d.findings[0]; strings.Contains(f.Remedy+strings.Join(f.Steps, ""), "advertise") == connected {
			t.Errorf("connected %v: %+v", connected, f)
		}
	}
}
