package login

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/hex"
)

// holderOf identifies who holds a user's name, so that the next holder does not get the clusters that this one has added. secret is the
// password, or the subject of a single sign-on. salt is that of a SCRAM credential, which is new even if the password is reused.
//
// The result is stored, so it must be slow to guess a password from it.
func holderOf(name, secret, salt string) string {
	const iterations = 16384 // SCRAM's maximum

	key, err := pbkdf2.Key(sha256.New, secret, []byte("brolga console: "+salt+" "+name), iterations, sha256.Size)
	if err != nil {
		panic("BUG: " + err.Error()) // the lengths are valid, even in FIPS mode
	}
	return hex.EncodeToString(key)
}
