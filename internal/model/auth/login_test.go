package auth

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"errors"
	"fmt"
	"hash"
	"strings"
	"testing"
)

// scramOf derives the credential that a server stores for a password.
func scramOf(t testing.TB, mechanism, password, salt string) ScramCredential {
	newHash := func() hash.Hash { return scramHash(mechanism)() }
	const iterations = 4096
	salted := must(pbkdf2.Key(newHash, password, []byte(salt), iterations, newHash().Size()))(t)
	mac := func(text string) []byte {
		m := hmac.New(newHash, salted)
		m.Write([]byte(text))
		return m.Sum(nil)
	}
	stored := newHash()
	stored.Write(mac("Client Key"))
	return ScramCredential{Salt: []byte(salt), StoredKey: stored.Sum(nil), ServerKey: mac("Server Key"), Iterations: iterations}
}

// login runs a SCRAM exchange between a client and a server. change may modify the client's messages.
func login(t *testing.T, s *ScramServer, mechanism, user, password string, change func(step int, token string) string) (string, error) {
	t.Helper()
	c := must(scramHash(mechanism).NewClientUnprepped(user, password, ""))(t).NewConversation()
	var response []byte
	for step := range 3 {
		token, err := c.Step(string(response))
		if err != nil {
			return "", err
		}
		if c.Done() {
			t.Fatal("the client has ended before the server")
		}
		if change != nil {
			token = change(step, token)
		}
		var user string
		if response, user, err = s.Step([]byte(token)); err != nil {
			return "", err
		}
		if user != "" {
			if rest, err := c.Step(string(response)); !c.Valid() || err != nil {
				t.Errorf("the client does not believe the server: %q, %v", rest, err)
			}
			return user, nil
		}
	}
	t.Fatal("no end")
	return "", nil
}

func TestScramRejectsInvalidExchanges(t *testing.T) {
	for _, mechanism := range []string{ScramSHA256, ScramSHA512} {
		find := func(user string) (ScramCredential, bool) {
			if user != "a,b=c" {
				return ScramCredential{}, false
			}
			return scramOf(t, mechanism, "päss", "salt"), true
		}
		server := func() *ScramServer { return NewScramServer(mechanism, find, UnknownUsers{Secret: []byte("secret")}) }
		if user, err := login(t, server(), mechanism, "a,b=c", "päss", nil); user != "a,b=c" || err != nil {
			t.Errorf("%s: %q, %v", mechanism, user, err)
		}
		replace := func(at int, old, new string) func(int, string) string {
			return func(step int, token string) string {
				if step == at {
					if !strings.Contains(token, old) {
						t.Fatalf("%q is not in %q", old, token)
					}
					return strings.Replace(token, old, new, 1)
				}
				return token
			}
		}
		for what, tc := range map[string]struct {
			user, password string
			change         func(int, string) string
		}{
			"wrong password":  {"a,b=c", "pass", nil},
			"unknown user":    {"z", "päss", nil},
			"somebody else":   {"a,b=c", "päss", replace(0, "n,,", "n,a=admin,")},
			"another nonce":   {"a,b=c", "päss", replace(1, "r=", "r=x")},
			"half a proof":    {"a,b=c", "päss", func(step int, token string) string { return token[:len(token)-step*30] }},
			"channel binding": {"a,b=c", "päss", replace(0, "n,,", "p=tls-unique,,")},
			"an extension":    {"a,b=c", "päss", replace(0, "n,,", "n,,m=x,")},
			"a delegation token": {"a,b=c", "päss", func(step int, token string) string {
				return token + map[int]string{0: ",tokenauth=true"}[step]
			}},
			"an empty user":      {"", "päss", nil},
			"another gs2 header": {"a,b=c", "päss", replace(1, "c=biws", "c=eSws")},
			"the client's proof": {"a,b=c", "päss", func(step int, token string) string {
				return strings.Split(token, ",p=")[0] + map[int]string{1: ",p="}[step]
			}},
			"nothing but a comma": {"a,b=c", "päss", func(int, string) string { return "," }},
		} {
			user, err := login(t, server(), mechanism, tc.user, tc.password, tc.change)
			if user != "" {
				t.Errorf("%s, %s: logged in as %q, want no user", mechanism, what, user)
			}
			want := "Authentication failed during authentication due to invalid credentials with SASL mechanism " + mechanism
			if _, ok := errors.AsType[*LoginError](err); !ok {
				t.Errorf("%s, %s: got %T (%v), want a *LoginError", mechanism, what, err, err)
			} else if err.Error() != want {
				t.Errorf("%s, %s: got error %q, want %q", mechanism, what, err, want)
			}
		}
	}
}

// TestScramRejectsReplayedExchange verifies that a recorded exchange cannot be replayed, because the server chooses a
// new nonce (CVE-2024-56128).
func TestScramRejectsReplayedExchange(t *testing.T) {
	credential := scramOf(t, ScramSHA256, "pw", "salt")
	server := func() *ScramServer {
		return NewScramServer(ScramSHA256, func(string) (ScramCredential, bool) { return credential, true }, UnknownUsers{})
	}
	var sent []string
	if user, err := login(t, server(), ScramSHA256, "alice", "pw", func(_ int, token string) string {
		sent = append(sent, token)
		return token
	}); user != "alice" || len(sent) != 2 {
		t.Fatalf("%q, %v, after %q", user, err, sent)
	}
	again := server()
	if _, _, err := again.Step([]byte(sent[0])); err != nil {
		t.Fatal(err)
	}
	if _, user, err := again.Step([]byte(sent[1])); user != "" || err == nil {
		t.Errorf("%q is logged in by a recording", user)
	}
}

