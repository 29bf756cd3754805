package load

import (
	"net"
	"time"
)

// hostileFrame is the request size that a third of the hostile connections declare, and partialFrame is the number of
// bytes that they actually send.
const (
	hostileFrame = 90 << 20
	partialFrame = 100 << 10
)

// Hostile opens misbehaving connections and keeps them open while during runs. A third send nothing, a third send the
// beginning of a huge request, and a third send Fetch requests without reading the responses.
func Hostile(addr string, count int, during func()) error {
	conns := make([]net.Conn, 0, count)
	defer func() {
		for _, c := range conns {
			c.Close()
		}
	}()
	partial := append(be.AppendUint32(nil, hostileFrame), make([]byte, partialFrame)...)
	var fetches []byte
	for range 50 {
		fetches = append(fetches, fetchRequest(consumer, 0, 0, 1<<20, 0, uncommitted)...)
	}
	for i := range count {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			return err
		}
		conns = append(conns, c)
		send := [][]byte{nil, partial, fetches}[i%3]
		if len(send) == 0 {
			continue
		}
		// Writes are expected to time out or fail once the broker stops reading or closes the connection.
		if err := c.SetWriteDeadline(time.Now().Add(2 * time.Millisecond)); err != nil {
			return err
		}
		_, _ = c.Write(send)
	}
	during()
	return nil
}
