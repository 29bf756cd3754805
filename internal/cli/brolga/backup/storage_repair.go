package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/backup/clusterrestore"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// tieredPartition is a partition with a remote log, and the state of its replicas on the brokers that have responded.
type tieredPartition struct {
	topic     string
	number    int32
	leader    int32 // -1 if it has not responded
	followers map[int32]adminapi.TieredPartition
}

func (p *tieredPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.number) }

// partitionsOf returns the partitions of a tiered topic, in order.
func (s *storage) partitionsOf(topic string) []*tieredPartition {
	byNumber := map[int32]*tieredPartition{}
	q := adminapi.StorageStatusQuery{Topic: topic}
	for _, r := range callBrokers[adminapi.StorageStatus](s, s.view.Timeout, adminapi.StorageStatusOperation, q) {
		if r.err != nil {
			s.unreachable = fmt.Errorf("Broker %d did not respond: %w", r.id, r.err)
			continue
		}
		for _, replica := range r.value.Partitions {
			p := byNumber[replica.Partition]
			if p == nil {
				p = &tieredPartition{topic: topic, number: replica.Partition, leader: -1, followers: map[int32]adminapi.TieredPartition{}}
				byNumber[replica.Partition] = p
			}
			if replica.Leader {
				p.leader = r.id
			} else {
				p.followers[r.id] = replica
			}
		}
	}
	return slices.SortedFunc(maps.Values(byNumber), func(a, b *tieredPartition) int { return cmp.Compare(a.number, b.number) })
}

// findPartition returns the partition that is named as TOPIC-N.
func (s *storage) findPartition(name string) (*tieredPartition, error) {
	cut := strings.LastIndexByte(name, '-')
	number, err := strconv.ParseInt(name[cut+1:], 10, 32)
	if cut < 1 || err != nil {
		return nil, native.Usagef("Invalid partition %q: use TOPIC-N, such as orders-0.", name)
	}

	for _, p := range s.partitionsOf(name[:cut]) {
		if p.number == int32(number) {
			return p, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("Partition %s does not exist, is not tiered or has no leader.", name), s.unreachable)
}

// selectPartitions returns the named partitions, those of --topic, or else all that are tiered.
func (s *storage) selectPartitions(names []string) (all []*tieredPartition, _ error) {
	for _, name := range names {
		p, err := s.findPartition(name)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}

	if s.topic != "" {
		found := s.partitionsOf(s.topic)
		if len(found) == 0 {
			return nil, errors.Join(fmt.Errorf("Topic %s does not exist or is not tiered.", s.topic), s.unreachable)
		}
		return append(all, found...), nil
	}
	if len(names) > 0 {
		return all, nil
	}

	topics := map[string]bool{}
	for _, r := range s.statuses() {
		if r.err != nil {
			s.unreachable = fmt.Errorf("Broker %d did not respond: %w", r.id, r.err)
			continue
		}
		for _, t := range r.value.Topics {
			topics[t.Topic] = true
		}
		for _, p := range r.value.Partitions { // includes the failing partitions of restored topics
			topics[p.Topic] = true
		}
	}

	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		all = append(all, s.partitionsOf(topic)...)
	}
	return all, nil
}

// examinedPartition is an element of the JSON output of repair and accept-loss.
type examinedPartition struct {
	Topic     string               `json:"topic"`
	Partition int32                `json:"partition"`
	Intact    bool                 `json:"intact"` // before the repair
	Plan      *adminapi.RepairPlan `json:"plan"`
	// Result is the broker's response to the repair, if one was attempted.
	Result *adminapi.RepairPlan `json:"result,omitempty"`
}

// reportingRepairs adds JSON output to run. It is printed even if run fails, because that is how damage is reported.
func (s *storage) reportingRepairs(run func([]string) error) func([]string) error {
	return func(args []string) error {
		err := run(args)
		return cmp.Or(err, s.cli.Result(map[string]any{"ok": err == nil, "dryRun": s.cli.DryRun, "partitions": s.examined}))
	}
}

