package console

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"sync"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/budget"
)

// Size limits for request bodies, in bytes. bodyLimit selects the limit for a route.
const (
	maxBodyBytes     = records.MaxBatchBytes // for produced records, including JSON escaping
	defaultBodyBytes = 2 << 20
	loginBodyBytes   = 16 << 10
)

const (
	// requestMemory is the budget shared by the bodies, responses and subscriptions of all requests. Fetched records
	// have a separate budget, budget.Reads.
	requestMemory = 192 << 20
	// userMemory is the part of it that one user can hold. It has room for the largest body.
	userMemory = 176 << 20
	// perRequestAllowance is the amount that each request may use without drawing on requestMemory, so that large requests never
	// block small ones. The connection limit bounds the total.
	perRequestAllowance = 256 << 10
	// bodyByteCost and bodyValueCost estimate the memory needed per byte and per JSON value to read, decode and process
	// a body. The three bytes "{}," can decode to a struct of several hundred bytes.
	bodyByteCost  = 5
	bodyValueCost = 256
	// maxBodyValues is the maximum number of JSON values in a body that has the default size limit.
	maxBodyValues = 200_000
)

// bodyLimit returns the maximum size of the route's request body, in bytes.
func (rt *route) bodyLimit() int64 {
	switch rt.ID {
	case "login", "beginSingleSignOn":
		return loginBodyBytes
	case "produceMessages":
		return maxBodyBytes
	}
	return defaultBodyBytes
}

// owner returns who a request is charged to: the user or, without a login, the address.
func (i identity) owner() string {
	if i.session == nil {
		return "address " + i.address
	}
	return "user " + i.name
}

// lease is the memory that a request has reserved.
type lease struct {
	pool  *fair.Semaphore[string]
	owner string // see identity.owner

	mu    sync.Mutex
	bytes int64
}

// add reserves n more bytes, or releases some if n is negative. Only reserving can fail.
func (l *lease) add(n int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	// Only the part above the allowance is taken from the pool.
	charge := max(0, l.bytes+n-perRequestAllowance) - max(0, l.bytes-perRequestAllowance)
	if charge < 0 {
		l.pool.Release(l.owner, -charge)
	} else if charge > 0 && !l.pool.TryAcquire(l.owner, charge) {
		return budget.ErrExhausted
	}
	l.bytes += n
	return nil
}

func (l *lease) release(n int64) { _ = l.add(-n) } // releasing cannot fail

// end releases all reserved memory. It must not be called concurrently with other methods.
func (l *lease) end() { l.release(l.bytes) }

// receiveBody reads the body of a request, and reserves memory as its bytes arrive.
func (c *call) receiveBody() error {
	limit := c.route.bodyLimit()
	if c.r.ContentLength > limit {
		return badBody(&http.MaxBytesError{Limit: limit})
	}

	body := textfile.NewReader(http.MaxBytesReader(c.w, c.r.Body, limit))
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

	values := int64(web.CountJSONValues(b.Bytes()))
	isProduce := limit == maxBodyBytes
	if values*bodyValueCost > userMemory || (!isProduce && values > maxBodyValues) {
		return tooLarge("The request has too many elements. Split it into smaller requests.")
	}

	c.body = b.Bytes()
	return c.memory.add(values * bodyValueCost)
}
