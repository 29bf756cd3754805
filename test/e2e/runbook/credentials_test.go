//go:build integration

package runbook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

var servers = []string{"b1", "b2", "b3"}

// TestCredentialRotation executes the rotation of both passwords and of the authority while an application is running.
func TestCredentialRotation(t *testing.T) {
	harness.FullOnly(t)
	w := &walk{site: newSite(t)}
	w.overrides = []string{"--override", "offsets.topic.num.partitions=3", "--override", "group.initial.rebalance.delay.ms=0"}
	w.open(guidePath)
	for len(w.sections["First production cluster"]) > 0 {
		w.next("First production cluster")
	}
	w.open("docs/operate/credentials.md")
	delete(w.sections, "Kubernetes") // executed by test/packaging/helm
	w.next("Preparation")
	verify := w.load()

	t.Log("the warning about kafka-configs")
	w.run("kafka-configs $admin --alter --entity-type users --entity-name node --add-config 'SCRAM-SHA-512=[password=wrong]'")
	w.run("brolga user delete node --yes $admin")

	w.next("The nodes' password")
	old, next := w.passwords()
	user := w.run(`printf %s "$to"`)
	w.wantLogin(true, scram.Auth{User: user, Pass: next}.AsSha512Mechanism())
	w.wantLogin(false, scram.Auth{User: "node", Pass: old}.AsSha512Mechanism())
	if line := w.run("grep ^super.users cluster.properties"); line != "super.users=User:"+user+";User:admin\n" {
		t.Errorf("got %s", line)
	}

	w.next("The administrator's password")
	w.next("The administrator's password")
	old, next = w.passwords()
	w.wantLogin(true, plain.Auth{User: "admin", Pass: next}.AsMechanism())
	w.wantLogin(false, plain.Auth{User: "admin", Pass: old}.AsMechanism())
	w.wantLogin(false, scram.Auth{User: "admin", Pass: next}.AsSha512Mechanism())

	first := w.clientAuthorities()
	for step, server := range servers {
		before := w.serials()
		w.next("The certificate authority")
		waittest.Eventually(t, func() error { // in place of sleep
			for i, serial := range w.serials() {
				if serial == before[i] {
					return errors.New(servers[i] + " still has its old certificate")
				}
			}
			return nil
		})
		for _, server := range servers {
			conn, err := (&tls.Dialer{Config: &tls.Config{RootCAs: first}}).DialContext(t.Context(), "tcp", w.local(server+":9092"))
			if (err == nil) != (step == 0) {
				t.Errorf("step %d: a client that trusts only the old authority got %v", step+1, err)
			}
			if err == nil {
				conn.Close()
			}
		}
		// Established connections would hide a node that the others no longer trust.
		w.run(fmt.Sprintf("ssh %s sudo systemctl restart brolga\nawait b1 b2 b3", server))
	}
	w.run("for host in b1 b2 b3; do ssh $host cat /etc/brolga/ca.pem | cmp - brolga-secure/ca.pem; done")
	w.awaitMatches("cat brolga-secure/ca.pem", "BEGIN CERTIFICATE", 1)
	verify()
	w.run("brolga doctor $admin\nssh b1 sudo -u brolga brolga doctor /etc/brolga/server.properties")
	for heading := range w.sections {
		t.Errorf("the commands in %q were not executed", heading)
	}
}

// TestNodeRotationCanBeRepeated runs the commands again in a new shell, after each rolling restart has failed or none has. Nodes
// that may run at the same time must accept each other.
func TestNodeRotationCanBeRepeated(t *testing.T) {
	w := &walk{site: &site{T: t}}
	w.open("docs/operate/credentials.md")
	login := regexp.MustCompile(`(?i)username="(.*?)" \w*password="(.*?)"`)
	accepts := func(server, client string) bool {
		own := login.FindStringSubmatch(client)[1:]
		return slices.ContainsFunc(login.FindAllStringSubmatch(server, -1), func(m []string) bool { return slices.Equal(m[1:], own) })
	}
	for failed := range 4 {
		dir := t.TempDir()
		const first = `jaas=ScramLoginModule required username="node" password="first";` + "\n"
		w.check(os.WriteFile(filepath.Join(dir, "cluster.properties"), []byte(first), 0o600))
		running := []string{first}
		for _, failAt := range []int{failed, 0} {
			roll := fmt.Sprintf("roll() { cat cluster.properties; ((++n != %d)); }\n", failAt)
			cmd := exec.CommandContext(t.Context(), "bash", "-c", w.sections["Preparation"][0]+roll+w.sections["The nodes' password"][0]+"true")
			cmd.Dir = dir
			out, err := cmd.Output()
			w.check(err)
			for i, next := range slices.Collect(strings.Lines(string(out))) {
				for _, other := range running {
					if !accepts(next, other) || !accepts(other, next) {
						t.Errorf("restart %d failed, and these nodes reject each other:\n%s%s", failed, other, next)
					}
				}
				if i+1 != failAt {
					running = nil
				}
				running = append(running, next)
			}
		}
		if len(running) != 1 {
			t.Errorf("restart %d failed, and the result is %q, want one configuration", failed, running)
		} else if strings.Contains(running[0], "first") || strings.Contains(running[0], "second") {
			t.Errorf(`restart %d failed, and the result is %q, want it without "first" and "second"`, failed, running[0])
		}
	}
}

