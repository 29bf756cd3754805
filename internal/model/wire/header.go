package wire

import (
	"errors"
	"fmt"
)

// ErrUnknownAPIKey is returned for a request header with an unknown API key.
var ErrUnknownAPIKey = errors.New("unknown API key")

// RequestHeader is the header of a request, which follows the frame's length.
type RequestHeader struct {
	APIKey        int16
	APIVersion    int16
	CorrelationID int32
	ClientID      *string // nil means null
}

// DecodeRequestHeader decodes a request header, whose version depends on the API key and API version. The API version
// need not be valid, so that the server can respond to an ApiVersions request with a future version (KIP-511).
func DecodeRequestHeader(r *Reader) (RequestHeader, error) {
	var h RequestHeader
	err := h.Decode(r)
	return h, err
}

// Decode is like DecodeRequestHeader, but reuses h. It does not allocate if the client ID is unchanged.
func (h *RequestHeader) Decode(r *Reader) error {
	h.APIKey = r.Int16()
	h.APIVersion = r.Int16()
	h.CorrelationID = r.Int32()
	if r.err != nil {
		return r.err
	}

	api, known := LookupAPI(h.APIKey)
	if !known {
		return fmt.Errorf("%w %d", ErrUnknownAPIKey, h.APIKey)
	}

	h.decodeClientID(r)
	if api.RequestHeaderVersion(h.APIVersion) == 2 {
		r.skipTags()
	}
	return r.err
}

// decodeClientID decodes the client ID, which has a two-byte length in all header versions. It never aliases the input,
// because it outlives the request.
func (h *RequestHeader) decodeClientID(r *Reader) {
	b := r.stringBytes(false, true)
	switch {
	case b == nil:
		h.ClientID = nil
	case h.ClientID == nil || *h.ClientID != string(b):
		id := string(b)
		h.ClientID = &id
	}
}

// Append appends the header in the version for its API key and version. It panics if the key
// is unknown.
func (h RequestHeader) Append(dst []byte) []byte {
	api, known := LookupAPI(h.APIKey)
	if !known {
		panic(fmt.Sprintf("BUG: request header has unknown API key %d", h.APIKey))
	}

	dst = AppendInt16(dst, h.APIKey)
	dst = AppendInt16(dst, h.APIVersion)
	dst = AppendInt32(dst, h.CorrelationID)
	dst = AppendNullableString(dst, h.ClientID)
	if api.RequestHeaderVersion(h.APIVersion) == 2 {
		dst = append(dst, 0) // no tagged fields
	}
	return dst
}

// AppendResponseHeader appends the response header for the given API key and version.
func AppendResponseHeader(dst []byte, apiKey, version int16, correlationID int32) []byte {
	dst = AppendInt32(dst, correlationID)
	if api, _ := LookupAPI(apiKey); api.ResponseHeaderVersion(version) == 1 {
		dst = append(dst, 0) // no tagged fields
	}
	return dst
}

// DecodeResponseHeader decodes the response header for the given API key and version, and returns its correlation ID.
func DecodeResponseHeader(r *Reader, apiKey, version int16) (correlationID int32, err error) {
	correlationID = r.Int32()
	if api, _ := LookupAPI(apiKey); api.ResponseHeaderVersion(version) == 1 {
		r.skipTags()
	}
	return correlationID, r.err
}
