package api

import (
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// saslHandshake handles SaslHandshake (key 17), versions 0–1. After v0 the client sends bare tokens; after v1 it sends
// SaslAuthenticate requests (KIP-152).
func saslHandshake(a *API, c *Call, r *wire.Reader, out *server.Response) error {
	return a.Logins.handshake(c.Conn, r, c.Version, out)
}

// saslAuthenticate handles SaslAuthenticate (key 36), versions 0–2. v1 adds the session lifetime (KIP-368).
func saslAuthenticate(a *API, c *Call, r *wire.Reader, out *server.Response) error {
	return a.Logins.authenticate(c.Conn, r, c.Version, out)
}