// passwords returns the shell variables old and new.
func (w *walk) passwords() (old, next string) {
	old, next, _ = strings.Cut(w.run(`printf '%s %s' "$old" "$new"`), " ")
	if old == "" || next == "" {
		w.Fatalf("the passwords are %q and %q", old, next)
	}
	return old, next
}

func (w *walk) serials() (all []string) {
	for _, server := range servers {
		all = append(all, w.serial(server))
	}
	return all
}

// clientAuthorities returns the authorities that clients have been given. There are none while the file is being regenerated.
func (w *walk) clientAuthorities() *x509.CertPool {
	text, _ := os.ReadFile(filepath.Join(w.root, "admin/brolga-secure/clients/ca.pem"))
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(text)
	return pool
}

func (w *walk) client(login sasl.Mechanism, opts ...kgo.Opt) *kgo.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return (&tls.Dialer{Config: &tls.Config{RootCAs: w.clientAuthorities()}}).DialContext(ctx, network, address)
	}
	client, err := kgo.NewClient(append(opts, kgo.Dialer(dial), kgo.SASL(login), kgo.MetadataMinAge(200*time.Millisecond))...)
	w.check(err)
	w.Cleanup(client.Close)
	return client
}

// wantLogin checks that every node accepts a login, or that every node rejects it.
func (w *walk) wantLogin(accepted bool, login sasl.Mechanism) {
	w.Helper()
	for _, server := range servers {
		waittest.Eventually(w.T, func() error { // a deletion reaches the nodes asynchronously
			err := w.client(login, kgo.SeedBrokers(w.local(server+":9092"))).Ping(w.Context())
			if (accepted && err == nil) || (!accepted && errors.Is(err, kerr.SaslAuthenticationFailed)) {
				return nil
			}
			return fmt.Errorf("%s: %s login: %v, want accepted=%v", server, login.Name(), err, accepted)
		})
	}
}

// load produces numbered records to the topic orders, and consumes them in a group. The returned function stops it, and checks that
// every record was acknowledged and consumed at its offset, and that the group has committed the end offsets.
func (w *walk) load() (verify func()) {
	const maxRecords = 50_000
	shop := scram.Auth{User: "shop", Pass: "change-me"}.AsSha512Mechanism()
	seeds := kgo.SeedBrokers(w.local("b1:9092"), w.local("b2:9092"), w.local("b3:9092"))
	w.wantLogin(true, shop)
	producer := w.client(shop, seeds, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.AlwaysRetryEOF(), kgo.ProducerLinger(0))
	consumer := w.client(shop, seeds, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("shop"), kgo.AlwaysRetryEOF())

	var mu sync.Mutex
	var acknowledged []string
	consumed := map[string]bool{}
	describe := func(r *kgo.Record) string { return fmt.Sprintf("%s at %d/%d", r.Value, r.Partition, r.Offset) }
	producing, stop := context.WithCancel(w.Context())
	var sender, receiver sync.WaitGroup
	w.Cleanup(sender.Wait)
	w.Cleanup(receiver.Wait)
	sender.Go(func() {
		for i := 0; i < maxRecords && sched.Sleep(producing, 10*time.Millisecond) == nil; i++ {
			record := &kgo.Record{Topic: "orders", Value: []byte(strconv.Itoa(i))}
			if err := producer.ProduceSync(w.Context(), record).FirstErr(); err != nil {
				w.Errorf("record %d: %v", i, err)
				return
			}
			acknowledged = append(acknowledged, describe(record))
		}
	})
	receiver.Go(func() {
		for w.Context().Err() == nil {
			fetches := consumer.PollFetches(w.Context())
			mu.Lock()
			fetches.EachRecord(func(r *kgo.Record) { consumed[describe(r)] = true })
			mu.Unlock()
		}
	})
	return func() {
		stop()
		sender.Wait()
		w.Logf("%d records were acknowledged", len(acknowledged))
		waittest.Eventually(w.T, func() error {
			mu.Lock()
			defer mu.Unlock()
			for _, record := range acknowledged {
				if !consumed[record] {
					return errors.New("not consumed: " + record)
				}
			}
			offsets, err := kadm.NewClient(producer).FetchOffsets(w.Context(), "shop")
			var committed int64
			offsets.Each(func(o kadm.OffsetResponse) { committed += o.At })
			if len(consumed) != len(acknowledged) || committed != int64(len(acknowledged)) {
				return fmt.Errorf("%d acknowledged, %d consumed, %d committed: %v", len(acknowledged), len(consumed), committed, err)
			}
			return nil
		})
	}
}
