package harness

import (
	"strings"
	"testing"
)

// AdminLines runs the same administrative operations with any client and returns its output.
// The fields are separated by tabs; the result is "ok" or the name of the error:
//
//	cluster       number of brokers, controller
//	create        topic fresh with two partitions and retention.ms; twice
//	config        retention.ms of fresh, and whether it is the default
//	alter         retention.ms, followed by config
//	grow          to three partitions, then to one
//	listed        whether fresh is among the topics
//	group         whether group is among the groups, and its state
//	offsets       of group, with metadata in Java and kafkajs
//	reset         offset of partition 0 of given to 4, followed by offsets
//	records       of given before offset 3 are deleted: the new low watermark
//	delete group  twice
//	delete        topic fresh; twice
func AdminLines(t testing.TB, c Client, address, given, fresh, group string) []string {
	t.Helper()
	d, ok := c.(driver)
	if !ok {
		t.Fatalf("%s has no driver", c.Name())
	}
	var lines []string
	for _, fields := range d.run(t, "", "admin", address, nil, given, fresh, group) {
		lines = append(lines, strings.Join(fields, "\t"))
	}
	return lines
}
