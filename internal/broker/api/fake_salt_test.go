package api

import (
	"bytes"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestFakeSaltSecretIsIndependentOfPasswords verifies that the secret depends only on a directory ID, so that it also
// survives a restart.
func TestFakeSaltSecretIsIndependentOfPasswords(t *testing.T) {
	secret := func(directory, incarnation, key byte) []byte {
		image, _, err := metadata.Empty().Apply([]wire.Record{
			&wire.RegisterBrokerRecord{BrokerId: 1, IncarnationId: wire.UUID{incarnation}, LogDirs: []wire.UUID{{directory}}},
			&wire.UserScramCredentialRecord{Name: "a", Mechanism: 1, Salt: []byte{1}, StoredKey: []byte{key}, ServerKey: []byte{key},
				Iterations: 4096},
		}, 2, 1)
		if err != nil {
			t.Fatal(err)
		}
		return (&Logins{Image: func() *metadata.Image { return image }}).unknownUsers(auth.ScramSHA256).Secret
	}
	if !bytes.Equal(secret(1, 1, 1), secret(1, 2, 2)) {
		t.Error("the secret depends on a password or on the process")
	}
	if bytes.Equal(secret(1, 1, 1), secret(2, 1, 1)) {
		t.Error("the secret does not depend on the directory id")
	}
}