func (s *storage) repair(names []string) error {
	partitions, err := s.selectPartitions(names)
	if err != nil {
		return err
	}

	var failures []error
	intact := 0
	for _, partition := range partitions {
		job := &repair{storage: s, partition: partition}
		if err := job.examine(); err != nil {
			failures = append(failures, err)
		} else if job.plan.Intact() {
			intact++
		} else if err := job.repair(); err != nil {
			failures = append(failures, fmt.Errorf("%v: %w", partition, err))
		}
		if s.ctx.Err() != nil {
			return s.ctx.Err()
		}
	}

	if intact > 0 {
		s.env.Outf("Found no damage in %s.%s\n", wording.Count(intact, "partition"), s.quickNote())
	}
	if s.unreachable != nil && len(names) == 0 {
		failures = append(failures, fmt.Errorf("Some partitions may not have been examined. %w", s.unreachable))
	} else if len(partitions) == 0 {
		s.env.Outln("No topic is tiered.")
	}
	return errors.Join(failures...)
}

func (s *storage) quickNote() string {
	if s.quick {
		return " Because of --quick, the records themselves were not read."
	}
	return ""
}

// requireSharedStore returns an error unless every broker passes checkBrokers, because one that does not may have uploaded the records to
// another store. Checking the store's identity would not be enough, because a recent copy of the store has it too.
func (s *storage) requireSharedStore() error {
	for _, r := range s.checkBrokers() {
		switch {
		case s.ignoreOffline && slices.Contains(s.view.Fenced, r.id):
		case r.err != nil:
			return fmt.Errorf("Nothing was changed, because broker %d did not check the store: %w. Try again when it responds. If it is "+
				"lost, stop it and add --ignore-offline-replicas.", r.id, r.err)
		case r.value.Error != "":
			return fmt.Errorf("Nothing was changed, because the store fails its check on broker %d: %s.", r.id, r.value.Error)
		}
	}
	return nil
}

func (s *storage) acceptLoss(args []string) error {
	partition, err := s.findPartition(args[0])
	if err != nil {
		return err
	}
	if err := s.requireSharedStore(); err != nil {
		return err
	}

	job := &repair{storage: s, partition: partition}
	if err := job.examine(); err != nil {
		return err
	}

	switch {
	case job.plan.Intact() && s.quick:
		s.env.Outf("Found no damage in %v.%s Nothing was changed.\n", partition, s.quickNote())
		return nil
	case job.plan.Intact():
		s.env.Outf("All records of %v are readable. Nothing was changed.\n", partition)
		return nil
	case len(job.plan.Lost) == 0:
		return job.repair()
	}

	job.printPlan()
	if len(job.offlineReplicas()) > 0 && !s.ignoreOffline {
		return errors.New("Nothing was changed. Start those brokers or, if they are lost, add --ignore-offline-replicas.")
	}
	s.env.Outln("Accepting the loss is permanent. Consumers will skip the lost offsets; all other records are kept.")
	if s.cli.DryRun {
		return errors.New("Nothing was changed, because of --dry-run.")
	}
	if proceed, err := s.cli.Confirm("Abandon the lost records?"); !proceed {
		return err
	}

	accepted := job.plan.Lost
	if err := job.apply(accepted); err != nil {
		return err
	}

	// apply has replaced job.plan with the broker's result.
	for _, lost := range job.plan.Lost {
		if !slices.ContainsFunc(accepted, func(a adminapi.OffsetRange) bool { return a.From <= lost.From && a.To >= lost.To }) {
			return fmt.Errorf("The repair has found more damage, at %v. Run the command again.", lost)
		}
	}

	if len(job.plan.Lost) == 0 {
		s.env.Outf("Repaired %v. No records were lost.\n", partition)
	} else {
		s.env.Outf("Repaired %v. Abandoned %s.\n", partition, formatRanges(job.plan.Lost))
	}
	return nil
}

// repair is the repair of one partition.
type repair struct {
	*storage
	partition *tieredPartition
	plan      *adminapi.RepairPlan
	report    *examinedPartition
}

