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

	"github.com/brolga-io/brolga/test/framework/history"
)

// MembersGroup is a KIP-848 consumer group whose members continually join and leave, each committing the offsets that
// it has consumed. If two members own a partition at once, or a new owner resumes from a stale offset, the committed
// offset moves backwards.
const MembersGroup = "members"

const (
	franzMembers = 2
	memberLife   = 12 * time.Second
)

// startMembers starts the franz-go members and, if librdkafka is installed, one librdkafka member.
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
			if err := l.runExternalMember(); err != nil {
				l.fail("librdkafka group member failed: %v", err)
			}
		})
	}
}

// runMember consumes as a group member until its lifetime expires. After Settle, the member stays in the group.
func (l *Load) runMember(lifetime time.Duration) {
	member := l.client(kgo.ConsumerGroup(MembersGroup), kgo.ConsumeTopics(l.Topic), kgo.DisableAutoCommit(),
		kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.Balancers(kgo.RangeBalancer()), kgo.ServerSideBalancer(),
		kgo.BlockRebalanceOnPoll())
	defer member.CloseAllowingRebalance()
	committer := l.client(kgo.MaxVersions(kversion.V3_8_0()), kgo.RequestRetries(0), kgo.RequestTimeoutOverhead(commitTimeout))
	defer committer.Close()
	for begin := time.Now(); (time.Since(begin) < lifetime || l.settled.Load()) && pause(l.ctx, 300*time.Millisecond); {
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

// runExternalMember runs the librdkafka consumer. The program prints a timestamped line before each offset commit and
// another with the outcome.
func (l *Load) runExternalMember() error {
	cmd := exec.CommandContext(l.ctx, "test/e2e/compat/python/venv/bin/python", filepath.Join(l.Logs, "programs", "consume.py"),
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
	if ended := cmd.Wait(); l.ctx.Err() == nil { // the exit was not requested
		return errors.Join(errors.New("process exited unexpectedly"), err, ended)
	}
	return err
}

func (l *Load) recordCommits(out io.Reader) error {
	index := -1
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var outcome string
		var partition int32
		var offset, ns int64
		if _, err := fmt.Sscan(lines.Text(), &outcome, &partition, &offset, &ns); err != nil {
			return fmt.Errorf("%q: %w", lines.Text(), err)
		}
		at := time.Unix(0, ns).Sub(l.Begin.Round(0)) // Round(0) strips the monotonic reading, so both are wall clock times
		l.H.Record(func(h *history.History) {
			if outcome == "?" {
				index = len(h.Commits)
				h.Commits = append(h.Commits, history.Commit{
					Partition: l.partitionOf(partition), Group: MembersGroup, Offset: offset, Invoked: at, Ended: at,
				})
				return
			}
			if h.Commits[index].Ended = at; outcome == "ok" {
				h.Commits[index].Outcome = history.OK
			}
		})
	}
	return nil
}

// Settle stops membership changes for the rest of the round.
func (l *Load) Settle() { l.settled.Store(true) }

// CheckSettled checks invariant I28: the group is stable and all partitions are assigned evenly among its members.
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
		return fmt.Errorf("response describes %d groups, want 1", len(resp.Groups))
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
		return fmt.Errorf("group %s is %s with group epoch %d and assignment epoch %d; %d members own %d partitions (min %d, max %d per "+
			"member)",
			MembersGroup, g.State, g.Epoch, g.AssignmentEpoch, len(g.Members), all, least, most)
	}
	return nil
}
