package group

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// withTargets returns the input for the next assignment.
func (in *taskInput) withTargets(targets map[string]assignment) *taskInput {
	next := &taskInput{subtopologies: in.subtopologies, standbys: in.standbys, members: slices.Clone(in.members)}
	for i := range next.members {
		next.members[i].previous = targets[next.members[i].id]
	}
	return next
}

func activeOf(a assignment) assignment {
	active, _ := a.split(func(p topicPartition) bool { return p.role() == activeTask })
	return active
}

func checkTaskAssignment(t *rapid.T, in *taskInput, targets map[string]assignment) {
	zones, counts := map[string]string{}, []int{}
	active, copies := map[topicPartition]int{}, map[topicPartition][]string{}
	for _, m := range in.members {
		zones[m.process], counts = m.tags[0], append(counts, len(activeOf(targets[m.id])))
		for _, p := range targets[m.id] {
			task := p.as(activeTask)
			if slices.Contains(copies[task], m.process) {
				t.Fatalf("process %s has task %d twice", m.process, p.number)
			}
			if copies[task] = append(copies[task], m.process); p.role() == activeTask {
				active[task]++
			}
		}
	}
	if slices.Max(counts)-slices.Min(counts) > 1 {
		t.Fatalf("unbalanced active tasks: %v", counts)
	}
	all := map[string]bool{}
	for _, zone := range zones {
		all[zone] = true
	}
	for _, s := range in.subtopologies {
		want := 1
		if s.stateful {
			want = min(1+in.standbys, len(zones))
		}
		for n := range s.tasks {
			task, used := topicPartition{s.key, n}, map[string]bool{}
			for _, process := range copies[task] {
				used[zones[process]] = true
			}
			if active[task] != 1 {
				t.Fatalf("task %d has %d owners, want 1", n, active[task])
			}
			if len(copies[task]) != want {
				t.Fatalf("task %d is on %v, want %d copies", n, copies[task], want)
			}
			if len(used) != min(want, len(all)) {
				t.Fatalf("task %d is in the zones %v of %v, want %d zones", n, used, all, min(want, len(all)))
			}
		}
	}
}

func TestStickyAssignorProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := &taskInput{standbys: rapid.IntRange(0, 2).Draw(t, "standbys")}
		for i := range rapid.IntRange(1, 3).Draw(t, "subtopologies") {
			in.subtopologies = append(in.subtopologies,
				taskSubtopology{subtopologyKey(fmt.Sprint(i)), rapid.Int32Range(1, 12).Draw(t, "tasks"), rapid.Bool().Draw(t, "stateful")})
		}
		zones := rapid.IntRange(1, 3).Draw(t, "zones")
		var targets map[string]assignment
		for step := range 12 {
			joins := len(in.members) < 2 || rapid.IntRange(0, 2).Draw(t, "join") > 0
			if process := rapid.IntRange(0, 4).Draw(t, "process"); joins {
				in.members = append(in.members,
					taskMember{id: fmt.Sprint(step), process: fmt.Sprint(process), tags: []string{fmt.Sprint(process % zones)}})
			} else {
				in.members = slices.Delete(in.members, process%len(in.members), process%len(in.members)+1)
			}
			before := targets
			targets = in.withTargets(before).assign()
			checkTaskAssignment(t, in, targets)
			again := in.withTargets(targets).assign()
			for _, m := range in.members {
				had, has := activeOf(before[m.id]), activeOf(targets[m.id])
				kept, _ := had.split(has.has)
				if len(kept) != min(len(had), len(has)) {
					t.Fatalf("member %s both gained and lost active tasks", m.id)
				}
				if !activeOf(again[m.id]).same(has) {
					t.Fatalf("the active tasks of member %s change although the group has not", m.id)
				}
			}
		}
	})
}

func uniformTaskInput(processes, threads int, tasks int32) *taskInput {
	in := &taskInput{standbys: 1, subtopologies: []taskSubtopology{{subtopologyKey("0"), tasks, true}, {subtopologyKey("1"), tasks, true}}}
	for i := range processes * threads {
		in.members = append(in.members, taskMember{id: fmt.Sprint(i), process: fmt.Sprint(i / threads)})
	}
	return in
}

func TestStickyAssignorBalancesAndKeepsStandbys(t *testing.T) {
	in := uniformTaskInput(4, 2, 16)
	targets := in.assign()
	again := in.withTargets(targets).assign()
	for id, tasks := range targets {
		if len(tasks) < 7 || len(tasks) > 9 {
			t.Errorf("member %s has %d of 64 tasks, want 7 to 9", id, len(tasks))
		}
		if !again[id].same(tasks) {
			t.Errorf("the tasks of member %s changed from %v to %v", id, tasks, again[id])
		}
	}
}

// The tasks of a failed member move to the members that have their standby tasks.
func TestStickyAssignorPromotesStandbys(t *testing.T) {
	in := uniformTaskInput(3, 1, 6)
	before := in.assign()
	in.members = in.members[1:]
	after, promoted := in.withTargets(before).assign(), 0
	for _, m := range in.members {
		for _, p := range activeOf(after[m.id]) {
			if before[m.id].has(p.as(standbyTask)) {
				promoted++
			}
		}
	}
	if promoted != 4 {
		t.Errorf("%d of the failed member's 4 tasks went to their standby", promoted)
	}
}

// BenchmarkStickyAssignor reassigns 10,000 stateful tasks with one standby each, after one of 1,000 members has left.
func BenchmarkStickyAssignor(b *testing.B) {
	in := uniformTaskInput(250, 4, 5_000)
	in = in.withTargets(in.assign())
	in.members = in.members[1:]
	for b.Loop() {
		in.assign()
	}
}
