package auth

import (
	"bytes"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"encoding/base64"
	"os"
	"strings"
	"testing"
)

// TestScramAcceptsOnlyTheRepeatedNonce verifies that the server accepts the final message of librdkafka before 2.6.1,
// which repeats the client nonce, but no other deviation.
func TestScramAcceptsOnlyTheRepeatedNonce(t *testing.T) {
	credential := scramOf(t, ScramSHA256, "pw", "salt")
	const bare = "n=alice,r=abc"
	begin := func() (*ScramServer, string) {
		s := NewScramServer(ScramSHA256, func(string) (ScramCredential, bool) { return credential, true }, UnknownUsers{})
		first, _, err := s.Step([]byte("n,," + bare))
		return s, string(must(first, err)(t))
	}
	sign := func(key []byte, text string) []byte {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	final := func(first, before, password string) (message []byte, verifier string) {
		nonce, _, _ := strings.Cut(first[len("r="):], ",")
		head := "c=biws,r=" + before + nonce
		proof := sign(must(pbkdf2.Key(sha256.New, password, credential.Salt, credential.Iterations, sha256.Size))(t), "Client Key")
		stored, text := sha256.Sum256(proof), bare+","+first+","+head
		subtle.XORBytes(proof, proof, sign(stored[:], text))
		encode := base64.StdEncoding.EncodeToString
		return []byte(head + ",p=" + encode(proof)), "v=" + encode(sign(credential.ServerKey, text))
	}
	for _, c := range []struct {
		before, password string
		accepted         bool
	}{{"", "pw", true}, {"abc", "pw", true}, {"abc", "wrong", false}, {"abcabc", "pw", false}, {"xyz", "pw", false}, {"ab", "pw", false}} {
		s, first := begin()
		message, verifier := final(first, c.before, c.password)
		response, user, err := s.Step(message)
		if accepted := user == "alice"; accepted != c.accepted {
			t.Errorf("%+v: got user %q and error %v, want accepted: %t", c, user, err, c.accepted)
		}
		if c.accepted && string(response) != verifier {
			t.Errorf("%+v: got response %q, want %q", c, response, verifier)
		}
		other, _ := begin()
		for _, server := range []*ScramServer{s, other} {
			if _, user, err := server.Step(message); user != "" || err == nil {
				t.Errorf("%+v: a replayed message authenticates %q", c, user)
			}
		}
	}
}

func TestFakeSaltLooksLikeRealOnes(t *testing.T) {
	const digits = "0123456789abcdefghijklmnopqrstuvwxyz"
	for _, model := range []string{strings.Repeat("\xff", 16), strings.Repeat("\x80", 64), "1abcdefghijklmnopqrstuvwxy"} {
		s := UnknownUsers{Secret: []byte("secret"), Iterations: []int{4096}, Salts: [][]byte{[]byte(model)}}
		salt := string(s.credential(ScramSHA256, "nobody").Salt)
		if len(salt) != len(model) {
			t.Errorf("the fake salt for %q has %d bytes, want %d", model, len(salt), len(model))
		}
		if salt == model {
			t.Errorf("the fake salt is the real salt %q", model)
		}
		if (strings.Trim(salt, digits) == "") != (strings.Trim(model, digits) == "") {
			t.Errorf("the fake salt %q has another alphabet than %q", salt, model)
		}
	}
}

func TestJAASFileOfJavaOptions(t *testing.T) {
	read := func(path string) ([]byte, error) {
		if path != "/etc/jaas.conf" {
			return nil, os.ErrNotExist
		}
		return []byte("KafkaServer { " + PlainModule + ` required user_a="x${pw}${/}${{y}}"; };
			out.KafkaServer { ` + PlainModule + ` required user_a="${undefined}"; };
			KafkaClient { ` + PlainModule + ` required username="a" password="${pw}"; };`), nil
	}
	for _, path := range []string{"/etc/jaas.conf", "=/etc/jaas.conf", "file:///etc/jaas.conf", `"${dir}/jaas.conf"`} {
		f := must(LoadJAASFile("-Xmx1g -Dpw=p -Ddir=/etc -Djava.security.auth.login.config="+path, read))(t)
		if got := must(f.Server("IN", Plain))(t).Options["user_a"]; got != "xp/${{y}}" {
			t.Errorf("%s: got the password %q", path, got)
		}
		if _, err := f.Server("OUT", Plain); err == nil {
			t.Errorf("%s: an undefined property is accepted", path)
		}
		if got := must(f.Client(ScramSHA512))(t); got.Options["password"] != "p" || !got.Supports(ScramSHA512) {
			t.Errorf("%s: got the client entry %v", path, got)
		}
	}
}

// TestStoresThatKafkaAccepts verifies that stores containing the key of node.pem can be loaded. mixed.p12 also contains
// another CA's certificate, imported with keytool.
func TestStoresThatKafkaAccepts(t *testing.T) {
	for name, store := range map[string][]byte{
		"PBE-SHA1-3DES": testFile(t, "node-3des.pem"), "one line": bytes.ReplaceAll(testFile(t, "node.pem"), []byte("\n"), []byte(" ")),
	} {
		if _, err := ParseKeyStore(store, "", "secret"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	// chain.p12 has a key, its certificate and the issuer, which is not marked as trusted.
	for file, want := range map[string]int{"node.p12": 1, "node.jks": 1, "mixed.p12": 2, "chain.p12": 1} {
		if trusted, err := trustedIn(testFile(t, file), "secret"); len(trusted) != want {
			t.Errorf("%s: got %d certificates and %v, want %d", file, len(trusted), err, want)
		}
	}
	const broken = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
	got := must(LoadTLS(settingsOf("ssl.truststore.certificates", broken+string(testFile(t, "trust.pem"))), os.ReadFile))(t)
	if len(got.trusted) != 1 || len(got.Warnings()) != 1 {
		t.Errorf("got %d certificates and the warnings %q, want one of each", len(got.trusted), got.Warnings())
	}
	for _, text := range []string{broken, string(testFile(t, "trust.jks"))} {
		if _, err := LoadTLS(settingsOf("ssl.truststore.certificates", text), os.ReadFile); err == nil {
			t.Error("an inline truststore without a usable PEM certificate is accepted")
		}
	}
}

func TestClientMustOfferANamedTLS13Suite(t *testing.T) {
	settings := certified(t, "node")
	settings.max, settings.suites13 = tls.VersionTLS13, []uint16{tls.TLS_AES_256_GCM_SHA384}
	for suite, accepted := range map[uint16]bool{tls.TLS_AES_256_GCM_SHA384: true, tls.TLS_AES_128_GCM_SHA256: false} {
		hello := &tls.ClientHelloInfo{SupportedVersions: []uint16{tls.VersionTLS13}, CipherSuites: []uint16{suite}}
		if _, err := must(settings.Server())(t).GetConfigForClient(hello); (err == nil) != accepted {
			t.Errorf("%s: got %v, want success: %t", tls.CipherSuiteName(suite), err, accepted)
		}
	}
}
