package login

import (
	"strings"
	"testing"
	"time"
)

func TestSessionsExpire(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	s := newSessions[any](func() time.Time { return now })
	n := s.open("ada", account[any]{})
	if s.find(n.Token) != n {
		t.Fatal("a new session is not found")
	}
	now = now.Add(SessionTime + time.Second)
	if s.find(n.Token) != nil || n.ctx.Err() == nil {
		t.Error("the old session is still valid")
	}
	for range maxSessions + 10 {
		s.open("bob", account[any]{})
	}
	if len(s.byToken) > maxSessions {
		t.Errorf("%d sessions", len(s.byToken))
	}
}

// TestSessionsEnd verifies that a session expires after one idle hour, and after twelve hours regardless of activity.
func TestSessionsEnd(t *testing.T) {
	now := time.Now()
	s := newSessions[any](func() time.Time { return now })
	idle := s.open("ada", account[any]{})
	now = now.Add(idleTime + time.Second)
	if s.find(idle.Token) != nil || idle.ctx.Err() == nil {
		t.Error("an idle session is still open")
	}
	busy := s.open("ada", account[any]{})
	for range int(SessionTime / idleTime) {
		if s.find(busy.Token) == nil {
			t.Fatal("a session ended early")
		}
		now = now.Add(idleTime)
	}
	now = now.Add(time.Second)
	if s.find(busy.Token) != nil {
		t.Error("a session never expires")
	}
}

func TestUsersFile(t *testing.T) {
	hash, err := HashPassword([]byte("x"))
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"ada":                                "line 1: expected name:hash",
		"ada:plain":                          "line 1: invalid bcrypt hash",
		":" + hash:                           "line 1: expected name:hash",
		"ada:" + hash + ":admin":             "must be read-only",
		"ada:" + hash + "\nada:" + hash:      "duplicate user",
		"# only\n\n":                         "",
		"ada:" + hash + "\nb:" + hash + "\n": "",
	} {
		_, err := parseUsers([]byte(text))
		switch {
		case err == nil && want != "", err != nil && (want == "" || !strings.Contains(err.Error(), want)):
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func FuzzParseUsers(f *testing.F) {
	f.Add([]byte("ada:" + unknownUserHash + ":read-only\n"))
	f.Fuzz(func(_ *testing.T, b []byte) { _, _ = parseUsers(b) })
}
