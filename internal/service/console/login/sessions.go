package login

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/service/console/sso"
)

// sessions holds the logged-in users.
type sessions[V any] struct {
	now func() time.Time

	mu      sync.Mutex
	byToken map[string]*Session[V]
}

// Session is the session of a logged-in user. Its streams are closed when its context is canceled.
type Session[V any] struct {
	Token string
	User  string
	until time.Time // expiry: the login time plus SessionTime
	seen  time.Time // time of the last request
	// ClusterUser holds the user's cluster connections. It is nil for users from the users file.
	ClusterUser *ClusterUser[V]
	ctx         context.Context
	end         context.CancelFunc
}

const (
	// SessionTime is the longest that a session lasts.
	SessionTime    = 12 * time.Hour
	idleTime       = time.Hour // without a request or an open page
	maxSessions    = 1000
	maxPasswordLen = 72 // bcrypt's limit
)

func newSessions[V any](now func() time.Time) *sessions[V] {
	return &sessions[V]{now: now, byToken: map[string]*Session[V]{}}
}

// open creates a session with a new token. It never reuses one sent by the browser. p may be nil.
func (s *sessions[V]) open(user string, p *ClusterUser[V]) *Session[V] {
	token := make([]byte, 32)
	_, _ = rand.Read(token) // crypto/rand.Read never returns an error

	ctx, end := context.WithCancel(context.Background())
	n := &Session[V]{
		Token: hex.EncodeToString(token), User: user, until: s.now().Add(SessionTime), seen: s.now(),
		ClusterUser: p, ctx: ctx, end: end,
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.expireLocked()
	if len(s.byToken) >= maxSessions {
		s.dropOldestLocked()
	}
	s.byToken[n.Token] = n
	return n
}

// find returns the session with a token and records activity in it. It returns nil if there is none or it has expired.
func (s *sessions[V]) find(token string) *Session[V] {
	s.mu.Lock()
	defer s.mu.Unlock()

	n := s.byToken[token]
	if n == nil {
		return nil
	}
	if s.expiredLocked(n) {
		s.closeLocked(n)
		return nil
	}

	n.seen = s.now()
	return n
}

func (s *sessions[V]) expiredLocked(n *Session[V]) bool {
	return s.now().After(n.until) || s.now().Sub(n.seen) > idleTime
}

func (s *sessions[V]) close(n *Session[V]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeLocked(n)
}

func (s *sessions[V]) closeLocked(n *Session[V]) {
	delete(s.byToken, n.Token)
	n.end()
}

// closeOf ends all sessions of a user.
func (s *sessions[V]) closeOf(p *ClusterUser[V]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.byToken {
		if n.ClusterUser == p {
			s.closeLocked(n)
		}
	}
}

// expire ends the sessions that have expired or been idle for too long.
func (s *sessions[V]) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expireLocked()
}

func (s *sessions[V]) expireLocked() {
	for _, n := range s.byToken {
		if s.expiredLocked(n) {
			s.closeLocked(n)
		}
	}
}

// dropOldestLocked ends the oldest session of the user with the most sessions, so that one user cannot force others
// out.
func (s *sessions[V]) dropOldestLocked() {
	count := map[string]int{}
	for _, n := range s.byToken {
		count[n.User]++
	}

	var oldest *Session[V]
	for _, n := range s.byToken {
		if oldest == nil || count[n.User] > count[oldest.User] || (count[n.User] == count[oldest.User] && n.until.Before(oldest.until)) {
			oldest = n
		}
	}
	s.closeLocked(oldest)
}

// Tokens returns the tokens of a single sign-on session, or nil. n may be nil.
func (n *Session[V]) Tokens() *sso.Session {
	if n == nil || n.ClusterUser == nil {
		return nil
	}
	return n.ClusterUser.sso
}

// limitTokenSessions ends a user's least recently used single sign-on sessions until at most limit remain.
func (s *sessions[V]) limitTokenSessions(user string, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var own []*Session[V]
	for _, n := range s.byToken {
		if n.User == user && n.Tokens() != nil {
			own = append(own, n)
		}
	}

	slices.SortFunc(own, func(a, b *Session[V]) int { return a.seen.Compare(b.seen) })
	for _, n := range own[:max(0, len(own)-limit)] {
		s.closeLocked(n)
	}
}

// Context returns a context that is canceled when the session ends.
func (n *Session[V]) Context() context.Context { return n.ctx }
