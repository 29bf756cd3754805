package server

import "encoding/binary"

// StagedResponses collects the encoded responses of a run of staged requests. A response may contain pending error
// codes: int16 fields whose values are not known yet.
type StagedResponses struct {
	b            []byte
	ends         []responseEnd
	pendingCodes []pendingCode
	timing       timing

	start       int    // start of the response being written
	firstTicket uint64 // ticket of the first pending error code
}

// responseEnd marks the end of a response in b. Error codes that are still pending after timeoutMs are set to
// timeoutCode.
type responseEnd struct {
	end          int
	pendingCodes int
	timeoutMs    int32
	timeoutCode  int16
}

type pendingCode struct {
	pos int // position of the int16 in b
}

// Next returns the index that End will return for the next response.
func (a *StagedResponses) Next() int { return len(a.ends) }

// Begin starts a response and returns the buffer to which the caller appends it, starting with
// the response header. Pass the grown buffer to End.
func (a *StagedResponses) Begin() []byte {
	a.start = len(a.b)
	return append(a.b, 0, 0, 0, 0)
}

// End finishes the current response and returns its index, for use with AddPendingCode. Error codes that are still pending after
// timeoutMs are set to timeoutCode.
func (a *StagedResponses) End(b []byte, timeoutMs int32, timeoutCode int16) int {
	binary.BigEndian.PutUint32(b[a.start:], uint32(len(b)-a.start-lengthBytes))
	a.b = b
	a.ends = append(a.ends, responseEnd{end: len(b), timeoutMs: timeoutMs, timeoutCode: timeoutCode})
	return len(a.ends) - 1
}

// Bytes returns all responses encoded so far. Positions match those in the buffers returned by Begin. The caller may
// modify error codes and offsets in place.
func (a *StagedResponses) Bytes() []byte { return a.b }

// AddPendingCode marks the two bytes at pos in the given response as a pending error code, and returns the ticket to pass to
// Conn.Complete. Calls must be made in response order.
func (a *StagedResponses) AddPendingCode(response, pos int) (ticket uint64) {
	a.ends[response].pendingCodes++
	a.pendingCodes = append(a.pendingCodes, pendingCode{pos: pos})
	return a.firstTicket + uint64(len(a.pendingCodes)-1)
}

// reset empties a for a new run, whose tickets start at the given value.
func (a *StagedResponses) reset(firstTicket uint64) {
	a.b, a.ends, a.pendingCodes = a.b[:0], a.ends[:0], a.pendingCodes[:0]
	a.start, a.firstTicket = 0, firstTicket
	a.timing = timing{}
}
