package api

import (
	"encoding/binary"
	"io"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Authentication steps of a client. Each byte of the fuzzer's input selects one.
const (
	sendAPIVersions = iota
	handshakePlain
	handshakePlainV0 // SaslHandshake version 0, after which tokens have no header
	handshakeScram
	handshakeUnknown
	sendPassword
	sendWrongPassword
	sendRawPassword
	sendMetadata
	sendRecords

	loginSteps
)

// FuzzLoginOrder verifies that for any sequence of steps, a client is served after sending the right password and never
// before.
func FuzzLoginOrder(f *testing.F) {
	f.Add([]byte{sendAPIVersions, handshakePlain, sendPassword, sendMetadata, sendRecords, handshakePlain, sendMetadata})
	f.Add([]byte{handshakePlainV0, sendRawPassword, sendRecords, sendAPIVersions, sendPassword})
	f.Add([]byte{handshakePlain, sendWrongPassword, sendMetadata})
	f.Add([]byte{handshakeScram, sendPassword, sendMetadata})
	f.Add([]byte{handshakePlain, sendMetadata})
	f.Add([]byte{handshakeUnknown, handshakePlain, sendPassword, sendRecords})
	f.Add([]byte{handshakePlain, handshakeScram, sendRecords})
	b := newDataBroker(f)
	b.topic("t", 1)
	sasl := &auth.Logins{Mechanisms: auth.Mechanisms, Plain: auth.PlainUsersOf(auth.JAAS{Options: map[string]string{"user_alice": "pw"}})}
	b.api.Logins = &Logins{Of: func(string) *auth.Logins { return sasl }, Image: b.now}
	l := newPipeListener()
	b.srv.ServeSecured("SASL", l, server.Security{RequiresSASL: true})
	f.Fuzz(func(t *testing.T, steps []byte) {
		c := &client{t: t, c: l.dial()}
		defer c.c.Close()
		if err := c.c.SetDeadline(time.Now().Add(time.Minute)); err != nil { // set it now, before the server can close the connection
			t.Fatal(err)
		}
		var shaken byte // the last handshake that got a response
		in := false
		for i, step := range steps {
			step %= loginSteps
			responded := c.getsResponse(loginStep(c, step))
			switch step {
			case handshakePlain, handshakePlainV0, handshakeScram:
				if !in {
					shaken = step
				}
			case sendPassword:
				in = in || (responded && shaken == handshakePlain)
			case sendRawPassword:
				in = in || (responded && shaken == handshakePlainV0)
			case sendMetadata, sendRecords:
				if responded != in {
					t.Fatalf("after the steps %v: logged in %v, served %v", steps[:i+1], in, responded)
				}
			}
			if !responded {
				return
			}
		}
	})
}

// loginStep returns the frame for a step.
func loginStep(c *client, step byte) []byte {
	token := func(password string) []byte {
		return c.encode(&wire.SaslAuthenticateRequest{AuthBytes: []byte("\x00alice\x00" + password)}, 1)
	}
	handshake := func(mechanism string, version int16) []byte {
		return c.encode(&wire.SaslHandshakeRequest{Mechanism: mechanism}, version)
	}
	switch step {
	case sendAPIVersions:
		return c.encode(&wire.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1"}, 3)
	case handshakePlain:
		return handshake(auth.Plain, 1)
	case handshakePlainV0:
		return handshake(auth.Plain, 0)
	case handshakeScram:
		return handshake(auth.ScramSHA256, 1)
	case handshakeUnknown:
		return handshake("GSSAPI", 1)
	case sendPassword:
		return token("pw")
	case sendWrongPassword:
		return token("wrong")
	case sendRawPassword:
		bare := []byte("\x00alice\x00pw")
		return append(binary.BigEndian.AppendUint32(nil, uint32(len(bare))), bare...)
	case sendMetadata:
		return c.encode(&wire.MetadataRequest{}, 9)
	}
	return c.encode(produceTo("t", 0, 1, records("v")), 9)
}

// getsResponse sends a frame and reports whether the server responds instead of closing the connection.
func (c *client) getsResponse(frame []byte) bool {
	c.t.Helper()
	c.write(frame)
	var size [4]byte
	if _, err := io.ReadFull(c.c, size[:]); err != nil {
		if err != io.EOF {
			c.t.Fatalf("neither an answer nor an end: %v", err)
		}
		return false
	}
	if _, err := io.CopyN(io.Discard, c.c, int64(binary.BigEndian.Uint32(size[:]))); err != nil {
		c.t.Fatal(err)
	}
	return true
}
