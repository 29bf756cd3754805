package api

import (
	"encoding/binary"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// offsetBytes is the size of the metadata offset that follows a response to a brolga broker. The broker waits until it
// has applied the metadata up to that offset, so that the client can immediately use the result (see DESIGN.md).
const offsetBytes = 8

func appendOffset(respData []byte, endOffset int64) []byte {
	return wire.AppendInt64(respData, endOffset)
}

// awaitResponseOffset waits for the metadata offset at the end of data, and returns data without it.
func (a *API) awaitResponseOffset(data []byte) []byte {
	if len(data) < offsetBytes {
		return data
	}
	end := len(data) - offsetBytes
	if a.AwaitOffset != nil {
		a.AwaitOffset(int64(binary.BigEndian.Uint64(data[end:])))
	}
	return data[:end]
}
