package group

import (
	"cmp"
	"container/heap"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// stickyAssignorName is the name of the only task assignor.
const stickyAssignorName = "sticky"

// taskInput is the input of the task assignor.
type taskInput struct {
	subtopologies []taskSubtopology // empty while the topology is not ready
	members       []taskMember
	standbys      int // standby replicas of each stateful task
}

type taskSubtopology struct {
	key      wire.UUID // see subtopologyKey
	tasks    int32
	stateful bool // it has a changelog topic, so its tasks get standbys
}

type taskMember struct {
	id, process string
	tags        []string     // the values of the rack-aware tags
	previous    assignment   // the previous target assignment
	offsets     []taskOffset // as last reported by the member
}

// taskInput describes a streams group for the assignor.
func (c *groupChange) taskInput() *taskInput {
	topo, settings := c.streams.topology, c.m.streamsConfig(c.id)
	input := &taskInput{standbys: settings.StandbyReplicas}

	if configured := topo.configure(c.topics); configured.Problem == nil {
		for i := range topo.Subtopologies {
			s := &topo.Subtopologies[i]
			input.subtopologies = append(input.subtopologies, taskSubtopology{
				key:      subtopologyKey(s.SubtopologyId),
				tasks:    configured.Tasks[s.SubtopologyId],
				stateful: len(s.StateChangelogTopics) > 0,
			})
		}
	}

	for mem := range c.each {
		member := taskMember{id: mem.id, process: mem.streams.ProcessId, previous: mem.target, offsets: c.taskOffsets(mem.id).offsets}
		for _, key := range settings.RackAwareTags {
			value, _ := tagValue(mem.streams, key) // a missing tag counts as the value ""
			member.tags = append(member.tags, value)
		}
		input.members = append(input.members, member)
	}
	return input
}

// assign computes a sticky task assignment. It is a pure function of its input, and guarantees that:
//
//   - every task is active on exactly one member, and the members' numbers of active tasks differ by at most one;
//   - every stateful task has the configured number of standby tasks, if there are enough processes;
//   - no process has two copies of a task.
//
// Within these rules, a task stays on its member, or else moves to where its state is. The copies of a task differ in the
// rack-aware tags where possible, which takes precedence over keeping a standby task in place.
func (in *taskInput) assign() map[string]assignment {
	assigner := newTaskAssigner(in)
	assigner.assignActive()
	// The active task takes up one process, and each standby needs another.
	if replicas := min(in.standbys, len(assigner.processes)-1); replicas > 0 {
		assigner.assignStandby(replicas)
	}

	targets := make(map[string]assignment, len(assigner.threads))
	for _, task := range assigner.tasks {
		role := activeTask
		for _, t := range task.copies {
			targets[t.id] = append(targets[t.id], assignedPartition{task.id.as(role), 0})
			role = standbyTask
		}
	}
	for _, t := range assigner.threads {
		targets[t.id] = newAssignment(targets[t.id])
	}
	return targets
}

// thread is a member during an assignment.
type thread struct {
	*taskMember
	host *taskProcess
	load int // number of assigned tasks
	// rank orders members with the same load: the first member of each process, then the second, and so on. index is the member's
	// position in host.threads.
	rank, index int
}

// taskProcess is an application instance during an assignment.
type taskProcess struct {
	threads loadQueue[*thread]
	tasks   int // total load of the threads
	tags    []string
	// rank orders processes with the same load. index is the position in taskAssigner.processes.
	rank, index int
}

// placement is a task during an assignment.
type placement struct {
	id       topicPartition
	stateful bool
	// Where the task's state is: the previous owner, the previous standbys, and other members that report offsets.
	owner    *thread
	standbys []*thread
	local    []localState
	// copies holds the members to which the task has been assigned, the active one first.
	copies []*thread
}

// localState is a member's report of how much of a task's state it has. A higher offset leaves less to restore.
type localState struct {
	thread *thread
	offset int64
}

// taskAssigner is a task assignment in progress.
type taskAssigner struct {
	threads   []*thread
	processes loadQueue[*taskProcess]
	tasks     []*placement // by subtopology, then partition
	tagValues []int        // the number of distinct values of each rack-aware tag
}

// newTaskAssigner indexes the input's tasks, members and processes. It sorts input.members.
func newTaskAssigner(input *taskInput) *taskAssigner {
	assigner, byID := &taskAssigner{}, map[topicPartition]*placement{}
	for _, s := range input.subtopologies {
		for n := range s.tasks {
			task := &placement{id: topicPartition{s.key, n}, stateful: s.stateful}
			assigner.tasks = append(assigner.tasks, task)
			byID[task.id] = task
		}
	}

	// Sorting makes the members of a process adjacent, and the result deterministic. A process gets the tags of its first member.
	slices.SortFunc(input.members, func(x, y taskMember) int { return cmp.Or(cmp.Compare(x.process, y.process), cmp.Compare(x.id, y.id)) })
	var host *taskProcess
	for i := range input.members {
		m := &input.members[i]
		if i == 0 || m.process != input.members[i-1].process {
			host = &taskProcess{tags: m.tags, rank: len(assigner.processes)}
			assigner.processes.Push(host)
		}
		t := &thread{taskMember: m, host: host, rank: len(host.threads)*len(input.members) + host.rank}
		host.threads.Push(t)
		assigner.threads = append(assigner.threads, t)
		t.findState(byID)
	}
	heap.Init(&assigner.processes)

	for _, task := range assigner.tasks {
		slices.SortStableFunc(task.local, func(x, y localState) int { return cmp.Compare(y.offset, x.offset) })
	}
	// Every process has a value for each tag, so the last one gives the number of tags.
	if host != nil {
		for k := range host.tags {
			assigner.tagValues = append(assigner.tagValues, distinctTagValues(assigner.threads, k))
		}
	}
	return assigner
}

// findState records the tasks whose state the member has.
func (t *thread) findState(tasks map[topicPartition]*placement) {
	for _, p := range t.previous {
		switch task := tasks[p.as(activeTask)]; {
		case task == nil: // the task no longer exists, or the topology is not ready
		case p.role() == activeTask:
			task.owner = t
		default:
			task.standbys = append(task.standbys, t)
		}
	}

	// The offsets are sorted by subtopology, so each ID is hashed only once.
	var key wire.UUID
	for i, o := range t.offsets {
		if i == 0 || o.SubtopologyId != t.offsets[i-1].SubtopologyId {
			key = subtopologyKey(o.SubtopologyId)
		}
		if task := tasks[topicPartition{key, o.Partition}]; task != nil {
			task.local = append(task.local, localState{t, o.Offset})
		}
	}
}

// withState returns the members that could take the task without restoring it from scratch, best first. The members of a
// process share its state directory, so each member that has the state is followed by the least loaded one of its process.
func (task *placement) withState() []*thread {
	list := slices.Clone(task.standbys)
	if task.owner != nil {
		list = append(list, task.owner)
	}
	for _, l := range task.local {
		list = append(list, l.thread)
	}

	both := make([]*thread, 0, 2*len(list))
	for _, t := range list {
		both = append(both, t, t.host.threads[0])
	}
	return both
}

// give adds a copy of the task. The first one is the active task.
func (a *taskAssigner) give(task *placement, t *thread) {
	task.copies = append(task.copies, t)
	a.addLoad(t, 1)
}

// addLoad changes the member's number of tasks, and restores the order of both queues.
func (a *taskAssigner) addLoad(t *thread, tasks int) {
	t.load += tasks
	t.host.tasks += tasks
	heap.Fix(&t.host.threads, t.index)
	heap.Fix(&a.processes, t.host.index)
}

// assignActive assigns each task to a member: to its previous owner if that has room, else to a member with its state, else to a
// least loaded one.
func (a *taskAssigner) assignActive() {
	if len(a.threads) == 0 {
		return
	}

	// Every member gets quota tasks, and extra of them get one more. offer assigns an unassigned task if the member has room for it.
	quota, extra := len(a.tasks)/len(a.threads), len(a.tasks)%len(a.threads)
	offer := func(task *placement, t *thread) bool {
		if t == nil || len(task.copies) > 0 {
			return false
		}
		if t.load > quota || (t.load == quota && extra == 0) {
			return false
		}

		if t.load == quota {
			extra--
		}
		a.give(task, t)
		return true
	}

	// Going by partition makes a member that has too many tasks give up some of each subtopology.
	byPartition := slices.Clone(a.tasks)
	slices.SortStableFunc(byPartition, func(a, b *placement) int { return cmp.Compare(a.id.number, b.id.number) })
	for _, task := range byPartition {
		offer(task, task.owner)
	}
	for _, task := range byPartition {
		if len(task.copies) == 0 {
			_ = slices.ContainsFunc(task.withState(), func(t *thread) bool { return offer(task, t) }) // stops at the first taker
		}
	}

	// Deal the remaining tasks in rounds, which spreads each subtopology over the members and processes.
	rest := slices.DeleteFunc(slices.Clone(a.tasks), func(task *placement) bool { return len(task.copies) > 0 })
	open := slices.SortedFunc(slices.Values(a.threads), func(a, b *thread) int { return cmp.Compare(a.rank, b.rank) })
	for level := 0; len(rest) > 0; level++ {
		for _, t := range open {
			if len(rest) > 0 && t.load == level {
				a.give(rest[0], t)
				rest = rest[1:]
			}
		}
	}
}

// assignStandby adds replicas standby tasks to each stateful task. There must be more than that many processes.
func (a *taskAssigner) assignStandby(replicas int) {
	stateful := slices.DeleteFunc(slices.Clone(a.tasks), func(task *placement) bool { return !task.stateful })
	// The quota is the average number of active and standby tasks per member, rounded up.
	quota := (len(a.tasks) + replicas*len(stateful) + len(a.threads) - 1) / len(a.threads)

	// First place standbys where the state already is, as far as the quota and the tags allow. A process that has a copy has the
	// diversity -1, so it never qualifies.
	keep := func(candidates func(task *placement) []*thread) {
		for _, task := range stateful {
			for _, t := range candidates(task) {
				if len(task.copies) <= replicas && t.load < quota && task.diversity(t.host) == a.bestDiversity(task) {
					a.give(task, t)
				}
			}
		}
	}
	keep(func(task *placement) []*thread { return task.standbys })
	keep((*placement).withState)

	// The remaining standbys must be placed even if that exceeds the quota.
	for _, task := range stateful {
		for len(task.copies) <= replicas {
			best := a.leastLoaded(task)
			for _, t := range task.standbys { // do not move a task unless that improves the balance
				if t.load <= best.load && task.diversity(t.host) >= task.diversity(best.host) {
					best = t
				}
			}
			a.give(task, best)
		}
	}

	for _, task := range stateful {
		a.balanceStandbys(task, quota)
	}
}

// balanceStandbys moves the task's standbys from busy members to ones that have at least two tasks fewer. Keeping standbys
// in place can leave only busy members eligible for the last tasks.
func (a *taskAssigner) balanceStandbys(task *placement, quota int) {
	// Each standby is taken out in turn, so that it does not count against the diversity of its own process. It or its replacement is
	// then appended.
	for range len(task.copies) - 1 {
		t := task.copies[1]
		task.copies = slices.Delete(task.copies, 1, 2)

		if t.load >= quota {
			if other := a.leastLoaded(task); other.load+1 < t.load && task.diversity(other.host) >= task.diversity(t.host) {
				a.addLoad(t, -1)
				a.give(task, other)
				continue
			}
		}
		task.copies = append(task.copies, t)
	}
}

// leastLoaded returns the least loaded member of the process that is best suited for another copy of the task.
func (a *taskAssigner) leastLoaded(task *placement) *thread {
	// A heap can only be visited in order by popping, so the processes are pushed back afterwards.
	var best *taskProcess
	var seen []*taskProcess
	goal := a.bestDiversity(task)
	for len(a.processes) > 0 && (best == nil || task.diversity(best) < goal) {
		p, _ := heap.Pop(&a.processes).(*taskProcess)
		seen = append(seen, p)
		if best == nil || task.diversity(p) > task.diversity(best) {
			best = p
		}
	}

	for _, p := range seen {
		heap.Push(&a.processes, p)
	}
	return best.threads[0]
}

// diversity returns the number of rack-aware tags in which the process differs from all copies of the task, or -1 if the
// process already has a copy.
func (task *placement) diversity(p *taskProcess) int {
	if slices.ContainsFunc(task.copies, func(t *thread) bool { return t.host == p }) {
		return -1
	}

	n := 0
	for k, value := range p.tags {
		if !slices.ContainsFunc(task.copies, func(t *thread) bool { return t.host.tags[k] == value }) {
			n++
		}
	}
	return n
}

// bestDiversity returns an upper bound for diversity: the number of tags with a value that no copy of the task has.
func (a *taskAssigner) bestDiversity(task *placement) int {
	n := 0
	for k, values := range a.tagValues {
		if values > distinctTagValues(task.copies, k) {
			n++
		}
	}
	return n
}

// distinctTagValues returns how many values the members' processes have for the rack-aware tag with this index.
func distinctTagValues(threads []*thread, tag int) int {
	values := map[string]bool{}
	for _, t := range threads {
		values[t.host.tags[tag]] = true
	}
	return len(values)
}

// Lighter compares the number of tasks.
func (t *thread) Lighter(o *thread) bool {
	return cmp.Or(cmp.Compare(t.load, o.load), cmp.Compare(t.rank, o.rank)) < 0
}

// Lighter compares the number of tasks per member. It cross-multiplies to avoid a division.
func (p *taskProcess) Lighter(o *taskProcess) bool {
	return cmp.Or(cmp.Compare(p.tasks*len(o.threads), o.tasks*len(p.threads)), cmp.Compare(p.rank, o.rank)) < 0
}

func (t *thread) Moved(index int)      { t.index = index }
func (p *taskProcess) Moved(index int) { p.index = index }

// loadQueue is a heap with the least loaded item first. It implements heap.Interface.
type loadQueue[T interface {
	Lighter(T) bool
	Moved(index int)
}] []T

func (q *loadQueue[T]) Len() int           { return len(*q) }
func (q *loadQueue[T]) Less(i, j int) bool { return (*q)[i].Lighter((*q)[j]) }

func (q *loadQueue[T]) Swap(i, j int) {
	items := *q
	items[i], items[j] = items[j], items[i]
	items[i].Moved(i)
	items[j].Moved(j)
}

func (q *loadQueue[T]) Push(x any) {
	item, _ := x.(T)
	item.Moved(len(*q))
	*q = append(*q, item)
}

func (q *loadQueue[T]) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
