package txn

import (
	"fmt"
	"sync"
)

// Block is a range of producer IDs that the controller allocated to this broker.
type Block struct {
	First int64
	Count int32
}

// ProducerIDs allocates producer IDs from blocks. It is safe for concurrent use.
type ProducerIDs struct {
	allocate func() (Block, error)

	mu       sync.Mutex
	next     int64
	end      int64         // exclusive
	floor    int64         // see DiscardBelow
	fetching chan struct{} // closed when the current fetch ends; nil if none is in progress
	err      error         // error of the last fetch
}

// NewProducerIDs returns an allocator that obtains its blocks by calling allocate, which may block.
func NewProducerIDs(allocate func() (Block, error)) *ProducerIDs {
	return &ProducerIDs{allocate: allocate}
}

// Next returns an unused producer ID, waiting for a new block if necessary. It returns the controller's error if the
// allocation fails; the caller may retry.
func (p *ProducerIDs) Next() (int64, error) {
	for {
		p.mu.Lock()
		if p.next < p.end {
			id := p.next
			p.next++
			p.mu.Unlock()
			return id, nil
		}

		// Only one caller fetches a block. The others share its error, or compete for the new IDs.
		if wait := p.fetching; wait != nil {
			p.mu.Unlock()
			<-wait
			if err := p.lastError(); err != nil {
				return -1, err
			}
			continue
		}

		p.fetching = make(chan struct{})
		p.mu.Unlock()
		if err := p.fetch(); err != nil {
			return -1, err
		}
	}
}

// TryNext returns an unused producer ID without blocking. If there is none, it starts fetching a block and returns
// noProducerID.
func (p *ProducerIDs) TryNext() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next < p.end {
		p.next++
		return p.next - 1
	}

	if p.fetching == nil {
		p.fetching = make(chan struct{})
		go func() { _ = p.fetch() }() // the error is kept in p.err
	}
	return noProducerID
}

// DiscardBelow drops the unused IDs below floor, including those of a block that is being fetched.
func (p *ProducerIDs) DiscardBelow(floor int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.floor = floor
	p.next = max(p.next, floor)
}

func (p *ProducerIDs) lastError() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err
}

// fetch gets a block and wakes the waiting callers.
func (p *ProducerIDs) fetch() error {
	block, err := p.allocate()
	if err == nil && (block.First < 0 || block.Count <= 0) {
		err = fmt.Errorf("invalid producer ID block from the controller: start %d, length %d", block.First, block.Count)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = err
	if err == nil {
		p.next, p.end = max(block.First, p.floor), block.First+int64(block.Count)
	}
	close(p.fetching)
	p.fetching = nil
	return err
}
