package load

import (
	"io"
	"math"
	"net"
	"slices"
	"sync"
	"time"
)

// maxJitter is the tolerance for timer jitter. A request sent within maxJitter of its scheduled time is timed from when it was
// sent. A later request was delayed by earlier responses, so it is timed from its scheduled time to avoid coordinated
// omission.
const maxJitter = time.Millisecond

// pace calls f at a fixed rate for d. It returns the duration and scheduled time of each call.
func pace(perSecond int, d time.Duration, f func() error) (times []time.Duration, due []time.Time, err error) {
	interval := time.Second / time.Duration(perSecond)
	count := int(d / interval)
	times, due = make([]time.Duration, 0, count), make([]time.Time, 0, count)
	begin := time.Now()
	for i := range count {
		scheduled := begin.Add(time.Duration(i) * interval)
		time.Sleep(time.Until(scheduled))
		sent := time.Now()
		if sent.Sub(scheduled) > maxJitter {
			sent = scheduled
		}
		if err := f(); err != nil {
			return times, due, err
		}
		times, due = append(times, time.Since(sent)), append(due, sent)
	}
	return times, due, nil
}

// Latency holds the latency samples of a fixed-rate load.
type Latency struct {
	Produce  []time.Duration // from sending a record to its acknowledgement
	EndToEnd []time.Duration // from sending a record to its arrival at a waiting consumer
	Echo     []time.Duration // round trip of the same number of bytes to a TCP echo server, measured concurrently
}

// Paced produces single records of size bytes to partition 0 at a fixed rate, one at a time, while consumers tail the
// partition. For comparison, it sends the same number of bytes to a TCP echo server at the same rate.
func Paced(addr string, acks int16, perSecond, size, consumers int, d time.Duration) (l Latency, err error) {
	c, err := dial(addr)
	if err != nil {
		return l, err
	}
	defer c.Close()
	echo, err := dialEcho()
	if err != nil {
		return l, err
	}
	defer echo.Close()
	ends, err := c.awaitEndOffsets(Topic, 1)
	if err != nil {
		return l, err
	}

	request := oneRecord(acks, size)
	arrivals := make([][]time.Time, consumers)
	stop := make(chan struct{})
	errs := make([]error, consumers+2)
	var reading, sending sync.WaitGroup
	for i := range consumers {
		reading.Go(func() { arrivals[i], errs[i] = arrivalTimes(addr, ends, stop) })
	}
	time.Sleep(100 * time.Millisecond) // let all consumers start their first fetch
	var due []time.Time
	sending.Go(func() {
		l.Produce, due, errs[consumers] = pace(perSecond, d, func() error { return c.produce(request) })
	})
	sending.Go(func() {
		time.Sleep(time.Second / time.Duration(perSecond) / 2) // send echoes halfway between records
		l.Echo, _, errs[consumers+1] = pace(perSecond, d, func() error { return roundTrip(echo, request) })
	})
	sending.Wait()
	close(stop)
	reading.Wait()
	for _, at := range arrivals {
		for i := range min(len(at), len(due)) {
			l.EndToEnd = append(l.EndToEnd, at[i].Sub(due[i]))
		}
	}
	return l, firstError(errs)
}

// arrivalTimes tails partition 0 from the given offset and returns the arrival time of each record.
func arrivalTimes(addr string, offsets []int64, stop chan struct{}) (at []time.Time, err error) {
	c, err := dial(addr)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for reader := newConsumer(c, Topic, offsets, 0, 1); ; {
		records, _, err := reader.poll()
		if err != nil {
			return at, err
		}
		now := time.Now()
		for range records {
			at = append(at, now)
		}
		select {
		case <-stop:
			return at, nil
		default:
		}
	}
}

// Echoes times a round trip to a TCP echo server on the loopback address, a hundred times a second for d.
func Echoes(d time.Duration) ([]time.Duration, error) {
	echo, err := dialEcho()
	if err != nil {
		return nil, err
	}
	defer echo.Close()

	times, _, err := pace(100, d, func() error { return roundTrip(echo, []byte{0}) })
	return times, err
}

// dialEcho connects to a new TCP echo server, which exits when the connection closes.
func dialEcho() (net.Conn, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() {
		defer l.Close()
		if c, err := l.Accept(); err == nil {
			_, _ = io.Copy(onlyWriter{c}, c) // until the other end closes
			_ = c.Close()
		}
	}()
	return net.Dial("tcp", l.Addr().String())
}

// onlyWriter prevents io.Copy from using splice, which a broker cannot use either.
type onlyWriter struct{ io.Writer }

func roundTrip(c net.Conn, b []byte) error {
	if _, err := c.Write(b); err != nil {
		return err
	}
	_, err := io.ReadFull(c, make([]byte, len(b)))
	return err
}

// Quantile returns a quantile in µs, or NaN if there are no times.
func Quantile(times []time.Duration, q float64) float64 {
	if len(times) == 0 {
		return math.NaN()
	}
	times = slices.Sorted(slices.Values(times))
	return float64(times[min(len(times)-1, int(q*float64(len(times))))].Nanoseconds()) / 1000
}
