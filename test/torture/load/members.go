package load

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/test/testcluster/history"
)

// MembersGroup is a group of KIP-848 whose members share the topic. They come and go, and each commits
// what it has read. A partition that two of them had at a time, or that one took over from an earlier
// place, shows in the committed offsets, which then go back.
const MembersGroup = "members"

const (
	franzMembers = 2
	memberLife   = 12 * time.Second
)

// startMembers starts the members: those of franz-go, and one of librdkafka if that is installed.
func (l *Load) startMembers() {
	l.members = franzMembers
	for i := range franzMembers {
		l.running.Go(func() {
			for n := 0; l.ctx.Err() == nil; n++ {
				l.runMember(memberLife + time.Duration(i*3+n%3)*time.Second)
			}
		})
	}
	if l.TLS == nil && l.Library == Librdkafka {
		l.members++
		l.running.Go(func() {
			if err := l.runForeignMember(); err != nil {
				l.fail("the member of librdkafka: %v", err)
			}
		})
	}
}

// runMember consumes as one member until its life is over. After the faults it stays.
func (l *Load) runMember(life time.Duration) {
	member := l.client(kgo.ConsumerGroup(MembersGroup), kgo.ConsumeTopics(l.Topic), kgo.DisableAutoCommit(),
		kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.Balancers(kgo.RangeBalancer()), kgo.ServerSideBalancer(),
		kgo.BlockRebalanceOnPoll())
	defer member.CloseAllowingRebalance()
	committer := l.client(kgo.MaxVersions(kversion.V3_8_0()), kgo.RequestRetries(0), kgo.RequestTimeoutOverhead(commitLimit))
	defer committer.Close()
	for begin := time.Now(); (time.Since(begin) < life || l.calm.Load()) && pause(l.ctx, 300*time.Millisecond); {
		ctx, cancel := context.WithTimeout(l.ctx, time.Second)
		fetches := member.PollRecords(ctx, 5000)
		cancel()
		next := map[int32]int64{}
		fetches.EachRecord(func(r *kgo.Record) { next[r.Partition] = r.Offset + 1 })
		if len(next) > 0 {
			l.commit(MembersGroup, member, committer, next)
		}
		member.AllowRebalance()
	}
}

// runForeignMember runs the consumer of another library. It prints a line when it begins to commit an
// offset and another with the outcome, both with the time.
func (l *Load) runForeignMember() error {
	cmd := exec.CommandContext(l.ctx, "test/compat/python/venv/bin/python", filepath.Join(l.Logs, "programs", "consume.py"),
		strings.Join(l.Seeds, ","), l.Topic, MembersGroup)
	log, err := os.Create(filepath.Join(l.Logs, "member.log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = l.recordCommits(out)
	if ended := cmd.Wait(); l.ctx.Err() == nil { // nobody has told it to end
		return errors.Join(errors.New("it has ended"), err, ended)
	}
	return err
}

func (l *Load) recordCommits(out io.Reader) error {
	place := -1
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var outcome string
		var partition int32
		var offset, ns int64
		if _, err := fmt.Sscan(lines.Text(), &outcome, &partition, &offset, &ns); err != nil {
			return fmt.Errorf("%q: %w", lines.Text(), err)
		}
		at := time.Unix(0, ns).Sub(l.Begin.Round(0)) // both by the wall clock
		l.H.Record(func(h *history.History) {
			if outcome == "?" {
				place = len(h.Commits)
				h.Commits = append(h.Commits, history.Commit{
					Partition: l.partitionOf(partition), Group: MembersGroup, Offset: offset, Invoked: at, Ended: at,
				})
				return
			}
			if h.Commits[place].Ended = at; outcome == "ok" {
				h.Commits[place].Outcome = history.OK
			}
		})
	}
	return nil
}

// Settle lets the members stay from now on.
func (l *Load) Settle() { l.calm.Store(true) }

// CheckSettled is I28: the group is at rest, and its members share all partitions evenly.
func (l *Load) CheckSettled(ctx context.Context, client *kgo.Client) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = []string{MembersGroup}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	if len(resp.Groups) != 1 {
		return fmt.Errorf("%d answers", len(resp.Groups))
	}
	g := &resp.Groups[0]
	if err := kerr.ErrorForCode(g.ErrorCode); err != nil {
		return err
	}
	least, most, all := int(l.Partitions), 0, 0
	for _, m := range g.Members {
		n := 0
		for _, t := range m.Assignment.TopicPartitions {
			n += len(t.Partitions)
		}
		least, most, all = min(least, n), max(most, n), all+n
	}
	if g.State != "Stable" || g.Epoch != g.AssignmentEpoch || len(g.Members) != l.members || all != int(l.Partitions) || most-least > 1 {
		return fmt.Errorf("group %s is %s in epoch %d with targets of %d, its %d members have %d partitions, from %d to %d",
			MembersGroup, g.State, g.Epoch, g.AssignmentEpoch, len(g.Members), all, least, most)
	}
	return nil
}
