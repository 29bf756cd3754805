package reassign

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// partitionReplica is the replica of a partition on one broker.
type partitionReplica struct {
	clusterinfo.TopicPartition
	broker int32
}

func (r partitionReplica) String() string { return fmt.Sprintf("%s-%d", r.TopicPartition, r.broker) }

// reassignmentPlan is the content of a reassignment file: the replicas of each partition, in the order of
// the file, and the log directories that it specifies.
type reassignmentPlan struct {
	partitions []clusterinfo.TopicPartition
	replicas   map[clusterinfo.TopicPartition][]int32
	dirs       map[partitionReplica]string
	duplicates []string // partitions that the file lists more than once
}

// anyLogDir is the entry of log_dirs that leaves the choice of the directory to the broker.
const anyLogDir = "any"

func readText(path string) (string, error) {
	raw, err := textfile.Read(path)
	if err != nil {
		return "", &java.Exception{Class: "java.io.IOException", Text: "Unable to read file " + path, Cause: err}
	}
	return string(raw), nil
}

// versionedJSON parses an object whose version, if present, must be 1.
func versionedJSON(text string) (java.JSONFields, error) {
	root, ok := java.ParseJSON(text)
	if !ok {
		return nil, adminOperationFailed("The input string is not a valid JSON")
	}
	fields, err := root.Object()
	if err != nil {
		return nil, err
	}

	if raw, set := fields["version"]; set {
		version, err := java.JSONValue{Raw: raw}.Int32()
		if err != nil {
			return nil, err
		}
		if version != 1 {
			return nil, adminOperationFailed(fmt.Sprintf("Not supported version field value %d", version))
		}
	}
	return fields, nil
}

func parsePlan(text string) (*reassignmentPlan, error) {
	fields, err := versionedJSON(text)
	if err != nil {
		return nil, err
	}

	plan := &reassignmentPlan{replicas: map[clusterinfo.TopicPartition][]int32{}, dirs: map[partitionReplica]string{}}
	list, set := fields["partitions"]
	if !set {
		return plan, nil
	}

	items, err := java.JSONValue{Raw: list}.Array()
	if err != nil {
		return nil, err
	}
	for _, item := range items {
		if err := plan.add(item); err != nil {
			return nil, err
		}
	}
	return plan, nil
}

// add adds an element of the file's list of partitions. If a partition is repeated, its last list of replicas counts.
func (p *reassignmentPlan) add(item java.JSONValue) error {
	tp, err := readTopicPartition(item)
	if err != nil {
		return err
	}

	fields, err := item.Object()
	if err != nil {
		return err
	}
	listed, err := fields.Field("replicas")
	if err != nil {
		return err
	}
	replicas, err := listed.Int32s()
	if err != nil {
		return err
	}

	if raw, set := fields["log_dirs"]; set {
		dirs, err := java.JSONValue{Raw: raw}.Texts()
		if err != nil {
			return err
		}
		if len(dirs) != len(replicas) {
			return adminCommandFailed(fmt.Sprintf("Size of replicas list [%s] is different from size of log dirs list [%s] for partition %s",
				adminclient.JoinIDs(replicas, ", "), strings.Join(dirs, ", "), tp))
		}
		for i, dir := range dirs {
			if dir != anyLogDir {
				p.dirs[partitionReplica{tp, replicas[i]}] = dir
			}
		}
	}

	if _, seen := p.replicas[tp]; seen {
		p.duplicates = append(p.duplicates, tp.String())
	} else {
		p.partitions = append(p.partitions, tp)
	}
	p.replicas[tp] = replicas
	return nil
}

// checkExecutable performs the additional validation for --execute.
func (p *reassignmentPlan) checkExecutable() error {
	if len(p.partitions) == 0 {
		return adminCommandFailed("Partition reassignment list cannot be empty")
	}

	var duplicates []string
	for _, tp := range p.partitions {
		if len(p.replicas[tp]) == 0 {
			return adminCommandFailed("Partition replica list cannot be empty")
		}
		if ids := repeated(p.replicas[tp]); len(ids) > 0 {
			duplicates = append(duplicates, fmt.Sprintf("%s contains multiple entries for %s", tp, adminclient.JoinIDs(ids, ",")))
		}
	}

	if len(p.duplicates) > 0 {
		return adminCommandFailed("Partition reassignment contains duplicate topic partitions: " +
			strings.Join(slices.Compact(p.duplicates), ","))
	}
	if len(duplicates) > 0 {
		return adminCommandFailed("Partition replica lists may not contain duplicate entries: " + strings.Join(duplicates, ". "))
	}
	return nil
}

// repeated returns the values that occur more than once.
func repeated[T comparable](list []T) []T {
	var duplicates []T
	for i, v := range list {
		if slices.Contains(list[:i], v) && !slices.Contains(duplicates, v) {
			duplicates = append(duplicates, v)
		}
	}
	return duplicates
}

// assignmentJSON formats partitions as a reassignment file.
func assignmentJSON(replicas map[clusterinfo.TopicPartition][]int32, dirs map[partitionReplica]string) string {
	type entry struct {
		Topic     string   `json:"topic"`
		Partition int32    `json:"partition"`
		Replicas  []int32  `json:"replicas"`
		LogDirs   []string `json:"log_dirs"`
	}
	all := struct {
		Version    int     `json:"version"`
		Partitions []entry `json:"partitions"`
	}{Version: 1, Partitions: []entry{}}

	for _, tp := range clusterinfo.SortedPartitions(replicas) {
		e := entry{Topic: tp.Topic, Partition: tp.Partition, Replicas: replicas[tp], LogDirs: []string{}}
		for _, id := range replicas[tp] {
			dir, known := dirs[partitionReplica{tp, id}]
			if !known {
				dir = anyLogDir
			}
			e.LogDirs = append(e.LogDirs, dir)
		}
		all.Partitions = append(all.Partitions, e)
	}
	return adminclient.JSON(all)
}
