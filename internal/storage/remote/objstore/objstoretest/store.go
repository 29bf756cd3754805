// Package objstoretest provides an in-memory object store that injects faults. It starts no goroutines and has no clock
// or randomness of its own, so a simulation that uses it is deterministic.
package objstoretest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// Op is a kind of request.
type Op string

// The methods of objstore.Store. Create counts as Put, and Read as Get.
const (
	Put    Op = "put"
	Get    Op = "get"
	List   Op = "list"
	Delete Op = "delete"
)

// ErrInjected is the error of a request whose response is lost or whose effect is late.
var ErrInjected = errors.New("injected object store failure")

// Fault describes what happens to one request. The zero value is a request that succeeds immediately.
type Fault struct {
	// Before and After are the latencies before and after the request takes effect. They require Client.Sleep.
	Before, After time.Duration
	// Err fails the request without any effect.
	Err error
	// LoseResponse fails the request after it has taken effect.
	LoseResponse bool
	// Late fails a Put or Delete, which then takes effect at the next call of Bucket.ApplyLate.
	Late bool
	// FlipBit, if positive, inverts that bit of a Get's response, modulo its length. The object is not changed.
	FlipBit int
}

// Bucket holds the objects. The zero value is empty and ready to use. It is safe for concurrent use.
type Bucket struct {
	mu      sync.Mutex
	objects map[string]object
	late    []func()
	stats   map[Op]Stats
}

type object struct {
	data     []byte
	modified time.Time
}

// Stats counts the requests of one kind, including failed ones, and the bytes that they asked to transfer.
type Stats struct{ Requests, Bytes int64 }

// Stats returns the counts of all clients.
func (b *Bucket) Stats(op Op) Stats {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stats[op]
}

// Names returns the sorted names of the objects that start with prefix.
func (b *Bucket) Names(prefix string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.namesLocked(prefix)
}

func (b *Bucket) namesLocked(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.objects)), func(name string) bool { return !strings.HasPrefix(name, prefix) })
}

// Object returns the content of an object, or nil. Changing it corrupts the object.
func (b *Bucket) Object(name string) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.objects[name].data
}

// ApplyLate applies the requests that Fault.Late has delayed, in their original order.
func (b *Bucket) ApplyLate() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, apply := range b.late {
		apply()
	}
	b.late = nil
}

// Client is one broker's connection to a bucket. It implements objstore.Backend. Only Bucket is required.
type Client struct {
	*Bucket
	// Inject decides the fault of each request. It may block.
	Inject func(op Op, name string) Fault
	// Sleep waits for a latency. Its error fails the request.
	Sleep func(ctx context.Context, d time.Duration) error
	// Now provides modification times.
	Now func() time.Time
}

// New returns a client of a new bucket, without faults.
func New() *Client { return &Client{Bucket: new(Bucket)} }

// do performs a request. It calls effect with the bucket locked.
func (c *Client) do(ctx context.Context, op Op, name string, bytes int, effect func(Fault) error) error {
	var fault Fault
	if c.Inject != nil {
		fault = c.Inject(op, name)
	}
	err := c.sleep(ctx, fault.Before)

	c.mu.Lock()
	if c.objects == nil {
		c.objects, c.stats = map[string]object{}, map[Op]Stats{}
	}
	stats := c.stats[op]
	stats.Requests++
	stats.Bytes += int64(bytes)
	c.stats[op] = stats

	switch {
	case err != nil: // the request ended during its latency, and has no effect
	case fault.Err != nil:
		err = fault.Err
	case fault.Late && (op == Put || op == Delete):
		c.late = append(c.late, func() { _ = effect(fault) }) // its caller has already received an error
		err = ErrInjected
	default:
		err = effect(fault)
		if fault.LoseResponse {
			err = ErrInjected
		}
	}
	c.mu.Unlock()

	if err = errors.Join(err, c.sleep(ctx, fault.After)); err != nil {
		return fmt.Errorf("failed to %s %s: %w", op, name, err)
	}
	return nil
}

func (c *Client) sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		return c.Sleep(ctx, d)
	}
	return nil
}

// Put implements objstore.Store.
func (c *Client) Put(ctx context.Context, name string, data []byte) error {
	return c.put(ctx, name, data, true)
}

// Create implements objstore.Backend. A late request checks its condition when it takes effect.
func (c *Client) Create(ctx context.Context, name string, data []byte) error {
	return c.put(ctx, name, data, false)
}

// URL implements objstore.Backend.
func (c *Client) URL() string { return "mem://bucket" }

func (c *Client) put(ctx context.Context, name string, data []byte, replace bool) error {
	o := object{data: append([]byte{}, data...)}
	if c.Now != nil {
		o.modified = c.Now()
	}

	return c.do(ctx, Put, name, len(data), func(Fault) error {
		if _, ok := c.objects[name]; ok && !replace {
			return objstore.ErrExists
		}
		c.objects[name] = o
		return nil
	})
}

// Get implements objstore.Store.
func (c *Client) Get(ctx context.Context, name string, off int64, buf []byte) error {
	return c.do(ctx, Get, name, len(buf), func(fault Fault) error {
		o, ok := c.objects[name]
		switch {
		case !ok:
			return objstore.ErrNotFound
		case off+int64(len(buf)) > int64(len(o.data)):
			return objstore.ErrShort
		}

		copy(buf, o.data[off:])
		fault.flip(buf)
		return nil
	})
}

// Read implements objstore.Backend.
func (c *Client) Read(ctx context.Context, name string, limit int64) ([]byte, error) {
	var data []byte
	err := c.do(ctx, Get, name, len(c.Object(name)), func(fault Fault) error {
		o, ok := c.objects[name]
		switch {
		case !ok:
			return objstore.ErrNotFound
		case int64(len(o.data)) > limit:
			return objstore.ErrTooLarge
		}

		data = slices.Clone(o.data)
		fault.flip(data)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return data, nil
}

func (f Fault) flip(buf []byte) {
	if len(buf) > 0 && f.FlipBit > 0 {
		buf[f.FlipBit/8%len(buf)] ^= 1 << (f.FlipBit % 8)
	}
}

// List implements objstore.Store. The objects are sorted by name.
func (c *Client) List(ctx context.Context, prefix string, fn func(objstore.Object) error) error {
	var found []objstore.Object
	err := c.do(ctx, List, prefix, 0, func(Fault) error {
		for _, name := range c.namesLocked(prefix) {
			found = append(found, objstore.Object{Name: name, Size: int64(len(c.objects[name].data)), Modified: c.objects[name].modified})
		}
		return nil
	})

	// fn runs without the lock, so that it can make requests of its own.
	for i := 0; i < len(found) && err == nil; i++ {
		err = fn(found[i])
	}
	return err
}

// Delete implements objstore.Store.
func (c *Client) Delete(ctx context.Context, name string) error {
	return c.do(ctx, Delete, name, 0, func(Fault) error {
		delete(c.objects, name)
		return nil
	})
}
