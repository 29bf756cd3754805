package manage

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// JobAction is what an operator does to jobs. It is the name of the command.
type JobAction string

// RetryJobs ends their waits, and SkipJobs dead-letters them.
const (
	RetryJobs JobAction = "retry"
	SkipJobs  JobAction = "skip"
)

const (
	previewedJobs = 20
	// skipPatience is how long a skip waits for any letter to be stored.
	skipPatience, skipPoll = 30 * time.Second, 5 * time.Millisecond
)

// JobPlan is a change of exactly the jobs that a search has found.
type JobPlan struct {
	Preview JobResult

	action  JobAction
	group   string
	outcome string // completes "2 jobs were"
	parts   []*jobPart
	// ineligible counts the selected jobs that the action does not apply to.
	ineligible int
}

// jobPart is what a plan does in one partition.
type jobPart struct {
	adminapi.JobPartition
	offsets  []int64
	progress adminapi.JobProgress
}

// PlanJobs finds the jobs to change, and changes nothing. patience is that of ListJobs.
func (op *Operation) PlanJobs(group string, action JobAction, selection JobSelection, patience time.Duration) (*JobPlan, error) {
	if selection.IsEmpty() {
		return nil, failure.Invalid("", "Select the jobs by their topic, partition, offset, key or state.")
	}
	if op.Manager.AuthorizedOperations(op, auth.Group, group).Denies(auth.Read) {
		return nil, failure.Forbidden(failure.Need("READ", "group "+group))
	}
	limit, command := selection.Limit, op.jobCommand(group, action, selection)
	selection.Limit = min(cmp.Or(max(limit, 0), adminapi.MaxSkippedJobs), adminapi.MaxSkippedJobs)
	search, err := op.searchJobs(group, selection, patience)
	if err != nil {
		return nil, err
	}

	list := search.list
	plan := &JobPlan{action: action, group: group, outcome: "retried now", Preview: JobResult{Seen: list.Seen}}
	preview := &plan.Preview
	preview.DryRun, preview.Command = true, command
	if action == SkipJobs {
		plan.outcome = "skipped, and dead-lettered to " + list.DeadLetterTopic
	}
	if list.Unfinished || (list.More && limit != selection.Limit) {
		preview.Warnings = append(preview.Warnings, "The search did not reach all jobs. Repeat this for the rest.")
	}

	running := plan.add(list)
	preview.Message = plan.describe(preview.Changed, running, plan.ineligible, "will be", "will be")
	if action == SkipJobs {
		return plan, plan.checkSkip(search)
	}
	return plan, nil
}

// add adds the jobs that the action applies to. It includes the running ones, because they may have failed by the time of the change.
func (p *JobPlan) add(list JobList) (running int) {
	offsets := map[clusterinfo.TopicPartition][]int64{}
	for _, job := range list.Jobs {
		eligible := job.State == adminapi.DeliveryRetrying || job.State == adminapi.DeliveryPostponed
		if p.action == SkipJobs {
			eligible = !slices.Contains([]adminapi.DeliveryState{
				adminapi.DeliveryComplete, adminapi.DeliveryNotReached, adminapi.DeliveryAbsent, adminapi.DeliveryDeadLettering,
			}, job.State)
		}

		switch {
		case job.State == adminapi.DeliveryRunning:
			running++
		case eligible:
			p.Preview.Changed++
		default:
			p.ineligible++
			continue
		}
		at := clusterinfo.TopicPartition{Topic: job.Topic, Partition: job.Partition}
		offsets[at] = append(offsets[at], int64(job.Offset))
		if len(p.Preview.Jobs) < previewedJobs {
			p.Preview.Jobs = append(p.Preview.Jobs, job)
		}
	}

	for _, seen := range list.Seen {
		if selected := offsets[clusterinfo.TopicPartition{Topic: seen.Topic, Partition: seen.Partition}]; selected != nil {
			slices.Sort(selected)
			where := adminapi.JobPartition{Group: p.group, Topic: seen.Topic, TopicID: seen.TopicID, Partition: seen.Partition}
			p.parts = append(p.parts, &jobPart{JobPartition: where, offsets: selected})
		}
	}
	return running
}

