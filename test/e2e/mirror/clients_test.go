//go:build integration

package mirror

import (
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/fault/torture/proxy"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// member is a consumer of the topic that has the same name as its group and its library.
type member struct {
	values func() []string
	errors func() string // only for franz-go
	leave  func()
}

func join(t *testing.T, library harness.Client, address string) member {
	name := library.Name()
	if _, inProcess := library.(harness.Franz); !inProcess {
		m := harness.Join(t, library, address, name, []string{name})
		return member{values: func() []string { return harness.Values(m.Records(t)) }, leave: func() { m.Leave(t) }}
	}
	consumer := harness.NewFranz(t, address, kgo.ConsumerGroup(name), kgo.ConsumeTopics(name), kgo.BlockRebalanceOnPoll())
	var values, failures harness.Output
	go func() {
		for t.Context().Err() == nil {
			fetches := consumer.PollFetches(t.Context())
			err := errors.Join(fetches.Err(), consumer.CommitUncommittedOffsets(t.Context()))
			consumer.AllowRebalance()
			if fetches.IsClientClosed() {
				return
			}
			fmt.Fprintln(&failures, err)
			fetches.EachRecord(func(r *kgo.Record) { fmt.Fprintf(&values, "%s\n", r.Value) })
		}
	}()
	return member{func() []string { return strings.Fields(values.String()) }, failures.String, consumer.Close}
}

func (m member) await(t *testing.T, name, want string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		if got := strings.Join(m.values(), " "); got != want {
			return fmt.Errorf("%s has consumed %q, want %q", name, got, want)
		}
		return nil
	})
}

func libraries() []harness.Client {
	return []harness.Client{harness.Java(), harness.Librdkafka(), harness.Sarama(), harness.Franz{}}
}

func TestClientsMoveByRestart(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	old, c := launch(t, newSource(t, harness.KafkaPinned)), startDestination(t)
	c.mirrorFrom(old)
	for _, library := range libraries() {
		name := library.Name()
		send := func(to *cluster, values ...string) {
			harness.Send(t, library, to.Bootstrap(), harness.To(name), harness.Lines(values...))
		}
		old.create(name, 1)
		send(old, "a", "b")
		m := join(t, library, old.Bootstrap())
		m.await(t, name, "a b")
		c.awaitEnd(name, 2)
		c.Mirror(t, 1, "promote old --yes --timeout 2s --topics "+name, "group "+name)
		m.leave()
		send(old, "c")
		c.Mirror(t, 0, "sync-group old "+name)
		m = join(t, library, c.Bootstrap())
		m.await(t, name, "c")
		c.Mirror(t, 0, "promote old --yes --topics "+name)
		send(c, "d")
		m.await(t, name, "c d")
		m.leave()
	}
}

// advertise adds a listener to a cluster that has not started, which clients reach through the address front. It returns a function
// that starts forwarding from there.
func advertise(t testing.TB, f *fleet.Fleet, front string) (forward func(proxy.Fault) *proxy.Proxy) {
	n, listener := f.Nodes[0], fmt.Sprint("127.0.0.1:", harness.FreePort(t))
	n.Set("listeners="+n.Get("listeners")+",FRONT://"+listener, "advertised.listeners=PLAINTEXT://"+n.Address+",FRONT://"+front,
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,FRONT:PLAINTEXT")
	return func(fault proxy.Fault) *proxy.Proxy {
		p := proxy.New(slog.New(slog.DiscardHandler))
		t.Cleanup(p.Close)
		_, err := p.Front(front, front, listener)
		check(t, err)
		p.Set(front, fault)
		return p
	}
}

// TestClientsMoveByAddressChange keeps group members running while their address starts to lead to the destination, as after a change
// of DNS.
func TestClientsMoveByAddressChange(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	address := fmt.Sprint("127.0.0.1:", harness.FreePort(t))
	source, destination := newSource(t, harness.KafkaPinned), fleet.New(t, 1, small...)
	toSource, toDestination := advertise(t, source, address), advertise(t, destination, address)
	old, c, route := launch(t, source), launch(t, destination), toSource(proxy.Fault{})
	members := map[string]member{}
	for _, library := range libraries() {
		old.create(library.Name(), 1)
		old.produce(numbered(library.Name(), 0, 2)...)
		members[library.Name()] = join(t, library, address)
	}
	for name, m := range members {
		m.await(t, name, "0 1")
		waittest.Until(t, name+" has committed", func() bool { return old.offset(name, name) == 2 })
	}
	route.Close()
	for name := range members {
		old.produce(numbered(name, 2, 3)...)
	}
	c.Mirror(t, 0, "verify "+c.mirrorFrom(old))
	c.Mirror(t, 0, "failover old --yes")
	toDestination(proxy.Fault{})
	for name, m := range members {
		c.produce(numbered(name, 3, 4)...)
		t.Run(name, func(t *testing.T) {
			if m.errors != nil { // franz-go does not follow a topic whose ID has changed, but says so
				waittest.Until(t, "it reports the new ID", func() bool { return strings.Contains(m.errors(), "UNKNOWN_TOPIC_ID") })
				m.await(t, name, "0 1")
				return
			}
			// A member may fetch before it learns that it must rejoin, and then repeats the uncommitted records.
			waittest.Eventually(t, func() error {
				if got := strings.Join(m.values(), ""); !regexp.MustCompile(`^01(23?)?23$`).MatchString(got) {
					return fmt.Errorf("consumed %q", got)
				}
				return nil
			})
		})
	}
}
