package server

import (
	"errors"
	"testing"
	"testing/synctest"
)

// rawTokenHandler acts as if each request were a SaslHandshake of version 0, which a client may send to reauthenticate.
type rawTokenHandler struct{ *testHandler }

func (h rawTokenHandler) Serve(c *Conn, frame []byte, out *Response) error {
	if len(frame) < minFrameBytes {
		return errors.New("not a request")
	}
	c.AcceptRawTokens(true)
	return h.testHandler.Serve(c, frame, out)
}

// TestShortFrameInOpenSessionIsServed verifies that a frame without an API key reaches Serve instead of crashing the server.
func TestShortFrameInOpenSessionIsServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, _, c := startPipe(t, Config{}, rawTokenHandler{newTestHandler()})
		mustWrite(t, c, frame(keyEcho, 1))
		readResponse(t, c)

		mustWrite(t, c, []byte{0, 0, 0, 0}) // an empty frame
		mustBeClosed(t, c)
	})
}
