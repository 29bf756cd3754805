package simulator

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/test/framework/history"
)

// operate creates and deletes backups until the faults end.
func (b *backups) operate(s *script) {
	for n := 1; !b.w.stopped; n++ {
		s.sleep(10*time.Millisecond, b.params.gap)
		s.update()
		switch all := s.image.Backups(); {
		case len(all) > 2 && s.rng.IntN(4) == 0:
			b.deleteBackup(s, oneOf(s.rng, all...))
		case s.rng.IntN(3) == 0:
			b.createBackup(s, fmt.Sprint("named", n))
		default:
			b.createBackup(s, "")
		}
	}
}

// callStorage sends a request to the storage coordinator. It returns nil if there is no response.
func (s *script) callStorage(what string, limit time.Duration, handle func(p *process) any) any {
	to, ok := s.image.StorageCoordinator()
	if !ok {
		return nil
	}
	return s.request(to, what, limit, func(p *process) any {
		if !p.feed.published {
			return nil
		}
		return handle(p)
	})
}

func (b *backups) deleteBackup(s *script, r metadata.Backup) {
	name := catalog.ListedName(r)
	s.callStorage("delete backup", 2*time.Second, func(p *process) any {
		err := p.backups.Delete(adminapi.BackupQuery{Name: name})
		b.w.note("node %d deletes backup %s: %v", p.node.id, name, err)
		return err
	})
}

// promise is what had been committed when a backup was requested.
type promise struct {
	step      int
	at        time.Duration
	positions [tellers]int64
}

// createBackup requests a backup and waits for its job. It returns "" if the backup is complete, and otherwise the reason.
func (b *backups) createBackup(s *script, name string) string {
	before := promise{step: b.w.count, at: b.w.now()}
	for i, t := range b.tellers {
		before.positions[i] = t.position
	}
	var coordinator *process
	response := s.callStorage("create backup", requestLimit, func(p *process) any {
		job, err := p.backups.Create(adminapi.CreateBackup{Name: name})
		if coordinator = p; err != nil {
			return err
		}
		return job
	})
	job, ok := response.(adminapi.BackupJob)
	if !ok {
		return fmt.Sprint("the request failed: ", response)
	}
	for until := b.w.now() + 10*time.Second; !job.Done; {
		s.sleep(20*time.Millisecond, 60*time.Millisecond)
		jobs := coordinator.backups.Status().Jobs
		i := slices.IndexFunc(jobs, func(j adminapi.BackupJob) bool { return j.ID == job.ID })
		if coordinator.dead || i < 0 || b.w.now() > until {
			return fmt.Sprintf("the job did not finish: %+v", job)
		}
		job = jobs[i]
	}
	if job.Backup == nil || !job.Backup.Complete {
		return fmt.Sprintf("the job failed: %+v", job)
	}
	id, err := wire.ParseUUID(job.Backup.ID)
	must(err)
	for until := b.w.now() + 5*time.Second; b.saved[id] == nil && b.w.now() < until; {
		s.sleep(5*time.Millisecond, 20*time.Millisecond)
	}
	if b.saved[id] == nil || b.saved[id].cut == nil {
		return fmt.Sprintf("no node has the complete backup of job %+v", job)
	}
	b.counts.Requested++
	b.saved[id].cut.checkPromise(before)
	return ""
}

// checkPromise checks B4 against the commits, and also against what the clients know.
func (c *cut) checkPromise(before promise) {
	if of, omitted := c.firstOmitted(); omitted != nil && omitted.step < before.step {
		c.fail("B4 one instant", "%v@%d is missing although it was committed before the request", of, omitted.BaseOffset)
	}
	ends := map[history.Partition]int64{}
	for _, p := range c.parts {
		if p.topic != lossyTopic {
			ends[c.w.seen.at(p.topic, p.key.TopicID, p.key.Partition)] = p.end
		}
	}
	for _, p := range c.w.seen.h.Produces {
		if end, ok := ends[p.Partition]; ok && p.Outcome == history.OK && p.Ended < before.at && p.Offset >= end {
			c.fail("B4 one instant", "%v@%d is missing although it was acknowledged before the request", p.Partition, p.Offset)
			return
		}
	}
	for teller, position := range before.positions {
		if got := c.offset(bankGroup, ordersTopic, int32(teller)); got < position {
			c.fail("B4 one instant", "teller %d is at offset %d, but had committed %d before the request", teller, got, position)
		}
	}
}

// runScript runs a script and reports whether it has finished within healLimit.
func (b *backups) runScript(run func(s *script)) bool {
	s := new(script)
	b.w.clients.perform(s, func() { run(s) })
	return b.w.await(healLimit, func() bool { return s.finished })
}