// checkSkip fails if a skipped job would get no letter, and warns if that would lack a copy or if the skip would slow down the group.
func (p *JobPlan) checkSkip(search *jobSearch) error {
	const manyGaps = 10_000 // each delivery takes time in proportion to them, unless key order hides them
	warnings := &p.Preview.Warnings
	for _, part := range p.parts {
		page := search.pages[part.JobPartition]
		if page.NoLetters != "" {
			return failure.Invalid("", page.NoLetters)
		}
		if page.Uncopied {
			*warnings = append(*warnings, "The letters will have no copies, so a redrive can undo the skip only until the originals expire.")
		}

		gaps := 0
		for i := 1; i < len(part.offsets); i++ {
			gaps += int(min(part.offsets[i]-part.offsets[i-1]-1, 1))
		}
		if gaps > manyGaps && !page.Ordered {
			*warnings = append(*warnings, "The jobs are widely scattered, so deliveries will be slower until the workers have passed them.")
		}
	}
	*warnings = slices.Compact(slices.Sorted(slices.Values(*warnings)))
	return nil
}

// describe says how many jobs are changed, and how many the change does not reach. one and many are the verbs for the former.
func (p *JobPlan) describe(changed, running, ineligible int, one, many string) string {
	text := wording.CountThat(changed, "job", one, many) + " " + p.outcome + "."
	if changed+running+ineligible == 0 {
		text = "No incomplete job matches."
	} else if changed == 0 {
		text = "No job " + one + " changed."
	}

	if running > 0 {
		text += " " + wording.CountThat(running, "job", "is", "are") + " running, and left alone."
	}
	if ineligible > 0 && p.action == RetryJobs {
		text += " " + wording.CountThat(ineligible, "job", "is", "are") + " not waiting for a retry."
	} else if ineligible > 0 {
		text += " " + wording.CountThat(ineligible, "job", "is", "are") + " complete, or not in the queue."
	}
	return text
}

// IsEmpty reports whether the plan has no job.
func (p *JobPlan) IsEmpty() bool { return len(p.parts) == 0 }

// ApplyJobs carries out a plan. If that is interrupted, the result has a Problem.
func (op *Operation) ApplyJobs(plan *JobPlan) JobResult {
	operation, name := adminapi.RetryJobsOperation, ""
	if plan.action == SkipJobs {
		operation, name = adminapi.SkipJobsOperation, rand.Text()
	}
	err := op.sendJobs(plan, operation, name)
	if err == nil && plan.action == SkipJobs {
		err = op.finishSkip(plan, name)
	}

	var total adminapi.JobProgress
	for _, part := range plan.parts {
		total = addProgress(total, part.progress)
	}
	result := plan.Preview
	result.DryRun, result.Changed = false, total.Changed
	if err == nil {
		result.Message = plan.describe(total.Changed, total.Running, plan.ineligible+total.Selected-total.Changed-total.Running, "was", "were")
	} else {
		result.Message, result.Problem = op.describeFailure(plan, total, err)
	}

	if total.Changed+total.Pending > 0 {
		op.LogChange(history.Event{Group: plan.group, Sentence: "Group " + plan.group + ": " + result.Message})
	}
	return result
}

// describeFailure says what a change has done before its error, and what becomes of the other jobs.
func (op *Operation) describeFailure(plan *JobPlan, total adminapi.JobProgress, err error) (message, problem string) {
	explained, _ := failure.Explain(err)
	problem = Target{Name: "resetGroup", group: plan.group}.nameMissingACL(explained).Message
	if total.Selected == 0 && explained.Status < http.StatusInternalServerError { // a refusal
		return "No job was changed.", problem
	}

	problem = fmt.Sprintf("The %s was interrupted: %s. Jobs that it has not reached stay ordinary jobs: repeat it for them.",
		plan.action, strings.TrimSuffix(problem, "."))
	if total.Pending > 0 {
		problem += fmt.Sprintf(" Up to %d more will be skipped once their letters are stored.", total.Pending)
	}
	return fmt.Sprintf("At least %s %s.", wording.CountThat(total.Changed, "job", "was", "were"), plan.outcome), problem
}

