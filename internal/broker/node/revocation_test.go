package node

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// storePassword sets a user's password for SCRAM-SHA-256.
func (c *rawClient) storePassword(user, password string) {
	c.t.Helper()
	salt := []byte("salt")
	salted := must(pbkdf2.Key(sha256.New, password, salt, 4096, sha256.Size))(c.t)
	c.alterUser(&wire.AlterUserScramCredentialsRequest{Upsertions: []wire.AlterUserScramCredentialsRequestScramCredentialUpsertion{
		{Name: user, Mechanism: 1, Iterations: 4096, Salt: salt, SaltedPassword: salted},
	}})
}

func (c *rawClient) deleteUser(user string) {
	c.t.Helper()
	c.alterUser(&wire.AlterUserScramCredentialsRequest{
		Deletions: []wire.AlterUserScramCredentialsRequestScramCredentialDeletion{{Name: user, Mechanism: 1}},
	})
}

func (c *rawClient) alterUser(req *wire.AlterUserScramCredentialsRequest) {
	c.t.Helper()
	var resp wire.AlterUserScramCredentialsResponse
	c.roundTrip(req, 0, &resp)
	mustEqual(c.t, resp.Results[0].ErrorCode, wire.None)
}

func (r *testNode) withScram(user, password string) *rawClient {
	c := r.raw()
	mustEqual(r.t, c.authenticateWithScram(scram.Auth{User: user, Pass: password}, func() {}).ErrorCode, wire.None)
	return c
}

func (r *testNode) withToken(token *wire.CreateDelegationTokenResponse) *rawClient {
	c := r.raw()
	mustEqual(r.t, c.authenticateWithToken(token, func() {}).ErrorCode, wire.None)
	return c
}

func (c *rawClient) mustBeOpen() {
	c.t.Helper()
	c.roundTrip(versionsRequest(), 3, &wire.ApiVersionsResponse{})
}

func TestDeletingAUserClosesItsConnections(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins("delegation.token.secret.key="+delegationSecret)...)
	defer n.stop()
	admin := n.as("alice")
	admin.storePassword("carol", "old")
	admin.storePassword("dave", "pw")
	carol, dave := n.withScram("carol", "old"), n.withScram("dave", "pw")
	token := carol.createToken(wire.CreateDelegationTokenRequest{})
	worker := n.withToken(token)

	admin.storePassword("carol", "new")
	carol.mustBeOpen()
	worker.mustBeOpen()

	admin.deleteUser("carol")
	carol.mustBeClosed("the deleted user")
	worker.mustBeClosed("its token")
	dave.mustBeOpen()

	admin.storePassword("carol", "new") // a new user of the same name does not bring the token back
	mustEqual(t, n.raw().authenticateWithToken(token, func() {}).ErrorCode, wire.SaslAuthenticationFailed)
}

func TestDeletingACredentialSparesTheLoginsInTheConfiguration(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins("delegation.token.secret.key="+delegationSecret)...)
	defer n.stop()
	admin := n.as("alice")

	for user, configured := range map[string]*rawClient{"bob": n.as("bob"), "node": n.withScram("node", "secret")} {
		admin.storePassword(user, "temporary")
		stored := n.withScram(user, "temporary")
		token := stored.createToken(wire.CreateDelegationTokenRequest{})
		worker := n.withToken(token)

		admin.deleteUser(user)
		stored.mustBeClosed("the stored password of " + user)
		configured.mustBeOpen()
		worker.mustBeOpen()
		n.withToken(token).mustBeOpen()
	}
}

func TestUserThatDeletesItselfGetsTheResponse(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins()...)
	defer n.stop()
	n.as("alice").storePassword("carol", "pw")

	carol := n.withScram("carol", "pw")
	carol.storePassword("carol", "new")
	carol.deleteUser("carol")
	carol.mustBeClosed("after the response")
}

func TestUserThatIsDeletedDuringItsLoginIsRejected(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), withLogins()...)
	defer n.stop()
	admin := n.as("alice")
	admin.storePassword("carol", "pw")

	resp := n.raw().authenticateWithScram(scram.Auth{User: "carol", Pass: "pw"}, func() { admin.deleteUser("carol") })
	mustEqual(t, resp.ErrorCode, wire.SaslAuthenticationFailed)
}
