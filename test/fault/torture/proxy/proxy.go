package proxy

import (
	"fmt"
	"log/slog"
	"net"
	"sync"
)

// Proxy is a set of frontends, each of which forwards to one broker listener.
type Proxy struct {
	log *slog.Logger
	wg  sync.WaitGroup

	mu        sync.Mutex
	frontends map[string]*frontend
	closed    bool
}

// New returns a proxy with no frontends.
func New(log *slog.Logger) *Proxy { return &Proxy{log: log, frontends: map[string]*frontend{}} }

// Front adds a frontend that listens on an address, whose port may be 0, and forwards connections to target. The target
// need not be listening yet. Front returns the bound address.
func (p *Proxy) Front(name string, listen, target string) (addr string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return "", net.ErrClosed
	}
	if p.frontends[name] != nil {
		return "", fmt.Errorf("frontend %q already exists", name)
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return "", err
	}
	f := newFrontend(name, target, l, p.log)
	p.frontends[name] = f
	p.wg.Go(f.runAccept)
	return l.Addr().String(), nil
}

// Set replaces the fault of a frontend. The new fault also applies to queued frames.
func (p *Proxy) Set(name string, f Fault) {
	if frontend := p.frontend(name); frontend != nil {
		frontend.set(f)
		p.log.Info("Injected fault", "frontend", name, "fault", fmt.Sprintf("%+v", f))
	}
}

// Heal clears a frontend's fault and resets the connections that have dropped bytes.
func (p *Proxy) Heal(name string) {
	if frontend := p.frontend(name); frontend != nil {
		frontend.set(Fault{})
		p.log.Info("Cleared fault", "frontend", name, "counts", frontend.counts.counts().String())
	}
}

// Cut resets all open connections of a frontend and returns their number.
func (p *Proxy) Cut(name string) int {
	if frontend := p.frontend(name); frontend != nil {
		return frontend.cutAll(func(*link) bool { return true })
	}
	return 0
}

// Counts returns the cumulative statistics of a frontend.
func (p *Proxy) Counts(name string) Counts {
	if frontend := p.frontend(name); frontend != nil {
		return frontend.counts.counts()
	}
	return Counts{}
}

func (p *Proxy) frontend(name string) *frontend {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.frontends[name]
}

// Close closes all frontends and their connections.
func (p *Proxy) Close() {
	p.mu.Lock()
	p.closed = true
	for _, f := range p.frontends {
		f.close()
	}
	p.mu.Unlock()
	p.wg.Wait()
}
