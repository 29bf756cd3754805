package console

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/sampler"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// people are the users of a cluster who are logged in. Each sees the cluster through connections
// with his own login, so that the cluster alone decides what he may see and do.
type people struct {
	s *Server

	mu      sync.Mutex
	all     []*person
	running sync.WaitGroup
	closing sync.RWMutex // locked to set closed
	closed  bool
}

// start runs f in a goroutine that wait waits for. It returns false once the console is closing.
func (ps *people) start(f func()) bool {
	ps.closing.RLock()
	defer ps.closing.RUnlock()
	if !ps.closed {
		ps.running.Go(f)
	}
	return !ps.closed
}

// wait returns when the goroutines of start have ended.
func (ps *people) wait() {
	ps.closing.Lock()
	ps.closed = true
	ps.closing.Unlock()
	ps.running.Wait()
}

// person is a user of the cluster with one password. Sessions with the same login share it.
type person struct {
	sampler.Login
	views    *userViews
	from     netip.Addr // of the first login
	sessions int
	recheck  chan struct{}
	ctx      context.Context
	stop     context.CancelFunc
}

const (
	// recheckEvery is how often a login is repeated. An open connection survives a new password, so
	// without that a session could too.
	recheckEvery = time.Minute
	// maxPeople limits the memory and the requests of all samplers together.
	maxPeople = 100
	// maxClusterPassword is the maximum length of a password in bytes.
	maxClusterPassword = 1024
)

// logIn checks a password with the cluster and returns the person, for whom a session must be
// opened. ok is false if the cluster refuses.
func (ps *people) logIn(ctx context.Context, k *cluster, user, password string, from netip.Addr) (p *person, ok bool, err error) {
	if user == "" || password == "" || len(password) > maxClusterPassword {
		return nil, false, nil
	}
	for _, mechanism := range sampler.LoginMechanisms {
		if !slices.Contains(k.Mechanisms, mechanism) {
			continue
		}
		o := k.Options
		o.Login = &sampler.Login{Mechanism: mechanism, User: user, Password: password}
		direct, _ := visiting(o, from)
		err := sampler.CheckLogin(ctx, direct, k.Log)
		if errors.Is(err, sampler.ErrLogin) {
			continue
		}
		if err != nil {
			return nil, false, err
		}
		p, err = ps.join(k.ID, o, from)
		return p, err == nil, err
	}
	return nil, false, nil
}

// join returns the person with a login, for one more session.
func (ps *people) join(id string, o ClusterOptions, from netip.Addr) (*person, error) {
	ps.recheck(o.Login.User) // if he has a new password, sessions with the old one end
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if i := slices.IndexFunc(ps.all, func(p *person) bool { return p.Login == *o.Login }); i >= 0 {
		ps.all[i].sessions++
		return ps.all[i], nil
	}
	if len(ps.all) >= maxPeople {
		return nil, failure.TooMany("As many people are logged in as the console can serve. Try again later.")
	}
	ctx, stop := context.WithCancel(ps.s.clusters.ctx)
	p := &person{Login: *o.Login, from: from, sessions: 1, recheck: make(chan struct{}, 1), ctx: ctx, stop: stop,
		views: &userViews{s: ps.s, ctx: ctx, id: id, options: o, limit: maxUserAddresses}}
	if _, err := p.views.at(from); err != nil {
		stop()
		return nil, err
	}
	ps.all = append(ps.all, p)
	ps.start(func() { ps.watch(p) })
	return p, nil
}

// leave ends a session. With the last one the connections are closed.
func (ps *people) leave(p *person) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if p.sessions--; p.sessions > 0 {
		return
	}
	ps.all = slices.DeleteFunc(ps.all, func(other *person) bool { return other == p })
	p.stop()
}

// watch ends a person's sessions when the cluster does not accept the password any more.
func (ps *people) watch(p *person) {
	o, _ := visiting(p.views.options, p.from)
	tick := time.NewTicker(recheckEvery)
	defer tick.Stop()
	for {
		select {
		case <-p.ctx.Done():
			return
		case <-tick.C:
		case <-p.recheck:
		}
		ps.s.sessions.expire()
		if err := sampler.CheckLogin(p.ctx, o, ps.s.log); errors.Is(err, sampler.ErrLogin) {
			ps.s.log.Info("The cluster does not accept the password any more: the user is logged out of the console",
				"user", wording.Clip(p.User, 100))
			ps.s.sessions.closeOf(p)
		}
	}
}

// recheck repeats the logins of a user now.
func (ps *people) recheck(user string) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for _, p := range ps.all {
		if p.User != user {
			continue
		}
		select {
		case p.recheck <- struct{}{}:
		default: // it is about to happen
		}
	}
}
