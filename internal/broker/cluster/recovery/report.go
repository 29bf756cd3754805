package recovery

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// maxListed is the number of names after which a list is truncated.
const maxListed = 20

// report prints what the surviving log contains and what may be lost.
func (s *survivor) report(w io.Writer) {
	image := s.replay.image
	line := func(name, format string, args ...any) {
		fmt.Fprintf(w, "  %-14s %s\n", name+":", fmt.Sprintf(format, args...))
	}

	fmt.Fprintf(w, "The metadata log of node %d in %s\n", s.cfg.NodeID(), s.dir)
	line("Cluster ID", "%s", s.meta.ClusterID)
	kind := "static"
	if s.dynamic {
		kind = "dynamic"
	}
	voters := append(s.otherVoters(), s.cfg.NodeID())
	slices.Sort(voters)
	line("Voters", "%s (%s quorum)", joinIDs(voters), kind)
	line("Last epoch", "%d", s.stored.LastEpoch)
	line("End offset", "%d (committed up to at least %d; later records are also kept)", s.stored.EndOffset, s.stored.CommittedOffset)
	since := "its last record"
	if s.replay.timestampMs > 0 {
		since = time.UnixMilli(s.replay.timestampMs).UTC().Format(time.RFC3339)
		line("Last change", "%s", since)
	}

	var brokers []int32
	for b := range image.Brokers() {
		brokers = append(brokers, b.ID)
	}
	var topics []string
	for t := range image.Topics() {
		topics = append(topics, t.Name)
	}
	line("Brokers", "%s", joinIDs(brokers))
	line("Topics", "%s", list(topics))
	line("Partitions", "%d", image.PartitionCount())

	fmt.Fprintln(w, "\nWhat may be lost")
	fmt.Fprintf(w, "  - Metadata changes after %s: topics, partitions, reassignments, configurations, ACLs and credentials.\n"+
		"    Deletions and revoked permissions after that time are undone.\n", since)
	if !image.Storage().ID.IsZero() {
		fmt.Fprintln(w, "  - The remote records of topics that were tiered after that time. Other tiered partitions are unavailable until\n"+
			"    they have found their last uploads in the object store. Nothing there is deleted until you run brolga storage claim.")
	}
	if s.stored.Damage != nil {
		fmt.Fprintf(w, "  - The log is corrupt, so only its intact prefix is used: %v\n", s.stored.Damage)
	}
	if from, to := s.stored.EndOffset, s.stored.LostEndOffset; to > from {
		fmt.Fprintf(w, "  - The metadata records at offsets %d to %d.\n", from, to-1)
	}
	if image.Feature(metadata.MetadataVersion) == 0 {
		fmt.Fprintln(w, "  - ALL metadata, because the beginning of the log is lost. Prefer a backup or a broker's copy, if there is one.")
	}
	if s.stored.Rejoining {
		fmt.Fprintln(w, "  - This controller had not finished copying the log. Prefer another survivor, or a broker's copy.")
	}

	gone, behind := s.partitionsAtRisk()
	if lost := slices.DeleteFunc(s.lostBrokers(), func(id int32) bool { return image.Broker(id) == nil }); len(lost) > 0 {
		fmt.Fprintf(w, "  - Records that are stored only on the brokers %s.\n", joinIDs(lost))
	}
	if len(gone) > 0 {
		fmt.Fprintf(w, "  - Partitions without a surviving replica: %s\n", list(gone))
	}
	if len(behind) > 0 {
		fmt.Fprintf(w, "  - Partitions whose surviving replicas were not in sync: %s\n", list(behind))
	}

	if !image.ELREnabled() && len(brokers) > 1 {
		fmt.Fprintln(w, "\nEligible leader replicas are disabled, so a replicated partition will stay offline until you run an unclean\n"+
			"election, unless its only surviving replica was in sync or its topic allows unclean elections.")
	}

	if unknown := s.unknownPartitions(); len(unknown) > 0 {
		fmt.Fprintf(w, "\nPartitions on this node that are missing from the metadata: %s\nTheir data is kept: at the next start, their "+
			"directories will get the suffix -stray.\n", list(unknown))
	}
}

// partitionsAtRisk returns the partitions that have no surviving replica, and those that have none in sync.
func (s *survivor) partitionsAtRisk() (gone, behind []string) {
	lost := s.lostBrokers()
	for t := range s.replay.image.Topics() {
		for number, p := range t.Partitions() {
			name := fmt.Sprintf("%s-%d", t.Name, number)
			switch {
			case len(surviving(p.Replicas, lost)) == 0:
				gone = append(gone, name)
			case len(surviving(inSync(p.ISR, p.ELR, s.replay.image.ELREnabled()), lost)) == 0:
				behind = append(behind, name)
			}
		}
	}
	return gone, behind
}

// unknownPartitions returns the partitions in this node's log.dirs that the metadata does not assign to it.
func (s *survivor) unknownPartitions() (names []string) {
	for _, dir := range s.cfg.LogDirs() {
		for _, tp := range logdir.Partitions(s.fs, dir) {
			var p *metadata.Partition
			if t := s.replay.image.TopicByName(tp.Topic); t != nil {
				p = t.Partition(tp.Partition)
			}
			if p == nil || !slices.Contains(p.Replicas, s.cfg.NodeID()) {
				names = append(names, tp.String())
			}
		}
	}
	return names
}

func (s *survivor) reportNextSteps(w io.Writer, backup string) {
	fmt.Fprintf(w, "\nRecovered: node %d is now the only voter. The old metadata log is in %s\n\nNext steps\n", s.cfg.NodeID(), backup)
	fmt.Fprintln(w, "  - Start this node. Running brokers will follow it automatically.")
	if vacant := s.vacancies(); len(vacant) > 0 {
		fmt.Fprintf(w, "  - Start the controllers %s with their old configuration and empty disks. "+
			"They will vote once they have caught up.\n", joinIDs(quorum.NodeIDs(vacant)))
	} else if s.dynamic && len(s.otherVoters()) > 0 {
		fmt.Fprintln(w, "  - Start the other controllers with empty disks, and add each with kafka-metadata-quorum add-controller.")
	}
	fmt.Fprintln(w, "  - If partitions have no leader although all remaining brokers are running, elect their most complete replicas "+
		"with\n    kafka-leader-election --election-type unclean --all-topic-partitions")
}

func joinIDs(ids []int32) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = fmt.Sprint(id)
	}
	return list(names)
}

// list joins names for the report, and truncates them after maxListed.
func list(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return wording.List(names, maxListed)
}
