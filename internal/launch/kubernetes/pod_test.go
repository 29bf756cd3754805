package kubernetes

import (
	"cmp"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/launch/container"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/provision"
	"github.com/brolga-io/brolga/internal/model/config"
)

func TestMain(m *testing.M) { proctest.Main(m) }

func discard() *slog.Logger { return slog.New(slog.DiscardHandler) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantError checks that err contains text or, if text is empty, that it is nil.
func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || (err != nil && !strings.Contains(err.Error(), text)) {
		t.Errorf("got error %v, want %q", err, text)
	}
}

// mount returns a new directory with these file names and contents.
func mount(t *testing.T, files ...string) string {
	t.Helper()
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		must(t, os.WriteFile(filepath.Join(dir, files[i]), []byte(files[i+1]), 0o600))
	}
	return dir
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(text)
}

// mountCA returns the directory of a new certificate authority.
func mountCA(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	_, err := provision.Make(provision.Options{Dir: dir, Hosts: []string{"localhost"}, Ports: []int{9092}, Now: time.Now()})
	must(t, err)
	return mount(t, "tls.crt", read(t, dir, "ca.pem"), "tls.key", read(t, dir, "ca.key"))
}

// mountCertificate returns a directory like a Secret of cert-manager.
func mountCertificate(t *testing.T, hosts ...string) string {
	t.Helper()
	ca := mountCA(t)
	text, err := provision.Issue([]byte(read(t, ca, "tls.crt")), []byte(read(t, ca, "tls.key")), hosts, time.Now())
	must(t, err)
	key, chain := pem.Decode(text)
	return mount(t, "tls.crt", string(chain), "tls.key", string(pem.EncodeToMemory(key)), "ca.crt", read(t, ca, "tls.crt"))
}

const threeVoters = "0@k-0.k:9093,1@k-1.k:9093,2@k-2.k:9093"

// newPod parses the options. With --diagnostic, prepare contacts no controller.
func newPod(t *testing.T, name, options string, env ...string) *pod {
	t.Helper()
	p := &pod{env: container.ParseEnviron(append(env, "POD_NAME="+name)), log: discard(), runDir: t.TempDir(), dataDir: t.TempDir()}
	cmd := new(cobra.Command)
	p.declare(cmd)
	must(t, cmd.ParseFlags(strings.Fields("--diagnostic --domain=k --controllers="+threeVoters+" "+options)))
	return p
}

// configure returns the properties that the pod writes, after checking that the server accepts them.
func configure(t *testing.T, p *pod) (config.Properties, error) {
	t.Helper()
	if err := p.identify(); err != nil {
		return nil, err
	}
	if _, err := p.prepare(t.Context()); err != nil {
		return nil, err
	}
	properties, err := config.Parse(strings.NewReader(read(t, p.runDir, serverFile)))
	must(t, err)
	_, err = config.LoadFrom(properties, nil, config.Sources{})
	return properties, err
}

func TestPodsDeriveTheirConfiguration(t *testing.T) {
	for _, c := range []struct {
		name, options, env string
		want               config.Properties
	}{
		{"k-2", "--broker", "KAFKA_NUM_PARTITIONS=5", config.Properties{
			"node.id": "2", "process.roles": "broker,controller", "controller.quorum.voters": threeVoters, "num.partitions": "5",
			"advertised.listeners":               "CLIENT://k-2.k:9092,INTERNAL://k-2.k:9091,CONTROLLER://k-2.k:9093",
			"controller.quorum.auto.join.enable": "",
		}},
		{"k-3", "--broker", "", config.Properties{
			"node.id": "3", "process.roles": "broker", "controller.quorum.voters": "",
			"controller.quorum.bootstrap.servers": "k-0.k:9093,k-1.k:9093,k-2.k:9093",
		}},
		{"k-controller-0", "--first-node-id=3000 --controllers=3000@k-controller-0.k:9093", "", config.Properties{
			"node.id": "3000", "process.roles": "controller", "listeners": "CONTROLLER://:9093",
		}},
		{"k-12", "--broker --external-host=fd00::1 --external-first-port=31090", "", config.Properties{
			"advertised.listeners": "CLIENT://k-12.k:9092,INTERNAL://k-12.k:9091,EXTERNAL://[fd00::1]:31102",
		}},
		{"k-4", "--broker --first-node-id=100 --external-host=b{ordinal}.example.com --external-port=443", "", config.Properties{
			"node.id": "104", "advertised.listeners": "CLIENT://k-4.k:9092,INTERNAL://k-4.k:9091,EXTERNAL://b4.example.com:443",
		}},
		{"k-0", "--broker --rack-label=zone", "POD_RACK=a", config.Properties{"broker.rack": "a"}},
	} {
		got, err := configure(t, newPod(t, c.name, c.options, c.env))
		must(t, err)
		for key, want := range c.want {
			if got[key] != want {
				t.Errorf("%s %s: %s is %q, want %q", c.name, c.options, key, got[key], want)
			}
		}
	}
}

