package api

import (
	"bytes"
	"hash/maphash"
	"sync/atomic"
	"weak"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// metadataCache caches the last large Metadata response that was requested twice in a row. When an application
// starts, hundreds of its clients request the same topics, and describing a thousand partitions costs more than
// everything else that the broker does for a new connection.
type metadataCache struct {
	seed     maphash.Seed
	lastHash atomic.Uint64 // hash of the last request with a cacheable response
	last     atomic.Pointer[cachedMetadata]
}

type cachedMetadata struct {
	image             weak.Pointer[metadata.Image] // weak, so that the cache does not retain an old image
	listener          string
	version           int16
	request, response []byte
	errors            errorCounts
}

// Size limits of cached responses. Smaller ones are cheap to encode, and larger responses or requests take too much
// memory.
const (
	minCachedBytes = 4 << 10
	maxCachedBytes = 256 << 10
)

// withMetadataCache wraps the Metadata handler with the response cache.
func withMetadataCache(serve handler) handler {
	return func(a *API, c *Call, body *wire.Reader, out *server.Response) error {
		if l := a.limit(c, quota.Request); l.Applies() {
			return serve(a, c, body, out) // the response has its own throttle time
		}

		unread := *body
		request := unread.Rest()
		cached := a.metadataCache.last.Load()
		if cached != nil && cached.matches(c, request) {
			c.row.countErrors(&cached.errors)
			out.B = append(out.B, cached.response...)
			return nil
		}

		begin, image := len(out.B), c.Image
		if err := serve(a, c, body, out); err != nil {
			return err
		}

		if c.Image != image {
			return nil // a topic was created, so the response mixes two images
		}

		size := len(out.B) - begin
		worthCaching := size >= minCachedBytes && max(size, len(request)) <= maxCachedBytes
		if worthCaching && a.isCacheable(c) {
			a.metadataCache.record(c, request, out.B[begin:])
		}
		return nil
	}
}

func (m *cachedMetadata) matches(c *Call, request []byte) bool {
	return m.version == c.Version && bytes.Equal(m.request, request) && m.listener == c.Conn.Listener() && m.image.Value() == c.Image
}

// isCacheable reports whether the response depends only on the request, the listener and the image. It does not if ACLs
// apply, if a fenced broker is listed for some clients, or if a missing topic may be created.
func (a *API) isCacheable(c *Call) bool {
	if a.Authorizer != nil || len(c.errors.others) > 0 {
		return false
	}
	for b := range c.Image.Brokers() {
		if b.Fenced {
			return false
		}
	}
	return true
}

// record caches a response if the previous cacheable request was the same.
func (m *metadataCache) record(c *Call, request, response []byte) {
	if sum := maphash.Bytes(m.seed, request); m.lastHash.Swap(sum) != sum {
		return
	}
	m.last.Store(&cachedMetadata{
		image: weak.Make(c.Image), listener: c.Conn.Listener(), version: c.Version,
		request: bytes.Clone(request), response: bytes.Clone(response), errors: c.errors,
	})
}
