package server

import "encoding/binary"

// StagedResponses collects the encoded responses of a run of staged requests. A response may contain pending error
// codes: int16 fields whose values are not known yet.
type StagedResponses struct {
	// MaxWaiting is the number of queued responses at which the server stops reading. Handler.NewRun may change it from
	// MaxWaitingResponses.
	MaxWaiting int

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
func (s *StagedResponses) Next() int { return len(s.ends) }

// Begin starts a response and returns the buffer to which the caller appends it, starting with
// the response header. Pass the grown buffer to End.
func (s *StagedResponses) Begin() []byte {
	s.start = len(s.b)
	return append(s.b, 0, 0, 0, 0)
}

// End finishes the current response and returns its index, for use with AddPendingCode. Error codes that are still pending after
// timeoutMs are set to timeoutCode.
func (s *StagedResponses) End(b []byte, timeoutMs int32, timeoutCode int16) int {
	binary.BigEndian.PutUint32(b[s.start:], uint32(len(b)-s.start-lengthBytes))
	s.b = b
	s.ends = append(s.ends, responseEnd{end: len(b), timeoutMs: timeoutMs, timeoutCode: timeoutCode})
	return len(s.ends) - 1
}

// Bytes returns all responses encoded so far. Positions match those in the buffers returned by Begin. The caller may
// modify error codes and offsets in place.
func (s *StagedResponses) Bytes() []byte { return s.b }

// AddPendingCode marks the two bytes at pos in the given response as a pending error code, and returns the ticket to pass to
// Conn.Complete. Calls must be made in response order.
func (s *StagedResponses) AddPendingCode(response, pos int) (ticket uint64) {
	s.ends[response].pendingCodes++
	s.pendingCodes = append(s.pendingCodes, pendingCode{pos: pos})
	return s.firstTicket + uint64(len(s.pendingCodes)-1)
}

// reset empties s for a new run, whose tickets start at the given value.
func (s *StagedResponses) reset(firstTicket uint64) {
	s.b, s.ends, s.pendingCodes = s.b[:0], s.ends[:0], s.pendingCodes[:0]
	s.start, s.firstTicket = 0, firstTicket
	s.timing = timing{}
	s.MaxWaiting = MaxWaitingResponses
}