func TestPodsRejectMistakes(t *testing.T) {
	for _, c := range []struct{ name, options, env, want string }{
		{"laptop", "--broker", "", "invalid pod name"},
		{"k-3", "", "", "not one of the controllers [0 1 2]"},
		{"k-0", "--broker", "KAFKA_LISTENERS=PLAINTEXT://:9092", "listeners is determined by the chart"},
		{"k-0", "--broker --rack-label=zone", "", "KUBERNETES_SERVICE_HOST"},
		{"k-0", "--broker --auth-dir=" + mount(t, "node-password", "a"), "", "the key admin-password"},
		{"k-0", "--broker --auth-dir=" + mount(t, "node-password", "\n", "admin-password", "a"), "", "node-password is empty"},
		{"k-0", "--broker --tls-dir=" + mountCertificate(t, "k"), "", "must include the advertised host k-0.k"},
		{"k-0", "--broker --external-host=lb --external-port=1 --tls-dir=" + mountCertificate(t, "k-0.k"), "", "advertised host lb"},
		{"k-0", "--broker --ca-dir=" + mountCertificate(t, "k-0.k"), "", "not that of a certificate authority"},
	} {
		_, err := configure(t, newPod(t, c.name, c.options, c.env))
		wantError(t, err, c.want)
	}
}

func TestSecuredPodProtectsEveryListener(t *testing.T) {
	const password = `a "quoted" \ password`
	passwords := mount(t, "node-password", password+"\n", "admin-password", "other")
	p := newPod(t, "k-0", "--broker --external-host=192.0.2.1 --external-port=1 --tls-hosts=extra "+
		"--auth-dir="+passwords+" --ca-dir="+mountCA(t))
	got, err := configure(t, p)
	must(t, err)
	if protocols := got["listener.security.protocol.map"]; strings.Count(protocols, ":SASL_SSL") != strings.Count(got["listeners"], "://") {
		t.Errorf("got %s for %s", protocols, got["listeners"])
	}
	jaas, err := auth.ParseJAAS(got["listener.name.internal.scram-sha-512.sasl.jaas.config"])
	if err != nil || jaas.Options["password"] != password {
		t.Errorf("got %v, %v", jaas, err)
	}
	pair, err := tls.LoadX509KeyPair(got["ssl.keystore.location"], got["ssl.keystore.location"])
	must(t, err)
	for _, host := range []string{"k-0.k", "192.0.2.1", "extra", "localhost"} {
		must(t, pair.Leaf.VerifyHostname(host))
	}
}

func TestIssuedCertificateIsRenewedBeforeItExpires(t *testing.T) {
	k, now := &keyStore{secrets: secrets{caDir: mountCA(t)}, file: filepath.Join(t.TempDir(), "node.pem")}, time.Now()
	for _, step := range []struct {
		after time.Duration
		want  bool
	}{{0, true}, {renewalAge - time.Hour, false}, {renewalAge, true}, {renewalAge + time.Hour, false}} {
		if changed, err := k.refresh(now.Add(step.after)); changed != step.want || err != nil {
			t.Errorf("after %s: got %v, %v", step.after, changed, err)
		}
	}
	_, err := k.refresh(now.AddDate(11, 0, 0))
	wantError(t, err, "the certificate authority expired")
}

func TestExistingCertificateFollowsItsSecret(t *testing.T) {
	k := &keyStore{file: filepath.Join(t.TempDir(), "node.pem"), required: []string{"k-0.k"}}
	valid := ""
	for _, host := range []string{"k-0.k", "*.k", "other"} {
		k.tlsDir = mountCertificate(t, host)
		if _, err := k.refresh(time.Now()); (err != nil) != (host == "other") {
			t.Errorf("%s: got %v", host, err)
		} else if err == nil {
			valid = read(t, k.tlsDir, "tls.crt")
		}
		if !strings.HasSuffix(read(t, k.file), valid) {
			t.Errorf("%s: the key store does not have the last valid certificate", host)
		}
	}
}

func TestRackAndLoadBalancerComeFromTheAPI(t *testing.T) {
	var polls atomic.Int32
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != "Bearer secret":
			http.Error(w, `{"message": "who are you"}`, http.StatusUnauthorized)
		case r.URL.Path == "/api/v1/nodes/n1":
			fmt.Fprint(w, `{"metadata": {"labels": {"zone": "b"}}}`)
		case r.URL.Path == "/api/v1/namespaces/ns/services/k-0-external" && polls.Add(1) > 1:
			fmt.Fprint(w, `{"status": {"loadBalancer": {"ingress": [{"hostname": "lb.example.com"}]}}}`)
		default:
			fmt.Fprint(w, `{}`)
		}
	}))
	defer api.Close()
	host, port, _ := net.SplitHostPort(api.Listener.Addr().String())
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})
	start := func(options string) (config.Properties, error) {
		p := newPod(t, "k-0", options, "KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port, "NODE_NAME=n1")
		p.accountDir = mount(t, "ca.crt", string(ca), "token", "secret", "namespace", "ns")
		return configure(t, p)
	}
	got, err := start("--broker --rack-label=zone --external-port=9094")
	must(t, err)
	if rack := got["broker.rack"]; rack != "b" {
		t.Errorf("got broker.rack=%q, want b", rack)
	}
	if listeners, want := got["advertised.listeners"], "EXTERNAL://lb.example.com:9094"; !strings.Contains(listeners, want) {
		t.Errorf("got advertised.listeners=%q, want %s in it", listeners, want)
	}
	_, err = start("--broker --rack-label=region")
	wantError(t, err, "n1 has no label region")
}

func FuzzControllerList(f *testing.F) {
	f.Add(threeVoters)
	f.Add("7@[::1]:1,x")
	f.Fuzz(func(t *testing.T, text string) {
		var first, second controllerList
		if first.Set(text) != nil {
			return
		}
		if err := second.Set(first.String()); err != nil || first.String() != second.String() {
			t.Errorf("%q became %q and then %v", text, first.String(), cmp.Or[any](err, second.String()))
		}
	})
}
