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
	Token    string
	User     string
	expires  time.Time // expiry: the login time plus SessionTime
	lastSeen time.Time // time of the last request
	// Holder differs between the people who have had the name User, and changes with the password. It is "" without a ClusterUser.
	Holder string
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

// open creates a session with a new token. It never reuses one sent by the browser.
func (s *sessions[V]) open(user string, found account[V]) *Session[V] {
	token := make([]byte, 32)
	_, _ = rand.Read(token) // crypto/rand.Read never returns an error

	ctx, end := context.WithCancel(context.Background())
	session := &Session[V]{
		Token:       hex.EncodeToString(token),
		User:        user,
		expires:     s.now().Add(SessionTime),
		lastSeen:    s.now(),
		ClusterUser: found.clusterUser,
		Holder:      found.holder,
		ctx:         ctx,
		end:         end,
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.expireLocked()
	if len(s.byToken) >= maxSessions {
		s.dropOldestLocked()
	}
	s.byToken[session.Token] = session
	return session
}

// find returns the session with a token and records activity in it. It returns nil if there is none or it has expired.
func (s *sessions[V]) find(token string) *Session[V] {
	s.mu.Lock()
	defer s.mu.Unlock()

	session := s.byToken[token]
	if session == nil {
		return nil
	}
	if s.expiredLocked(session) {
		s.closeLocked(session)
		return nil
	}

	session.lastSeen = s.now()
	return session
}

func (s *sessions[V]) expiredLocked(session *Session[V]) bool {
	return s.now().After(session.expires) || s.now().Sub(session.lastSeen) > idleTime
}

func (s *sessions[V]) close(session *Session[V]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeLocked(session)
}

func (s *sessions[V]) closeLocked(session *Session[V]) {
	delete(s.byToken, session.Token)
	session.end()
}

// closeAllOf ends the sessions that share clusterUser. The same user's sessions with other credentials remain.
func (s *sessions[V]) closeAllOf(clusterUser *ClusterUser[V]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.byToken {
		if session.ClusterUser == clusterUser {
			s.closeLocked(session)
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
	for _, session := range s.byToken {
		if s.expiredLocked(session) {
			s.closeLocked(session)
		}
	}
}

// dropOldestLocked ends the oldest session of the user with the most sessions, so that one user cannot force others
// out.
func (s *sessions[V]) dropOldestLocked() {
	count := map[string]int{}
	for _, session := range s.byToken {
		count[session.User]++
	}

	var oldest *Session[V]
	for _, session := range s.byToken {
		if oldest == nil {
			oldest = session
			continue
		}
		hasMore := count[session.User] > count[oldest.User]
		hasAsMany := count[session.User] == count[oldest.User]
		if hasMore || (hasAsMany && session.expires.Before(oldest.expires)) {
			oldest = session
		}
	}
	s.closeLocked(oldest)
}

// Tokens returns the tokens of a single sign-on session, or nil. s may be nil.
func (s *Session[V]) Tokens() *sso.Session {
	if s == nil || s.ClusterUser == nil {
		return nil
	}
	return s.ClusterUser.sso
}

// limitTokenSessions ends a user's least recently used single sign-on sessions until at most limit remain.
func (s *sessions[V]) limitTokenSessions(user string, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	var own []*Session[V]
	for _, session := range s.byToken {
		if session.User == user && session.Tokens() != nil {
			own = append(own, session)
		}
	}

	slices.SortFunc(own, func(a, b *Session[V]) int { return a.lastSeen.Compare(b.lastSeen) })
	for _, session := range own[:max(0, len(own)-limit)] {
		s.closeLocked(session)
	}
}

// Context returns a context that is canceled when the session ends.
func (s *Session[V]) Context() context.Context { return s.ctx }
