package peer

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// ErrVersion indicates that the two nodes have no version of the API in common. The request was not sent.
var ErrVersion = errors.New("the nodes run incompatible releases")

// versionRange is the range of supported versions of an API.
type versionRange struct{ min, max int16 }

// versions maps API keys to their supported versions.
type versions map[int16]versionRange

// apiVersionsVersion is the version of ApiVersions that every release supports.
const apiVersionsVersion = 3

// negotiate requests the supported versions from a newly connected node, if Options.Negotiate is set.
func (c *Conn) negotiate(nc net.Conn) error {
	if !c.opts.Negotiate || c.versions.Load() != nil {
		return nil
	}

	req := &wire.ApiVersionsRequest{}
	req.SetDefaults()
	req.ClientSoftwareName = cmp.Or(c.opts.SoftwareName, wire.NodeSoftwareName)
	req.ClientSoftwareVersion = "1"

	c.correlationID++
	header := wire.RequestHeader{
		APIKey: req.APIKey(), APIVersion: apiVersionsVersion, CorrelationID: c.correlationID, ClientID: &c.opts.ClientID,
	}
	c.out = appendRequest(c.out[:0], header, req)
	var resp wire.ApiVersionsResponse
	began := time.Now()
	err := c.exchange(nc, &header, &resp)
	c.latency = c.latency.after(nc, time.Since(began), c.opts.RequestTimeout)
	if err != nil {
		return err
	}
	if resp.ErrorCode != wire.None {
		return fmt.Errorf("%w: ApiVersions: %w", errResponse, resp.ErrorCode)
	}

	supported := make(versions, len(resp.ApiKeys))
	for _, k := range resp.ApiKeys {
		supported[k.ApiKey] = versionRange{k.MinVersion, k.MaxVersion}
	}
	c.versions.Store(&supported)
	return nil
}

// version returns the newest version that both nodes support, up to newest.
func (c *Conn) version(key, newest int16) (int16, error) {
	supported := c.versions.Load()
	if supported == nil {
		return newest, nil // Options.Negotiate is not set
	}

	peerRange, known := (*supported)[key]
	ours, _ := wire.LookupAPI(key)
	v := min(newest, peerRange.max)
	if !known || v < peerRange.min || v < ours.MinVersion {
		return 0, fmt.Errorf("%w: the remote node supports %s versions %d to %d, but this node supports %d to %d; "+
			"upgrade through an intermediate release",
			ErrVersion, ours.Name, peerRange.min, peerRange.max, ours.MinVersion, newest)
	}
	return v, nil
}

// Serves returns the versions of an API that the last connected node supports, or false if they are unknown.
func (c *Conn) Serves(key int16) (lowest, highest int16, ok bool) {
	supported := c.versions.Load()
	if supported == nil {
		return 0, 0, false
	}
	r, ok := (*supported)[key]
	return r.min, r.max, ok
}