// call sends a request to the partition's leader, and replaces r.plan with its response.
func (r *repair) call(q adminapi.RepairRequest) (err error) {
	q.Topic, q.Partition = r.partition.topic, r.partition.number
	r.plan, err = callBroker[adminapi.RepairPlan](r.ctx, r.view, r.partition.leader, adminapi.RepairTimeout,
		adminapi.StorageRepairOperation, q)
	return err
}

// examine has the leader look for damage without changing anything. It sets r.plan, and adds the partition to the JSON output.
func (r *repair) examine() error {
	if r.partition.leader < 0 {
		return errors.Join(fmt.Errorf("Partition %v has no leader.", r.partition), r.unreachable)
	}

	var q adminapi.RepairRequest
	if !r.quick {
		q.Scrub = []adminapi.OffsetRange{{To: math.MaxInt64}}
	}
	if err := r.call(q); err != nil {
		return fmt.Errorf("Failed to examine %v on broker %d: %w", r.partition, r.partition.leader, err)
	}

	r.report = &examinedPartition{Topic: r.partition.topic, Partition: r.partition.number, Intact: r.plan.Intact(), Plan: r.plan}
	r.examined = append(r.examined, r.report)
	return nil
}

// repair prints the plan and, once that is confirmed, recovers what has a copy. It returns an error if damage remains.
func (r *repair) repair() error {
	r.printPlan()
	if r.cli.DryRun {
		return errors.New("The partition needs a repair. Nothing was changed, because of --dry-run.")
	}

	if len(r.plan.Found)+len(r.plan.Rebuilt)+len(r.followerCopies()) > 0 {
		if proceed, err := r.cli.Confirm("Repair the partition? No records are deleted."); !proceed {
			return err
		}
		if err := r.apply(nil); err != nil {
			return err
		}
	}

	if len(r.plan.Lost) > 0 {
		return fmt.Errorf("There is no copy of %s, so the partition is still damaged. Restore the objects and repair again, or "+
			"abandon those records with: brolga storage accept-loss %v %s", formatRanges(r.plan.Lost), r.partition, r.cli.ConnectionFlags())
	}
	r.env.Outf("Repaired %v. No records were lost.\n", r.partition)
	return nil
}

// followerCopy is a range of offsets that only a follower may have.
type followerCopy struct {
	broker int32
	adminapi.OffsetRange
}

// followerCopies returns the parts of the lost ranges that lie within a follower's local log.
func (r *repair) followerCopies() (copies []followerCopy) {
	for _, id := range slices.Sorted(maps.Keys(r.partition.followers)) {
		f := r.partition.followers[id]
		for _, l := range r.plan.Lost {
			if from, to := max(l.From, f.LocalStartOffset), min(l.To, f.EndOffset); from < to {
				copies = append(copies, followerCopy{id, adminapi.OffsetRange{From: from, To: to}})
			}
		}
	}
	return copies
}

// apply has the followers upload their copies, and then has the leader repair the partition. accept lists the ranges that the leader
// may abandon.
func (r *repair) apply(accept []adminapi.OffsetRange) error {
	req := adminapi.RepairRequest{Apply: true, Scrub: r.plan.Damaged, Accept: accept}
	for _, follower := range r.followerCopies() {
		args := adminapi.CopyReplica{Topic: r.partition.topic, Partition: r.partition.number, OffsetRange: follower.OffsetRange}
		copied, err := callBroker[adminapi.ReplicaCopy](r.ctx, r.view, follower.broker, adminapi.RepairTimeout,
			adminapi.StorageCopyOperation, args)
		if err != nil {
			return fmt.Errorf("Nothing was changed, because broker %d failed to upload %v: %w", follower.broker, follower.OffsetRange, err)
		}
		req.Copies = append(req.Copies, *copied)
	}

	err := r.call(req)
	r.report.Result = r.plan
	return err
}

