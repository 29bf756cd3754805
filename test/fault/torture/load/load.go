package load

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/history"
)

// Options describe the clients of a run.
type Options struct {
	Seeds      []string // bootstrap addresses
	Topic      string
	Partitions int32
	Rate       int // records per second that the idempotent producers try to send
	Library    string
	Members    bool        // adds a KIP-848 consumer group and a share group
	Reread     bool        // adds a consumer that repeatedly reads the topic from its start
	TLS        *tls.Config // nil for plaintext connections
	Login      []kgo.Opt
	Logs       string // directory for the output of client programs
	Begin      time.Time
	Say        func(format string, args ...any)
}

// Client libraries for additional producers.
const (
	Franz      = "franz-go"
	Librdkafka = "librdkafka"
	Java       = "java"
)

// Load runs the clients of a round and records their observations.
type Load struct {
	Options
	H *history.History

	ctx     context.Context
	stop    context.CancelFunc
	halt    context.Context // canceled to stop the producers
	silence context.CancelFunc
	running sync.WaitGroup
	senders sync.WaitGroup

	members       int         // number of members of MembersGroup
	settled       atomic.Bool // set once membership must stop changing
	ok, sent      atomic.Int64
	names         atomic.Int64
	mu            sync.Mutex
	harnessErrors []string           // harness errors
	read          map[position]int64 // next offset, by consumer and partition
}

const idempotentProducers = 3

// Start starts the clients.
func Start(o Options, h *history.History) (*Load, error) {
	l := &Load{Options: o, H: h, read: map[position]int64{}}
	l.ctx, l.stop = context.WithCancel(context.Background())
	l.halt, l.silence = context.WithCancel(l.ctx)
	if o.Library == Franz || o.Library == "" {
		for range idempotentProducers {
			l.senders.Go(func() { l.runProducer(history.Idempotent, o.Rate/idempotentProducers) })
		}
	} else {
		if err := os.CopyFS(l.Logs, programs); err != nil {
			return nil, err
		}
		for range idempotentProducers {
			f, err := l.startExternalClient()
			if err != nil {
				return nil, err
			}
			l.senders.Go(func() { l.runExternalProducer(f, o.Rate/idempotentProducers) })
		}
	}
	l.senders.Go(func() { l.runProducer("plain", 100) })
	l.senders.Go(func() { l.runProducer("weak", 100) })
	l.running.Go(func() { l.runReader(l.ctx, reader, 1) })
	if o.Reread {
		l.running.Go(l.runRereader)
	}
	for _, group := range groups {
		l.running.Go(func() { l.runGroup(group) })
	}
	l.running.Go(l.pollOffsets)
	l.senders.Go(l.runChanges)
	l.startTransactions()
	if l.Members {
		l.startMembers()
		return l, l.startShareGroup()
	}
	return l, nil
}

// StopProducers stops the producers and waits for their outstanding responses.
func (l *Load) StopProducers() {
	l.silence()
	l.senders.Wait()
}

// Stop stops all clients.
func (l *Load) Stop() {
	l.StopProducers()
	l.stop()
	l.running.Wait()
}

// Counts returns how many records were sent with acks=all, and how many of them were
// acknowledged.
func (l *Load) Counts() (sent, ok int64) { return l.sent.Load(), l.ok.Load() }

// ConsumedOffset returns an offset in a partition that all consumers have passed.
func (l *Load) ConsumedOffset(p int32) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	least := int64(-1)
	for _, name := range append([]string{reader}, groups[:]...) {
		if at := l.read[position{name, p}]; least < 0 || at < least {
			least = at
		}
	}
	return least
}

// position identifies a consumer and a partition.
type position struct {
	consumer  string
	partition int32
}

func (l *Load) recordPosition(consumer string, next map[int32]int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for p, offset := range next {
		l.read[position{consumer, p}] = offset
	}
}

// Errors returns the harness errors, which invalidate the round.
func (l *Load) Errors() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]string{}, l.harnessErrors...)
}

func (l *Load) fail(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.harnessErrors = append(l.harnessErrors, fmt.Sprintf(format, args...))
}

func (l *Load) now() time.Duration { return time.Since(l.Begin) }

func (l *Load) partitionOf(p int32) history.Partition {
	return history.Partition{Topic: l.Topic, Number: p}
}

// dial opens a connection that sends a TCP reset when closed. Otherwise the kernel might deliver a request after the
// client has abandoned it.
func (l *Load) dial(ctx context.Context, network, address string) (net.Conn, error) {
	d := net.Dialer{Timeout: 2 * time.Second}
	conn, err := d.DialContext(ctx, network, address)
	if tcp, ok := conn.(*net.TCPConn); ok && err == nil {
		err = tcp.SetLinger(0)
	}
	if err != nil || l.TLS == nil {
		return conn, err
	}
	config := l.TLS.Clone()
	if config.ServerName, _, err = net.SplitHostPort(address); err != nil {
		return nil, err
	}
	secured := tls.Client(conn, config)
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	if err := secured.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return secured, nil
}

// client returns a franz-go client with timeouts tuned for fault injection.
func (l *Load) client(opts ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(slices.Concat(l.Login, []kgo.Opt{
		kgo.SeedBrokers(l.Seeds...), kgo.Dialer(l.dial), kgo.MetadataMinAge(100 * time.Millisecond), kgo.MetadataMaxAge(10 * time.Second),
		kgo.RequestTimeoutOverhead(3 * time.Second), kgo.RetryBackoffFn(func(int) time.Duration { return 150 * time.Millisecond }),
	}, opts)...)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return c
}

// pause sleeps for d. It returns false if ctx is canceled first.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}
