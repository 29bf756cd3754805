package simulator

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// script is a client written as sequential code, which blocks on each response.
type script struct {
	client
	p        *process // pseudo-process that owns the script's coroutine; it runs on no node
	finished bool
	obstacle string // why it has not finished
	retries  int    // number of requests that retry has repeated
}

// perform starts a script. The script must return soon after all faults have ended.
func (c *clients) perform(s *script, run func()) {
	s.client = c.client()
	s.p = &process{w: c.w, node: &node{w: c.w, id: s.id}}
	c.scripts = append(c.scripts, s)
	c.w.after(0, nil, "script", func() {
		s.p.call(func() {
			run()
			s.finished = true
		})
	})
}

// wait calls begin and blocks until its done callback is called.
func (s *script) wait(begin func(done func())) {
	over := false
	begin(func() { over = true })
	stepper{s.p}.Park(func() bool { return over })
}

func (s *script) sleep(least, most time.Duration) {
	s.wait(func(done func()) { s.w.after(s.pause(least, most), nil, "script", done) })
}

// update refreshes the metadata from a random node.
func (s *script) update() { s.wait(s.refresh) }

// request sends a request to a node, which handles it in a coroutine. It returns nil if there is no response, in which case
// the request may still have been handled.
func (s *script) request(to int32, what string, limit time.Duration, handle func(p *process) any) (response any) {
	s.wait(func(done func()) {
		s.w.request(s.id, nil, to, what, limit, func(p *process, reply func(any)) {
			p.call(func() {
				got := handle(p)
				p.wakeFetches()
				reply(got)
			})
			p.wakeFetches()
		}, func(got any, _ error) {
			response = got
			done()
		})
	})
	return response
}

// callGroup sends a request to a group's coordinator. If there is no response, it refreshes the metadata.
func (s *script) callGroup(id, what string, handle func(g *group.Coordinator) any) any {
	to := s.anyNode()
	if t := s.image.TopicByName(metadata.OffsetsTopic); t != nil {
		if leader := t.Partition(shard.PartitionOf(id, 2)).Leader; leader > 0 {
			to = leader
		}
	}
	response := s.request(to, what, groupWait, func(p *process) any { return handle(p.groups) })
	if response == nil {
		s.update()
	}
	return response
}