func (r *repair) printPlan() {
	plan, out := r.plan, r.env.Outf
	out("%v: %s\n", r.partition, cmp.Or(plan.Reason, "the store has uploads that are missing from the metadata"))
	for _, step := range []struct {
		text   string
		ranges []adminapi.OffsetRange
	}{
		{"Link intact objects:", plan.Found},
		{"Upload again:       ", plan.Rebuilt},
		{"Lost:               ", plan.Lost},
	} {
		if len(step.ranges) > 0 {
			out("  %s %s\n", step.text, formatRanges(step.ranges))
		}
	}

	for _, c := range r.followerCopies() {
		out("  The follower on broker %d still has %v. They are recovered unless its log has diverged.\n", c.broker, c.OffsetRange)
	}
	for _, t := range plan.Aborted {
		out("  The outcome of the transaction of producer %d from offset %d is lost. Accepting the loss aborts it.\n",
			t.ProducerID, t.FirstOffset)
	}

	if plan.Forked {
		out("  Warning: a copy of this cluster has uploaded other records at the same offsets. Neither version is used.\n")
	}
	if len(plan.Unconfirmed) > 0 {
		out("  Warning: the objects of %s were identified by their leader epochs only. If a copy of this cluster has used\n"+
			"  the same store, the newest of them may be the copy's.\n", formatRanges(plan.Unconfirmed))
	}
	if offline := r.offlineReplicas(); len(plan.Lost) > 0 && len(offline) > 0 {
		out("  Warning: the replicas on these brokers are offline, and may have the lost records: %s.\n", clusterrestore.JoinIDs(offline))
	}
}

// offlineReplicas returns the brokers that have a replica of the partition, but have not reported it.
func (r *repair) offlineReplicas() []int32 {
	return slices.DeleteFunc(slices.Clone(r.plan.Replicas), func(id int32) bool {
		_, reported := r.partition.followers[id]
		return reported || id == r.partition.leader
	})
}

func formatRanges(ranges []adminapi.OffsetRange) string {
	texts := make([]string, len(ranges))
	for i, r := range ranges {
		texts[i] = r.String()
	}
	return strings.Join(texts, ", ")
}

func (s *storage) adopt([]string) error {
	results := callBrokers[adminapi.StoreContents](s, adminapi.RepairTimeout, adminapi.StorageAdoptOperation, adminapi.AdoptStore{})
	var current, others []brokerResult[adminapi.StoreContents]
	for _, r := range results {
		switch {
		case slices.Contains(s.view.Fenced, r.id): // callBrokers reports an error for a fenced broker, which is no obstacle here
		case r.err != nil:
			return fmt.Errorf("Nothing was changed. Broker %d: %w", r.id, r.err)
		case r.value.Current:
			current = append(current, r)
		default:
			others = append(others, r)
		}
	}

	s.cli.Set("needed", len(others) > 0)
	if len(others) == 0 {
		s.env.Outln("The brokers already use the cluster's store. Nothing was changed.")
		return nil
	}
	if len(current) > 0 {
		return fmt.Errorf("Nothing was changed, because broker %d still sees the cluster's store at %s, and broker %d does not. "+
			"Give all brokers the same store first.", current[0].id, current[0].value.URL, others[0].id)
	}

	best := slices.MinFunc(others, func(a, b brokerResult[adminapi.StoreContents]) int { return a.value.Missing - b.value.Missing })
	contents := best.value
	s.cli.Set("store", contents)
	s.env.Outf("On broker %d, %s has the newest objects of %d of the cluster's %d tiered partitions and backups.\n",
		best.id, contents.URL, contents.Expected-contents.Missing, contents.Expected)

	if contents.Missing > 0 && !s.allowMissing {
		return errors.New("Nothing was changed, because objects are missing. Mount the store, correct storage.url or finish copying it. " +
			"Only if the objects are permanently lost, add --allow-missing.")
	}
	if proceed, err := s.cli.Confirm("Use this store from now on?"); !proceed {
		return err
	}

	req := adminapi.AdoptStore{Apply: true, AllowedMissing: contents.Missing}
	_, err := callBroker[adminapi.StoreContents](s.ctx, s.view, best.id, adminapi.RepairTimeout, adminapi.StorageAdoptOperation, req)
	if err != nil {
		return err
	}

	s.cli.Set("changed", true)
	s.env.Outln("Adopted the store. Check its contents with brolga storage repair and brolga backup verify.")
	return nil
}
