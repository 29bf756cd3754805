package api

import (
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// DisconnectDeletedUsers closes the connections that have logged in with the stored password or a removed token of a user whose last
// credential a delta deletes. Its new image must already be published; see Logins.track.
func DisconnectDeletedUsers(srv *server.Server, delta *metadata.Delta) {
	srv.DisconnectIf(func(conn *server.Conn) bool {
		credential := conn.Credential.Load()
		// As in Kafka, removing only a token leaves its connections open.
		return isRevoked(credential, delta.To) && delta.From.ScramCredentialCount(credential.User) > 0
	})
}

// isRevoked reports whether an image has neither the credential's user nor its token. credential may be nil.
func isRevoked(credential *server.Credential, image *metadata.Image) bool {
	return credential != nil && image.ScramCredentialCount(credential.User) == 0 && image.DelegationToken(credential.TokenID) == nil
}

// track shows a connection's credential to DisconnectDeletedUsers, and reports whether it is still valid. It reads the image second,
// so that one of the two notices a concurrent deletion.
func (s *Logins) track(conn *server.Conn, credential *server.Credential) (valid bool) {
	conn.Credential.Store(credential)
	return !isRevoked(credential, s.Image())
}