// backUpNow checks that a backup completes once the faults have ended.
func (b *backups) backUpNow() bool {
	reason := "the first job is still running"
	if !b.runScript(func(s *script) {
		for reason != "" {
			s.sleep(10*time.Millisecond, 100*time.Millisecond)
			s.update()
			reason = b.createBackup(s, "")
		}
	}) {
		b.w.fail("B7 progress: no backup completed within %v after all faults ended: %s", healLimit, reason)
	}
	return len(b.w.found) == 0
}

// copyPrefix starts the names of restored topics.
const copyPrefix = "restored-"

// topicCopy is a topic restore that has been requested.
type topicCopy struct {
	topic  string
	from   *cut     // nil while it is unknown which backup the cluster has chosen
	groups []string // the groups whose offsets are known to have been restored
}

// restoreTopics restores a few topics, including deleted ones, under new names.
func (b *backups) restoreTopics(s *script) {
	for n := range 2 {
		s.sleep(b.w.run.Span/8, b.w.run.Span/2)
		s.update()
		var complete []metadata.Backup
		for _, r := range s.image.Backups() {
			complete = append(complete, slices.Repeat([]metadata.Backup{r}, b.weight(r.ID))...)
		}
		if len(complete) == 0 || b.w.stopped {
			continue
		}
		from := oneOf(s.rng, complete...)
		one := &topicCopy{topic: oneOf(s.rng, steadyTopic, creditsTopic, balancesTopic, keyedTopic, ordersTopic), from: b.saved[from.ID].cut}
		q := adminapi.RestoreTopic{Topic: one.topic, At: catalog.ListedName(from), As: fmt.Sprint(copyPrefix, n), WithOffsets: true}
		if old := one.from.part(recreatedTopic, 0); old != nil && s.image.TopicByID(old.key.TopicID) == nil {
			one.topic, one.from, q.Topic, q.At, q.Deleted = recreatedTopic, nil, recreatedTopic, "", true
		}
		b.copies[q.As] = one
		s.callStorage("restore topic", 5*time.Second, func(p *process) any {
			result, err := p.topicRestorer.Restore(q, func(string) bool { return true })
			b.w.note("node %d restores %+v: %+v, %v", p.node.id, q, result, err)
			if err == nil {
				id, _ := wire.ParseUUID(result.Backup.ID)
				one.from, one.groups = b.saved[id].cut, result.Groups
				b.counts.Topics++
			}
			return err
		})
	}
}

// checkCopy checks that a read_committed consumer of a restored topic sees what the backup has of the original.
func (c *cut) checkCopy(p *cutPart) {
	one := c.w.backups.copies[p.topic]
	if one.from == nil {
		return
	}
	original := one.from.part(one.topic, p.key.Partition)
	var got, want []batch.Record
	new(cut).visible(p, func(r batch.Record) { got = append(got, r) })
	one.from.visible(original, func(r batch.Record) { want = append(want, r) })
	if isCompacted(one.topic) {
		got, want = compact(got), compact(want)
	}
	if !slices.EqualFunc(got, want, sameRecord) {
		c.fail("B8 restore", "%v [%d, %d) has %d committed records that differ from the %d of %v in %s", p, p.start, p.end, len(got),
			len(want), original, one.from.name)
	}
	for i, o := range p.outcomes() {
		if o == undecided && len(p.entries[i].records) > 0 {
			c.fail("B8 restore", "the transaction at %v@%d is still open", p, p.entries[i].BaseOffset)
		}
	}
}

// compact returns the latest record of each key, unless it is a tombstone.
func compact(records []batch.Record) []batch.Record {
	latest := map[string]int64{}
	for _, r := range records {
		latest[string(r.Key)] = r.Offset
	}
	return slices.DeleteFunc(records, func(r batch.Record) bool { return r.Value == nil || latest[string(r.Key)] != r.Offset })
}

// checkCopiedOffsets checks the offsets that topic restores have committed.
func (c *cut) checkCopiedOffsets(copies map[string]*topicCopy) {
	for _, name := range slices.Sorted(maps.Keys(copies)) {
		one := copies[name]
		for _, group := range one.groups {
			for number := range int32(tellers) {
				if got, want := c.offset(group, name, number), one.from.offset(group, one.topic, number); got != want {
					c.fail("B8 restore", "group %q is at %s-%d@%d instead of %d", group, name, number, got, want)
				}
			}
		}
	}
}

func isCopy(topic string) bool { return strings.HasPrefix(topic, copyPrefix) }
