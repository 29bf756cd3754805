package api

// ApiVersions (key 18), versions 0–5.
//
//	v1  throttle time
//	v3  client software name and version, features (KIP-511, KIP-584)
//	v4  supported features whose lowest level is 0 are listed (KAFKA-17011)
//	v5  the node that the client expects; REBOOTSTRAP_REQUIRED on a mismatch (KIP-1242)
//
// The response always has header version 0. A request with an unsupported version gets a version 0 response with
// UNSUPPORTED_VERSION and all supported versions.

import (
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// produceAdvertisedMin is the lowest advertised Produce version, although versions 0 to 2 are rejected, because
// librdkafka chooses its message format based on it (KAFKA-18659).
const produceAdvertisedMin = 0

// apiVersions handles ApiVersions. It does not use typed, because even an unsupported version gets a response.
func apiVersions(a *API, c *Call, body *wire.Reader, out *server.Response) error {
	var req wire.ApiVersionsRequest
	req.Decode(body, c.Version)
	if err := body.Err(); err != nil {
		return err
	}

	resp := &wire.ApiVersionsResponse{}
	resp.SetDefaults()
	softwareIsValid := validSoftware(req.ClientSoftwareName) && validSoftware(req.ClientSoftwareVersion)
	switch {
	case c.Version >= 3 && !softwareIsValid:
		resp.ErrorCode = wire.InvalidRequest
	case a.expectsOtherNode(c, &req):
		resp.ErrorCode = wire.RebootstrapRequired
	default:
		state := stateOf(c.Conn)
		state.softwareName = clipSoftware(req.ClientSoftwareName)
		state.softwareVersion = clipSoftware(req.ClientSoftwareVersion)
		a.fillApiVersions(c, resp)
	}

	c.row.countError(resp.ErrorCode)
	resp.ThrottleTimeMs = a.throttleTimeMs(c)
	out.B = resp.Append(out.B, c.Version)
	return nil
}

// expectsOtherNode reports whether the client expected another cluster or node.
func (a *API) expectsOtherNode(c *Call, req *wire.ApiVersionsRequest) bool {
	if req.ClusterId == nil || req.NodeId < 0 {
		return false
	}
	return *req.ClusterId != a.ClusterID || req.NodeId != a.BrokerID
}

// fillApiVersions adds the supported APIs and features, and the finalized feature levels, to a response.
func (a *API) fillApiVersions(c *Call, resp *wire.ApiVersionsResponse) {
	resp.ApiKeys = a.servedVersions(c)
	features := a.listedFeatures(c.Image)
	resp.SupportedFeatures = make([]wire.ApiVersionsResponseSupportedFeatureKey, 0, len(features))
	resp.FinalizedFeatures = make([]wire.ApiVersionsResponseFinalizedFeatureKey, 0, len(features))

	for _, feature := range features {
		if feature.Min == 0 && c.Version < 4 {
			continue // in these versions a minimum level of 0 means that the feature is missing
		}
		resp.SupportedFeatures = append(resp.SupportedFeatures, wire.ApiVersionsResponseSupportedFeatureKey{
			Name: feature.Name, MinVersion: feature.Min, MaxVersion: feature.Max,
		})
	}

	resp.FinalizedFeaturesEpoch = c.Image.Offset()
	for _, feature := range features {
		level := c.Image.Feature(feature.Name)
		if feature.Name == metadata.KRaftVersion && a.QuorumMode != nil && a.QuorumMode().Dynamic {
			level = 1 // kraft.version is stored with the voters, not in the metadata
		}
		if level > 0 {
			resp.FinalizedFeatures = append(resp.FinalizedFeatures, wire.ApiVersionsResponseFinalizedFeatureKey{
				Name: feature.Name, MinVersionLevel: level, MaxVersionLevel: level,
			})
		}
	}
}

// listedFeatures returns the features that clients see. So that the output of kafka-features is normally the same as with Kafka,
// brolga.version is listed only while it can be raised.
func (a *API) listedFeatures(image *metadata.Image) []metadata.FeatureSpec {
	if image.BrolgaLevel() < metadata.LatestBrolgaLevel {
		return a.features
	}
	return slices.DeleteFunc(slices.Clone(a.features), func(f metadata.FeatureSpec) bool { return f.Name == metadata.BrolgaVersion })
}

// servedVersions lists the APIs that the connection's listener serves, by key.
func (a *API) servedVersions(c *Call) []wire.ApiVersionsResponseApiVersion {
	kind := a.listenerKind(c.Conn.Listener())
	isNode := stateOf(c.Conn).softwareName == wire.NodeSoftwareName
	isAdmin := stateOf(c.Conn).softwareName == wire.AdminSoftwareName

	keys := make([]wire.ApiVersionsResponseApiVersion, 0, len(a.rows))
	for _, row := range a.sorted {
		key := row.key
		// Private APIs are listed only to clients that claim to be brolga's own software.
		visible := key < wire.PrivateAPIKeys || isNode || (isAdmin && key == wire.APIKeyAdmin)
		if !row.listeners.Has(kind) || !visible {
			continue
		}
		if isTelemetryAPI(key) && (a.Telemetry == nil || !a.Telemetry.Advertised()) {
			continue
		}

		version := wire.ApiVersionsResponseApiVersion{ApiKey: key, MinVersion: row.min, MaxVersion: row.max}
		if row.servedBy != servedLocally {
			// The active controller handles this API and may run a different release.
			version.MaxVersion = max(version.MinVersion, min(version.MaxVersion, a.controllerMaxVersion(key, version.MaxVersion)))
		}
		if key == wire.APIKeyProduce {
			version.MinVersion = produceAdvertisedMin
		}

		keys = append(keys, version)
	}
	return keys
}

// controllerMaxVersion returns the highest version of an API that the active controller supports, or fallback if the
// controller is in this process or unknown.
func (a *API) controllerMaxVersion(key, fallback int16) int16 {
	if a.ControllerVersions == nil || a.Controller.IsActive() {
		return fallback
	}
	if _, highest, ok := a.ControllerVersions(key); ok {
		return highest
	}
	return fallback
}

// unsupportedApiVersions responds to an unsupported version, so that the client can choose
// another one.
func (a *API) unsupportedApiVersions(c *Call, out *server.Response) error {
	resp := &wire.ApiVersionsResponse{}
	resp.SetDefaults()
	resp.ErrorCode = wire.UnsupportedVersion
	resp.ApiKeys = a.servedVersions(c)
	out.B = wire.AppendResponseHeader(out.B, wire.APIKeyApiVersions, 0, c.Header.CorrelationID)
	out.B = resp.Append(out.B, 0)
	return nil
}

// clipSoftware limits what a connection keeps of a software name or version.
func clipSoftware(s string) string { return strings.Clone(s[:min(len(s), 256)]) }

// validSoftware checks a client's software name or version: letters, digits, and, except at
// either end, dots and dashes (KIP-511).
func validSoftware(s string) bool {
	for i := range len(s) {
		b := s[i]
		alphanumeric := ('a' <= b && b <= 'z') || ('A' <= b && b <= 'Z') || ('0' <= b && b <= '9')
		inner := (b == '-' || b == '.') && i > 0 && i < len(s)-1
		if !alphanumeric && !inner {
			return false
		}
	}
	return s != ""
}

// SupportedVersions returns the inclusive range of versions that this release implements for an API, or false if it
// does not implement the API.
func SupportedVersions(key int16) (lowest, highest int16, ok bool) {
	for _, r := range table() {
		if r.key == key {
			return r.min, r.max, true
		}
	}
	return 0, 0, false
}
