package peer

import (
	"net"
	"time"
)

// progressConn is a connection whose timeout restarts whenever data is transferred. A large response can therefore take
// a long time on a slow link, but cannot stall.
type progressConn struct {
	net.Conn
	limit      time.Duration
	progressed bool // data has been read since the deadline was set
}

// writeStepBytes is the size of the chunks in which a request is written. Each chunk gets the full timeout.
const writeStepBytes = 64 << 10

// begin sets the deadline for a request and the first part of its response.
func (p *progressConn) begin() error {
	p.progressed = false
	return p.SetDeadline(time.Now().Add(p.limit))
}

// Write writes b in chunks, extending the deadline after each.
func (p *progressConn) Write(b []byte) (n int, err error) {
	for len(b) > writeStepBytes {
		m, err := p.Conn.Write(b[:writeStepBytes])
		n += m
		if err == nil {
			err = p.SetDeadline(time.Now().Add(p.limit))
		}
		if err != nil {
			return n, err
		}
		b = b[writeStepBytes:]
	}
	m, err := p.Conn.Write(b)
	return n + m, err
}

// Read extends the deadline before every read but the first.
func (p *progressConn) Read(b []byte) (int, error) {
	if p.progressed {
		if err := p.SetReadDeadline(time.Now().Add(p.limit)); err != nil {
			return 0, err
		}
	}
	p.progressed = true
	return p.Conn.Read(b)
}

// latency is a connection's round-trip time, if it is long enough to affect timeouts. It is initially unknown and
// varies with the load on the link. The OS measures it from TCP acknowledgments, so a dead machine or a suspended
// process does not increase it.
type latency time.Duration

// limit extends a timeout by four times the latency, up to four times the original timeout.
func (d latency) limit(timeout time.Duration) time.Duration {
	return min(timeout+4*time.Duration(d), 4*timeout)
}

// after returns the updated latency after a request with the given duration. It queries the OS only after slow
// requests.
func (d latency) after(nc net.Conn, took, limit time.Duration) latency {
	if took < limit/2 {
		return 0
	}
	return latency(roundTripTime(nc))
}
