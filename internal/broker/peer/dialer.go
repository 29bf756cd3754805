package peer

import (
	"cmp"
	"net"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	// refreshWait is how long a dial waits for a lookup if the previous one has found addresses.
	refreshWait = 200 * time.Millisecond
	// maxHosts limits the remembered lookups, because a mirror's source can name any number of hosts.
	maxHosts = 4096
)

// Dialer opens TCP connections even if DNS takes longer than their timeout, as it does when the first name server is down. A longer
// timeout would delay failovers, so a slow lookup continues in the background instead, and later dials use its result.
// It is safe for concurrent use.
type Dialer struct {
	// LookupHost has the signature of net.LookupHost, and must have its own timeout.
	LookupHost func(host string) ([]string, error)

	lookups singleflight.Group
	mu      sync.Mutex
	known   map[string][]string // the result of each host's last lookup
}

// Dial is a Dial function. It tries the addresses of a host in turn, and returns the first error if all fail.
func (d *Dialer) Dial(address string, timeout time.Duration) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || net.ParseIP(host) != nil {
		return DialTCP(address, timeout)
	}

	deadline := time.Now().Add(timeout)
	addresses, err := d.resolve(host, timeout)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}

	for i, ip := range addresses {
		dialer := net.Dialer{Deadline: deadline}
		if i < len(addresses)-1 {
			dialer.Timeout = time.Until(deadline) / 2 // leaves time for the others
		}
		nc, dialErr := dialer.Dial("tcp", net.JoinHostPort(ip, port))
		if dialErr == nil {
			return nc, nil
		}
		err = cmp.Or(err, dialErr)
	}
	return nil, err
}

// resolve starts a lookup unless one is running, and returns its result or, if it is slow, that of the previous one.
func (d *Dialer) resolve(host string, timeout time.Duration) ([]string, error) {
	d.mu.Lock()
	previous := d.known[host]
	d.mu.Unlock()
	if previous != nil {
		timeout = min(timeout/2, refreshWait)
	}

	lookup := d.lookups.DoChan(host, func() (any, error) {
		addresses, err := d.LookupHost(host)
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.known == nil || len(d.known) >= maxHosts {
			d.known = map[string][]string{} // forgetting all hosts is enough to enforce the limit
		}
		d.known[host] = addresses
		return addresses, err
	})

	select {
	case result := <-lookup:
		return result.Val.([]string), result.Err
	case <-time.After(timeout):
		if previous == nil {
			return nil, &net.DNSError{Name: host, Err: "no response from the name servers yet", IsTimeout: true}
		}
		return previous, nil
	}
}
