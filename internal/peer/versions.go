package peer

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/wire"
)

// ErrVersion means that the other node's release supports no version of the API that this one
// supports. Nothing was sent.
var ErrVersion = errors.New("the two nodes are of releases that are too far apart")

// versionRange is the supported versions of an API.
type versionRange struct{ min, max int16 }

// versions holds the ranges by API key.
type versions map[int16]versionRange

// askVersion is the version of ApiVersions that every release supports.
const askVersion = 3

// negotiate asks a newly connected node for its supported versions.
func (c *Conn) negotiate(nc net.Conn) error {
	if !c.o.Negotiate || c.versions.Load() != nil {
		return nil
	}
	req := &wire.ApiVersionsRequest{}
	req.SetDefaults()
	req.ClientSoftwareName, req.ClientSoftwareVersion = wire.NodeSoftwareName, "1"
	c.next++
	h := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: askVersion, CorrelationID: c.next, ClientID: &c.o.ClientID}
	c.out = appendRequest(c.out[:0], h, req)
	var resp wire.ApiVersionsResponse
	began := time.Now()
	err := c.exchange(nc, &h, &resp)
	c.latency = c.latency.after(nc, time.Since(began), c.o.RequestTimeout)
	if err != nil {
		return err
	}
	if resp.ErrorCode != wire.None {
		return fmt.Errorf("%w: ApiVersions: %w", errResponse, resp.ErrorCode)
	}
	spoken := make(versions, len(resp.ApiKeys))
	for _, k := range resp.ApiKeys {
		spoken[k.ApiKey] = versionRange{k.MinVersion, k.MaxVersion}
	}
	c.versions.Store(&spoken)
	return nil
}

// version returns the newest version that both nodes support, up to newest.
func (c *Conn) version(key, newest int16) (int16, error) {
	spoken := c.versions.Load()
	if spoken == nil {
		return newest, nil
	}
	theirs, known := (*spoken)[key]
	ours, _ := wire.LookupAPI(key)
	if !known && key == wire.APIKeyRaftMessages {
		theirs, known = versionRange{}, true // the first releases list public APIs only
	}
	v := min(newest, theirs.max)
	if !known || v < theirs.min || v < ours.MinVersion {
		return 0, fmt.Errorf("%w: %s is spoken there in versions %d to %d, here in %d to %d: upgrade by way of a release between them",
			ErrVersion, ours.Name, theirs.min, theirs.max, ours.MinVersion, newest)
	}
	return v, nil
}

// Serves returns the versions of an API that the last connected node supports, or false if
// they are unknown.
func (c *Conn) Serves(key int16) (lowest, highest int16, ok bool) {
	spoken := c.versions.Load()
	if spoken == nil {
		return 0, 0, false
	}
	r, ok := (*spoken)[key]
	return r.min, r.max, ok
}
