// Package demo runs the small shop of `brolga lab --demo`. Its applications are ordinary Kafka clients:
//
//	checkout → orders → billing → invoices → mailer (a share group with key order) → dlq.mailer
//	           orders → shipping → shipments → analytics
//	storefront → page-views → analytics
//
// Each application uses its name as its client ID and its group ID. It has one client and one goroutine, and relies on the client's
// retries while brokers are down. The shop keeps no state of its own, so incidents end when it is restarted.
package demo

import (
	"context"
	_ "embed"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

//go:embed shop.yaml
var resources string

// The names of the incidents.
const (
	poisonRecord  = "poison-record"
	slowConsumer  = "slow-consumer"
	stuckCustomer = "stuck-customer"
)

// Options describe a cluster without authentication.
type Options struct {
	Bootstrap []string // host:port
	Registry  []string // URLs
	Replicas  int      // the replication factor of the topics
}

// Shop is a running demo. It is safe for concurrent use.
type Shop struct {
	opts    Options
	formats map[string]format // by topic
	apps    []*application
	slow    atomic.Bool
	stuck   atomic.Bool
	poison  atomic.Pointer[kgo.Record] // nil unless billing is to fail on it

	changing sync.Mutex // serializes Control and Close
}

// format is the registered schema of a topic's values.
type format struct {
	id     schema.ID
	schema *schema.Schema
}

// Start creates the topics and schemas that are missing and starts the applications. It retries for up to a minute, because the
// cluster may have just started. ctx limits only the start.
func Start(ctx context.Context, opts Options) (*Shop, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	shop := &Shop{opts: opts, formats: map[string]format{}}
	for err := shop.prepare(ctx); err != nil; err = shop.prepare(ctx) {
		if !sleep(ctx, time.Second) {
			return nil, fmt.Errorf("failed to create the demo's topics and schemas: %w", err)
		}
	}

	shop.apps = shop.applications()
	for _, a := range shop.apps {
		if err := a.start(opts.Bootstrap); err != nil {
			shop.Close()
			return nil, err
		}
	}
	return shop, nil
}

// prepare creates the missing resources of shop.yaml, and loads the schemas of the topics into formats.
func (s *Shop) prepare(ctx context.Context) error {
	loader := apply.Loader{Stdin: strings.NewReader(resources), Variables: map[string]string{"REPLICAS": strconv.Itoa(s.opts.Replicas)}}
	file, err := loader.Load("-")
	if err != nil {
		return err
	}

	client, err := kgo.NewClient(kgo.SeedBrokers(s.opts.Bootstrap...), kgo.ClientID("brolga-seed"))
	if err != nil {
		return err
	}
	defer client.Close()
	registry, err := schemaclient.New(schemaclient.Options{URLs: s.opts.Registry, Timeout: 10 * time.Second, Now: time.Now})
	if err != nil {
		return err
	}

	if err := apply.Seed(ctx, file, apply.Target{Kafka: client, Registry: registry}, slog.New(slog.DiscardHandler)); err != nil {
		return err
	}

	for _, topic := range []string{"orders", "invoices", "shipments"} {
		first, err := registry.Version(ctx, topic+"-value", 1) // users may have registered later versions
		if err != nil {
			return err
		}
		parsed, err := registry.Parse(ctx, first)
		if err != nil {
			return err
		}
		s.formats[topic] = format{schema.ID{Number: first.ID}, parsed}
	}
	return nil
}

// Close stops the applications. It takes a few seconds if brokers are down.
func (s *Shop) Close() {
	s.changing.Lock()
	defer s.changing.Unlock()

	var stopping sync.WaitGroup
	for _, a := range s.apps {
		stopping.Go(a.stop)
	}
	stopping.Wait()
}

// Parts returns the incidents and the applications.
func (s *Shop) Parts() []view.DemoPart {
	parts := []view.DemoPart{
		{Name: poisonRecord, Incident: true, Running: s.poison.Load() != nil,
			Description: "An order has an invalid currency, and billing gets stuck on its partition. To skip the record, stop billing first."},
		{Name: slowConsumer, Incident: true, Running: s.slow.Load(), Description: "Orders arrive faster than shipping processes them."},
		{Name: stuckCustomer, Incident: true, Running: s.stuck.Load(),
			Description: "One customer's mailbox is full, and her invoices pile up in the mailer's queue. Find them on its Jobs tab."},
	}
	for _, a := range s.apps {
		parts = append(parts, view.DemoPart{Name: a.name, Description: a.description, Running: a.client.Load() != nil})
	}
	return parts
}

// Control starts or stops one of the Parts, and does nothing if it is already in that state. The error is a message for the user.
func (s *Shop) Control(ctx context.Context, name string, run bool) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	switch app := s.application(name); {
	case name == slowConsumer:
		s.slow.Store(run)
	case name == stuckCustomer:
		s.stuck.Store(run)
	case name == poisonRecord && run:
		return s.causePoison(ctx)
	case name == poisonRecord:
		return s.endPoison()
	case app == nil:
		return fmt.Errorf("The demo has no application or incident %s; see `brolga lab status`", name)
	case run:
		return app.start(s.opts.Bootstrap)
	default:
		app.stop()
	}
	return nil
}

func (s *Shop) application(name string) *application {
	for _, a := range s.apps {
		if a.name == name {
			return a
		}
	}
	return nil
}

// causePoison writes an order with an invalid currency, unless the incident is already running.
func (s *Shop) causePoison(ctx context.Context) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.opts.Bootstrap...), kgo.ClientID("checkout"), kgo.DisableIdempotentWrite())
	if err != nil {
		return err
	}
	defer client.Close()

	// billing may read the record before its position is known.
	if !s.poison.CompareAndSwap(nil, &kgo.Record{Partition: -1}) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	o := newOrder()
	o.Currency = invalidCurrency
	written, err := client.ProduceSync(ctx, s.encode("orders", o.ID, o)...).First()
	if err != nil {
		s.poison.Store(nil)
		return fmt.Errorf("Failed to write the poison record; check that the brokers are running: %w", err)
	}
	s.poison.Store(written)
	return nil
}

// endPoison acts like the deployment of a fix: billing restarts, and then ignores the record.
func (s *Shop) endPoison() error {
	billing := s.application("billing")
	if s.poison.Swap(nil) == nil || billing.client.Load() == nil {
		return nil
	}
	billing.stop()
	return billing.start(s.opts.Bootstrap)
}
