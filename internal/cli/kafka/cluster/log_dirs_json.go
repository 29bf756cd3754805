package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// logDirsJSON returns the JSON line that kafka-log-dirs prints. Its fields have the same order
// as in Kafka; lists that Kafka prints in hash order are sorted.
func logDirsJSON(brokers []int32, dirs map[int32][]kmsg.DescribeLogDirsResponseDir, topics []string) string {
	var b strings.Builder
	b.WriteString(`{"brokers":[`)
	for i, id := range brokers {
		writeComma(&b, i)
		fmt.Fprintf(&b, `{"broker":%d,"logDirs":[`, id)
		for j, dir := range dirs[id] {
			writeComma(&b, j)
			writeLogDir(&b, dir, topics)
		}
		b.WriteString("]}")
	}
	b.WriteString(`],"version":1}`)
	return b.String()
}

// writeLogDir writes a directory with its replicas of the given topics, or of all topics if the list is empty.
func writeLogDir(b *strings.Builder, dir kmsg.DescribeLogDirsResponseDir, topics []string) {
	type entry struct {
		tp clusterinfo.TopicPartition
		p  kmsg.DescribeLogDirsResponseDirTopicPartition
	}
	var entries []entry
	for _, t := range dir.Topics {
		if len(topics) > 0 && !slices.Contains(topics, t.Topic) {
			continue
		}
		for _, p := range t.Partitions {
			entries = append(entries, entry{clusterinfo.TopicPartition{Topic: t.Topic, Partition: p.Partition}, p})
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return clusterinfo.ComparePartitions(a.tp, b.tp) })

	b.WriteString(`{"partitions":[`)
	for i, e := range entries {
		writeComma(b, i)
		fmt.Fprintf(b, `{"partition":%s,"size":%d,"offsetLag":%d,"isFuture":%t}`, adminclient.JSON(e.tp.String()), e.p.Size, e.p.OffsetLag,
			e.p.IsFuture)
	}
	fmt.Fprintf(b, `],"error":%s,"logDir":%s}`, errorClassJSON(dir.ErrorCode), adminclient.JSON(dir.Dir))
}

// errorClassJSON returns the class of the Java exception for an error code, or null.
func errorClassJSON(code int16) string {
	if code == 0 {
		return "null"
	}
	return adminclient.JSON(java.ErrorsPackage + java.ExceptionOfCode(wire.ErrorCode(code)))
}

// writeComma writes the separator before the element at index i of a list.
func writeComma(b *strings.Builder, i int) {
	if i > 0 {
		b.WriteByte(',')
	}
}