func addProgress(a, b adminapi.JobProgress) adminapi.JobProgress {
	return adminapi.JobProgress{
		Selected: a.Selected + b.Selected, Changed: a.Changed + b.Changed, Running: a.Running + b.Running, Pending: a.Pending + b.Pending,
	}
}

// sendJobs sends all offsets of a plan to their leaders. name is that of a skip.
func (op *Operation) sendJobs(plan *JobPlan, operation, name string) error {
	for _, part := range plan.parts {
		for offsets := range slices.Chunk(part.offsets, adminapi.MaxChangedJobs) {
			change := adminapi.JobChange{JobPartition: part.JobPartition, Offsets: offsets, Skip: name}
			progress, err := callLeader[adminapi.JobProgress](op, operation, part.JobPartition, change)
			switch {
			case err != nil:
				return err
			case plan.action == RetryJobs:
				part.progress = addProgress(part.progress, *progress)
			case progress.Selected != part.progress.Selected+len(offsets):
				return failure.Invalid("", "A partition has had a new leader.")
			default:
				part.progress = *progress
			}
		}
	}
	return nil
}

// finishSkip continues a skip in all its partitions until it is done.
func (op *Operation) finishSkip(plan *JobPlan, name string) error {
	advanced := op.Manager.Now()
	for left := slices.Clone(plan.parts); len(left) > 0; {
		for _, part := range left {
			change := adminapi.JobChange{JobPartition: part.JobPartition, Skip: name}
			progress, err := callLeader[adminapi.JobProgress](op, adminapi.ContinueSkipOperation, part.JobPartition, change)
			if err != nil {
				return err
			}
			if *progress != part.progress {
				part.progress, advanced = *progress, op.Manager.Now()
			}
		}

		left = slices.DeleteFunc(left, func(part *jobPart) bool { return part.progress.Done })
		if op.Manager.Now().Sub(advanced) > skipPatience {
			return failure.Invalid("", "The letters are not being stored; brolga doctor says why.")
		}
		if err := sched.Sleep(op, skipPoll); err != nil && len(left) > 0 {
			return err
		}
	}
	return nil
}

// jobCommand returns the equivalent command line, or "" if there is none.
func (op *Operation) jobCommand(group string, action JobAction, s JobSelection) string {
	if s.Through != nil || s.Holding || s.Limit > 0 {
		return ""
	}

	line := op.Manager.BrolgaCommand("job", string(action)).On(group)
	for _, flag := range [][2]string{{"--topic", s.Topic}, {"--state", string(s.State)}, {"--key-encoding", s.KeyEncoding}} {
		if flag[1] != "" {
			line.Add(flag[0], flag[1])
		}
	}
	if s.Partition != nil {
		line.Add("--partition", fmt.Sprint(*s.Partition))
	}
	if s.Offset != nil {
		line.Add("--offset", fmt.Sprint(*s.Offset))
	}
	if s.Key != nil {
		line.Add("--key=" + *s.Key)
	}
	return line.Add("--yes").String()
}

// ListJobs is Operation.ListJobs without a time limit for the whole search.
func (c *Client) ListJobs(group string, selection JobSelection) (JobList, error) {
	return withQueue(c, "listJobs", group, func(op *Operation) (JobList, error) { return op.ListJobs(group, selection, 0) })
}

// PlanJobs is Operation.PlanJobs without a time limit for the whole search.
func (c *Client) PlanJobs(group string, action JobAction, selection JobSelection) (*JobPlan, error) {
	return withQueue(c, "resetGroup", group, func(op *Operation) (*JobPlan, error) { return op.PlanJobs(group, action, selection, 0) })
}

// ApplyJobs is Operation.ApplyJobs.
func (c *Client) ApplyJobs(plan *JobPlan) JobResult { return c.operation(Target{}).ApplyJobs(plan) }

// withQueue loads a group within the timeout, and then calls run without one.
func withQueue[R any](c *Client, route, group string, run func(*Operation) (R, error)) (result R, err error) {
	target := Target{Name: route, group: group}
	if _, err = invoke(c, target, func(*Operation) (any, error) { return nil, nil }); err != nil {
		return result, err
	}
	op := c.operation(target)
	result, err = run(op)
	return result, op.commandError(err)
}