// TestFakeSaltIsStable verifies that a user gets the same salt and iteration count on every attempt, whether or not
// the user exists. Unknown users get the iteration counts of real users.
func TestFakeSaltIsStable(t *testing.T) {
	exchange := func(user, secret string, iterations ...int) string {
		s := NewScramServer(ScramSHA256, func(string) (ScramCredential, bool) {
			return ScramCredential{}, false
		}, UnknownUsers{Secret: []byte(secret), Iterations: iterations})
		response, _, err := s.Step([]byte("n,,n=" + user + ",r=nonce"))
		if err != nil {
			t.Fatal(err)
		}
		_, salt, _ := strings.Cut(string(response), ",")
		return salt
	}
	salt := exchange("a", "1")
	if again := exchange("a", "1"); again != salt {
		t.Errorf("the same secret and user have the salts %s and %s", salt, again)
	}
	if salt == exchange("b", "1") {
		t.Error("the salt does not depend on the user")
	}
	if salt == exchange("a", "2") {
		t.Error("the salt does not depend on the secret")
	}
	if !strings.HasSuffix(salt, ",i=4096") {
		t.Errorf("%s without other users", salt)
	}
	many := 0
	for i := range 400 {
		user := fmt.Sprint("user", i)
		response := exchange(user, "1", 4096, 4096, 4096, 8192)
		if response != exchange(user, "1", 4096, 4096, 4096, 8192) {
			t.Fatal("an unknown user gets other iterations the second time")
		}
		if strings.HasSuffix(response, ",i=8192") {
			many++
		}
	}
	if many < 60 || many > 140 {
		t.Errorf("%d of 400 unknown users have 8192 iterations, a quarter of the known ones do", many)
	}
}

func TestPlainRejectsImpersonationAndMalformedMessages(t *testing.T) {
	users := PlainUsersOf(must(ParseJAAS(PlainModule + ` required username="admin" password="x" user_admin="x" user_alice="pw";`))(t))
	for token, want := range map[string]string{
		"\x00alice\x00pw": "alice", "alice\x00alice\x00pw": "alice", "\x00admin\x00x": "admin",
		"admin\x00alice\x00pw": "", "\x00alice\x00": "", "\x00\x00pw": "", "\x00alice\x00pw\x00": "", "alice": "", "": "", "\x00bob\x00pw": "",
		"\x00alice\x00PW": "", "\x00alice\x00x": "", "\x00bob\x00" + strings.Repeat("x", 1<<20): "",
	} {
		if got, err := users.Check([]byte(token)); got != want || (err == nil) != (want != "") {
			t.Errorf("%.20q: %q, %v", token, got, err)
		}
	}
}

func FuzzLogins(f *testing.F) {
	f.Add([]byte("n,,n=user,r=fyko"), []byte("c=biws,r=fyko,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="))
	f.Add([]byte("\x00a\x00b"), []byte("y,a=x,n==2C,r=,tokenauth=true"))
	known := ScramCredential{Salt: []byte("s"), StoredKey: make([]byte, 32), ServerKey: make([]byte, 32), Iterations: 4096}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		s := NewScramServer(ScramSHA256, func(string) (ScramCredential, bool) { return known, true }, UnknownUsers{})
		for _, token := range [][]byte{first, second} {
			if _, user, err := s.Step(token); user != "" || err != nil {
				if user != "" {
					t.Errorf("%q logged in without a password", user)
				}
				break
			}
		}
		if user, err := (PlainUsers{"a": {}}).Check(first); err == nil {
			t.Errorf("%q logged in", user)
		}
	})
}

// FuzzNameRules verifies that valid rules return either a name or an error for every certificate.
func FuzzNameRules(f *testing.F) {
	f.Add("RULE:^CN=(.*?),.*$/$1/L,DEFAULT", "CN=Alice,O=x")
	f.Add(`RULE:(a*)\/(b)/\$$2$11/U`, "a/b")
	f.Add(`RULE:\Qa/$1/`, "a")
	f.Add(`RULE:.*?(?<n>b*)/${n}$/`, "ab")
	f.Fuzz(func(t *testing.T, text, distinguished string) {
		rules, err := ParseNameRules(text)
		if err != nil {
			return
		}
		if name, err := rules.Name(distinguished); (name == "") != (err != nil) && distinguished != "" {
			t.Errorf("%q becomes %q, %v", distinguished, name, err)
		}
	})
}

func FuzzJAAS(f *testing.F) {
	f.Add(PlainModule + ` required username="a\"b" password='c';`)
	f.Add(ScramModule + ` optional /* x */ a = b // c`)
	f.Fuzz(func(t *testing.T, text string) {
		if e, err := ParseJAAS(text); err == nil && e.Module != PlainModule && e.Module != ScramModule {
			t.Errorf("module %q", e.Module)
		}
	})
}
