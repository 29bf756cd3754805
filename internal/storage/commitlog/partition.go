package commitlog

import (
	"strconv"
	"strings"
)

// TopicPartition identifies a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// String returns the name of the partition's directory, such as "orders-3".
func (tp TopicPartition) String() string {
	return tp.Topic + "-" + strconv.Itoa(int(tp.Partition))
}

// maxTopicName is Kafka's limit on the length of a topic name. It keeps every directory name within the 255 bytes that
// file systems allow.
const maxTopicName = 249

// ParseTopicPartition is the inverse of String. It rejects invalid topic names, which prevents path traversal.
func ParseTopicPartition(dirName string) (TopicPartition, bool) {
	i := strings.LastIndexByte(dirName, '-')
	if i <= 0 || i == len(dirName)-1 {
		return TopicPartition{}, false
	}

	topic, digits := dirName[:i], dirName[i+1:]
	p, err := strconv.ParseInt(digits, 10, 32)
	// Formatting the number again rejects other spellings of it, such as "+3" and "03".
	if err != nil || p < 0 || strconv.FormatInt(p, 10) != digits || !validTopicName(topic) {
		return TopicPartition{}, false
	}
	return TopicPartition{Topic: topic, Partition: int32(p)}, true
}

func validTopicName(s string) bool {
	if s == "" || s == "." || s == ".." || len(s) > maxTopicName {
		return false
	}
	for i := range len(s) {
		c := s[i]
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '.', c == '_', c == '-':
		default:
			return false
		}
	}
	return true
}
