package topics

import (
	"errors"
	"io/fs"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// recordsFile is the content of --offset-json-file: for each partition, the offset before
// which records are deleted, or -1 for all records.
type recordsFile struct {
	partitions []clusterinfo.TopicPartition
	before     map[clusterinfo.TopicPartition]int64
}

func readRecordsFile(path string) (*recordsFile, error) {
	raw, err := textfile.Read(path)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			err = &java.Exception{Class: "java.io.IOException", Text: "Unable to read file " + path, Cause: err}
		}
		return nil, err
	}

	root, ok := java.ParseJSON(string(raw))
	if !ok {
		return nil, adminOperationFailed("The input string is not a valid JSON")
	}
	top, err := root.Object()
	if err != nil {
		return nil, err
	}

	if raw, given := top["version"]; given {
		version, err := java.JSONValue{Raw: raw}.Int32()
		if err != nil {
			return nil, err
		}
		if version != 1 {
			return nil, adminOperationFailed("Not supported version field value " + strconv.Itoa(int(version)))
		}
	}

	partitions, given := top["partitions"]
	if !given {
		return nil, adminOperationFailed("Missing partitions field")
	}
	return parseRecords(java.JSONValue{Raw: partitions})
}

func parseRecords(list java.JSONValue) (*recordsFile, error) {
	items, err := list.Array()
	if err != nil {
		return nil, err
	}

	file := &recordsFile{before: map[clusterinfo.TopicPartition]int64{}}
	var duplicates []string
	for _, item := range items {
		tp, offset, err := parseRecordsEntry(item)
		if err != nil {
			return nil, err
		}
		if _, seen := file.before[tp]; seen {
			duplicates = append(duplicates, tp.String())
			continue
		}
		file.partitions = append(file.partitions, tp)
		file.before[tp] = offset
	}

	if len(duplicates) > 0 {
		return nil, &java.Exception{Class: "org.apache.kafka.tools.AdminCommandFailedException",
			Text: "Offset json file contains duplicate topic partitions: " + strings.Join(duplicates, ",")}
	}
	return file, nil
}

func parseRecordsEntry(item java.JSONValue) (tp clusterinfo.TopicPartition, offset int64, err error) {
	entry, err := item.Object()
	if err != nil {
		return tp, 0, err
	}

	field, err := entry.Field("topic")
	if err == nil {
		tp.Topic, err = field.Text()
	}
	if err == nil {
		field, err = entry.Field("partition")
	}
	if err == nil {
		tp.Partition, err = field.Int32()
	}
	if err == nil {
		field, err = entry.Field("offset")
	}
	if err == nil {
		offset, err = field.Int64()
	}
	return tp, offset, err
}

func adminOperationFailed(text string) error {
	return &java.Exception{Class: "org.apache.kafka.tools.AdminOperationException", Text: text}
}
