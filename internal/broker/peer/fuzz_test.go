package peer

import (
	"bytes"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// FuzzResponse verifies that arbitrary data from the peer is either decoded or rejected, within the memory limit.
func FuzzResponse(f *testing.F) {
	f.Add([]byte{0, 0, 0, 9, 0, 0, 0, 1, 0, 0, 0, 0, 0})
	f.Add([]byte{0, 0, 0, 4, 0, 0, 0, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		in := frameReader{maxBytes: 1 << 16}
		rest := bytes.NewReader(data)
		for {
			frame, err := in.next(rest)
			if err != nil {
				break
			}
			if len(frame) > in.maxBytes {
				t.Fatalf("response of %d bytes", len(frame))
			}
			h := wire.RequestHeader{APIKey: wire.APIKeyFetch, APIVersion: 17, CorrelationID: 1}
			_ = decodeResponse(frame, &h, &wire.FetchResponse{}, nil)
		}
	})
}
