// Package offsetfile parses the CSV files from which both families of commands reset the offsets of groups.
package offsetfile

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// Plan holds the offsets of a file, by group.
type Plan map[string]map[clusterinfo.TopicPartition]int64

// paddedQuote matches spaces after a closing quote, which Kafka accepts and encoding/csv does not.
var paddedQuote = regexp.MustCompile(`(?m)"[ \t]+(,|$)`)

var lineEndings = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Parse reads lines of the form group,topic,partition,offset. groups are those that the command resets. If there is only one, all
// lines may leave it out. Blank lines, spaces and final commas are ignored, and the last line for a partition wins.
// An error names its line. With refuseNegative, a negative offset for one of groups is an error.
//
// Unlike Kafka, Parse does not read a missing number as 0, which would rewind the group.
func Parse(text []byte, refuseNegative bool, groups ...string) (Plan, error) {
	reader := csv.NewReader(strings.NewReader(paddedQuote.ReplaceAllString(lineEndings.Replace(string(text)), `"$1`)))
	reader.FieldsPerRecord, reader.TrimLeadingSpace, reader.LazyQuotes = -1, true, true

	plan := Plan{}
	var implied []string // the group, if the lines leave it out
	for {
		fields, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return plan, nil
		}
		if err != nil {
			return nil, err
		}

		for len(fields) > 0 && fields[len(fields)-1] == "" {
			fields = fields[:len(fields)-1]
		}
		if len(fields) == 0 {
			continue
		}

		// The first line sets the form. Otherwise, orders,0,1,000 would pass for a line of another group.
		if len(plan) == 0 && len(fields) == 3 && len(groups) == 1 {
			implied = groups
		}
		row := slices.Concat(implied, fields)
		number, _ := reader.FieldPos(0)
		offset, valid := plan.add(row)
		if !valid {
			line := strings.Join(fields, ",")
			return nil, fmt.Errorf("line %d is %.80q: %s", number, line, advice(line))
		}
		if refuseNegative && offset < 0 && slices.Contains(groups, row[0]) {
			return nil, fmt.Errorf("line %d: the offset is negative", number)
		}
	}
}

// add adds the fields group, topic, partition and offset, and returns the offset and whether they are valid.
func (p Plan) add(fields []string) (int64, bool) {
	if len(fields) != 4 {
		return 0, false
	}

	group, topic := fields[0], strings.TrimSpace(fields[1])
	partition, badPartition := strconv.ParseInt(strings.TrimSpace(fields[2]), 10, 32)
	offset, badOffset := strconv.ParseInt(strings.TrimSpace(fields[3]), 10, 64)
	if topic == "" || badPartition != nil || badOffset != nil {
		return 0, false
	}

	if p[group] == nil {
		p[group] = map[clusterinfo.TopicPartition]int64{}
	}
	p[group][clusterinfo.TopicPartition{Topic: topic, Partition: int32(partition)}] = offset
	return offset, true
}

// advice says how to correct an invalid line.
func advice(line string) string {
	switch {
	case strings.Contains(line, ";"):
		return "separate the fields with commas, not semicolons"
	case !strings.ContainsAny(line, "0123456789"):
		return "remove the header row"
	}
	return "every line must be group,topic,partition,offset, or, for a single group, every line topic,partition,offset"
}
