package groups

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// readResetPlan reads a file written by --export. Its lines are "topic,partition,offset" for a
// single group, otherwise "group,topic,partition,offset".
func readResetPlan(path string, groups []string) (map[string]map[clusterinfo.TopicPartition]int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: "java.io.IOException: Unable to read file " + path, Cause: err}
	}
	defer file.Close()

	reader := csv.NewReader(file)
	reader.FieldsPerRecord = -1 // the number of fields is checked below
	plan := map[string]map[clusterinfo.TopicPartition]int64{}
	for {
		fields, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return plan, nil
		}
		if err != nil { // a syntax error includes its line number
			return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: fmt.Sprintf("%s, %v", path, err), Cause: err}
		}

		if len(fields) == 3 && len(groups) == 1 {
			fields = append([]string{groups[0]}, fields...)
		}
		if err := addToPlan(plan, fields); err != nil {
			line, _ := reader.FieldPos(0)
			return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: fmt.Sprintf("%s, line %d: %v", path, line, err), Cause: err}
		}
	}
}

func addToPlan(plan map[string]map[clusterinfo.TopicPartition]int64, fields []string) error {
	if len(fields) != 4 {
		return fmt.Errorf("expected group,topic,partition,offset but found %d fields", len(fields))
	}

	partition, err := strconv.ParseInt(fields[2], 10, 32)
	if err != nil {
		return fmt.Errorf("invalid partition %q", fields[2])
	}
	offset, err := strconv.ParseInt(fields[3], 10, 64)
	if err != nil {
		return fmt.Errorf("invalid offset %q", fields[3])
	}

	if plan[fields[0]] == nil {
		plan[fields[0]] = map[clusterinfo.TopicPartition]int64{}
	}
	plan[fields[0]][clusterinfo.TopicPartition{Topic: fields[1], Partition: int32(partition)}] = offset
	return nil
}

func csvLine(fields []string) string {
	var b strings.Builder
	w := csv.NewWriter(&b)
	_ = w.Write(fields) // writing to a strings.Builder cannot fail
	w.Flush()
	return strings.TrimSuffix(b.String(), "\n")
}
