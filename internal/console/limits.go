package console

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"sync"

	"github.com/brolga-io/brolga/internal/console/budget"
	"github.com/brolga-io/brolga/internal/console/sampler"
)

// Limits of request bodies in bytes. A route that needs another than the default is in bodyLimit.
const (
	maxBodyBytes     = sampler.MaxBatchBytes // produced messages and their JSON escapes
	defaultBodyBytes = 2 << 20
	loginBodyBytes   = 16 << 10
)

const (
	// requestMemory is shared by the bodies, responses and subscriptions of all requests. Records have
	// a budget of their own, sampler.ReadBudget.
	requestMemory = 192 << 20
	// freeMemory is what each request can use outside requestMemory, so that large requests never
	// block small ones. The number of connections bounds the total.
	freeMemory = 256 << 10
	// bodyByteCost and bodyValueCost estimate the memory for a byte and for a JSON value of a body,
	// while it is read, decoded and processed. "{}," can become a struct of hundreds of bytes.
	bodyByteCost  = 5
	bodyValueCost = 256
	// maxBodyValues limits the JSON values of a body with the default size limit.
	maxBodyValues = 200_000
)

func (rt *route) bodyLimit() int64 {
	switch rt.ID {
	case "login":
		return loginBodyBytes
	case "produceMessages":
		return maxBodyBytes
	}
	return defaultBodyBytes
}

// lease is the memory that a request has reserved.
type lease struct {
	pool *budget.Pool

	mu    sync.Mutex
	bytes int64
}

// add reserves n more bytes, or releases some if n is negative. Only reserving can fail.
func (l *lease) add(n int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	charge := max(0, l.bytes+n-freeMemory) - max(0, l.bytes-freeMemory)
	if charge <= 0 {
		l.pool.Release(-charge)
	} else if err := l.pool.Acquire(charge); err != nil {
		return err
	}
	l.bytes += n
	return nil
}

func (l *lease) release(n int64) { _ = l.add(-n) } // releasing cannot fail

// end releases everything. Nobody may use the lease concurrently.
func (l *lease) end() { l.release(l.bytes) }

// receiveBody reads the body of a request, and reserves memory as its bytes arrive.
func (c *call) receiveBody() error {
	limit := c.route.bodyLimit()
	if c.r.ContentLength > limit {
		return badBody(&http.MaxBytesError{Limit: limit})
	}
	body := http.MaxBytesReader(c.w, c.r.Body, limit)
	var b bytes.Buffer
	for {
		const step = 32 << 10
		n, err := io.CopyN(&b, body, step)
		if err != nil && !errors.Is(err, io.EOF) {
			return badBody(err)
		}
		if err := c.memory.add(n * bodyByteCost); err != nil {
			return err
		}
		if n < step {
			break
		}
	}
	values := countValues(b.Bytes())
	if values*bodyValueCost > requestMemory || limit != maxBodyBytes && values > maxBodyValues {
		return tooLarge("The request has too many elements. Split it.")
	}
	c.body = b.Bytes()
	return c.memory.add(values * bodyValueCost)
}

// countValues returns an upper bound of the elements of all arrays and objects in a JSON text.
func countValues(text []byte) (n int64) {
	inString := false
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case inString && b == '\\':
			i++
		case b == '"':
			inString = !inString
		case !inString && (b == ',' || b == '[' || b == '{'):
			n++
		}
	}
	return n
}
