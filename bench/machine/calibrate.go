package machine

import (
	"hash/crc32"
	"io"
	"net"
	"time"
)

// Calibration is a measurement of the machine's speed on fixed tasks.
type Calibration struct {
	EchoMicros float64 // round-trip time of 100 bytes over TCP
	CRCGBs     float64 // CRC-32C throughput on a 1 MiB buffer
}

// Calibrate measures the machine's speed, which takes about 300 ms. It returns the best of several short runs, because
// other processes can only slow a run down.
func Calibrate() (Calibration, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return Calibration{}, err
	}
	defer l.Close()
	go func() {
		if c, err := l.Accept(); err == nil {
			_, _ = io.Copy(c, c) // until the other end closes
			_ = c.Close()
		}
	}()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return Calibration{}, err
	}
	defer c.Close()
	var best Calibration
	for range 10 {
		micros, err := echo(c, 20*time.Millisecond)
		if err != nil {
			return best, err
		}
		if best.EchoMicros == 0 || micros < best.EchoMicros {
			best.EchoMicros = micros
		}
		best.CRCGBs = max(best.CRCGBs, crcSpeed(100))
	}
	return best, nil
}

func echo(c net.Conn, d time.Duration) (micros float64, err error) {
	var b [100]byte
	begin, rounds := time.Now(), 0
	for ; rounds == 0 || time.Since(begin) < d; rounds++ {
		if _, err := c.Write(b[:]); err != nil {
			return 0, err
		}
		if _, err := io.ReadFull(c, b[:]); err != nil {
			return 0, err
		}
	}
	return float64(time.Since(begin).Nanoseconds()) / 1000 / float64(rounds), nil
}

func crcSpeed(rounds int) float64 {
	b := make([]byte, 1<<20)
	table := crc32.MakeTable(crc32.Castagnoli)
	sum := uint32(0)
	begin := time.Now()
	for range rounds {
		sum = crc32.Update(sum, table, b)
	}
	b[0] = byte(sum) // prevent the compiler from optimizing the loop away
	return float64(rounds*len(b)) / float64(time.Since(begin).Nanoseconds())
}
