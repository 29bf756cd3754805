package kafkaui

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/model/config"
)

// byTopic splits the name of an entry in a map of topics into the map, the separator and the topic.
var byTopic = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^(.*?protobuf.*?by[-_]?topic)(_|\.?\[|\.)(.+?)]?$`)
})

// ProtobufType assigns a message to the values of the topics whose whole name matches a regular expression.
type ProtobufType struct {
	Message Setting
	Paths   []string // .proto files and directories
	Topics  string
}

// protobufSerdes returns the key prefixes of the ProtobufFile serdes of the clusters that match a pattern.
func (s Settings) protobufSerdes(clusters string) (prefixes []string) {
	for _, key := range s.find(clusters + `SERDE\d+(NAME=ProtobufFile|CLASSNAME=.*\.builtin\.ProtobufFileSerde)$`) {
		prefixes = append(prefixes, strings.TrimSuffix(strings.TrimSuffix(key, "NAME"), "CLASS"))
	}
	return prefixes
}

// ProtobufTypes translates the ProtobufFile serdes of the cluster whose settings start with prefix. The first type that matches a topic
// applies.
func (s Settings) ProtobufTypes(prefix string) []ProtobufType {
	prefix = keyOf(prefix)
	serdes := s.protobufSerdes(prefix)
	if len(serdes) == 0 {
		serdes = []string{prefix} // early versions have no serdes
	}

	var types, defaults []ProtobufType
	for _, serde := range serdes {
		properties := serde + "PROPERTIESPROTOBUF"
		if !s.has(properties) { // early versions have them among the cluster's own settings
			properties = prefix + "PROTOBUF"
		}

		var paths []string
		for _, key := range s.find(properties + `FILE(S\d*)?=.`) {
			paths = append(paths, config.SplitList(s[key].Value)...)
		}
		if dir := s.Get(properties + "FILESDIR"); dir != "" { // as in Kafka UI, it replaces the files
			paths = []string{dir}
		}

		name := properties + "MESSAGENAME"
		// A type for a single topic precedes the serde's general one.
		for _, key := range s.find(name + `BYTOPIC:[^=]+=.`) {
			topic := strings.TrimPrefix(key, name+"BYTOPIC:")
			types = append(types, ProtobufType{Message: s[key], Paths: paths, Topics: regexp.QuoteMeta(topic)})
		}

		// Without a pattern of its own, the general type applies to all topics, unless the cluster selects formats in another way.
		topics := s.Get(serde + "TOPICVALUESPATTERN")
		otherFormats := s.has(prefix + `(DEFAULTVALUESERDE|SERDE\d+TOPICVALUESPATTERN)=.`)
		if s.Get(name) != "" && (topics != "" || !otherFormats) {
			types = append(types, ProtobufType{Message: s[name], Paths: paths, Topics: cmp.Or(topics, ".*")})
		}

		// The default serde takes the topics that no serde has matched, so its type goes last.
		isDefault := s.Get(prefix+"DEFAULTVALUESERDE") == cmp.Or(s.Get(serde+"NAME"), "ProtobufFile")
		if s.Get(name) != "" && isDefault {
			defaults = append(defaults, ProtobufType{Message: s[name], Paths: paths, Topics: ".*"})
		}
	}

	return append(types, defaults...)
}

// unusedMessageNames returns a pattern for the protobufMessageName settings of clusters and of the given serdes that apply to no topic.
func (s Settings) unusedMessageNames(serdes string) string {
	var unused []string
	for _, key := range s.find("(" + cluster + "|" + serdes + "PROPERTIES)PROTOBUFMESSAGENAME=.") {
		types := s.ProtobufTypes(regexp.MustCompile(cluster).FindString(key))
		if !slices.ContainsFunc(types, func(t ProtobufType) bool { return t.Message == s[key] }) {
			unused = append(unused, regexp.QuoteMeta(key))
		}
	}
	return `\b(` + strings.Join(unused, "|") + ")=" // \b excludes the shell's variable _, whose key is empty
}
