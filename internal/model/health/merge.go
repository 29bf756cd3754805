package health

import (
	"fmt"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// errorSet collects errors and merges identical ones, so that a shared cause is stated once.
type errorSet struct {
	count  int                        // errors before merging
	merged []*mergedError             // in the order of their first occurrence
	byText map[[2]string]*mergedError // by noun and text
}

// mergedError is an error and the places where it occurs.
type mergedError struct {
	text    string
	varies  bool   // text is one example, and the others name different paths
	noun    string // what the names are, such as "partition"
	names   []string
	brokers map[string][]int32 // by name
	period  time.Duration      // the longest time for which it has occurred
}

// noBroker is the broker of an error that is not specific to one.
const noBroker = -1

// add records an error of a named resource or, if noun is empty, of a broker. broker may be noBroker.
func (s *errorSet) add(noun, name string, broker int32, text string) *mergedError {
	text = strings.TrimSuffix(text, ".")
	key := [2]string{noun, text}
	if noun == "" { // for a partition, the path says which file is damaged
		key[1] = withoutPaths(text)
	}

	entry := s.byText[key]
	if entry == nil {
		entry = &mergedError{noun: noun, text: text, brokers: map[string][]int32{}}
		if s.byText == nil {
			s.byText = map[[2]string]*mergedError{}
		}
		s.byText[key] = entry
		s.merged = append(s.merged, entry)
	}

	s.count++
	entry.varies = entry.varies || entry.text != text
	entry.names = append(entry.names, name)
	if broker >= 0 {
		entry.brokers[name] = append(entry.brokers[name], broker)
	}
	return entry
}

// withoutPaths cuts URLs off after the host, because one failure of a store shows up with a different object each time.
func withoutPaths(text string) string {
	words := strings.Fields(text)
	for i, word := range words {
		if parts := strings.SplitN(word, "/", 4); len(parts) == 4 { // the scheme, the empty text between the slashes, the host and the path
			words[i] = strings.Join(parts[:3], "/")
		}
	}
	return strings.Join(words, " ")
}

// place says where the error occurs. Only names on the same brokers are combined, so that no intact replica is implicated.
func (m *mergedError) place() string {
	var order []string
	names := map[string][]string{} // by the phrase that names their brokers
	for _, name := range distinct(m.names) {
		on := ""
		if ids := m.brokers[name]; len(ids) > 0 {
			on = " on " + wording.Nodes("broker", ids)
		}
		order = append(order, on)
		names[on] = append(names[on], name)
	}

	// An error of brokers has only the empty name, so there is one list of them, or none.
	if m.noun == "" {
		return strings.TrimPrefix(order[0], " on ")
	}

	var places []string
	for _, on := range distinct(order) {
		places = append(places, pluralize(len(names[on]), m.noun, m.noun+"s")+" "+shortList(names[on])+on)
	}
	return shortList(places)
}

// sentence returns the error, preceded by where and for how long it occurs, if that is known.
func (m *mergedError) sentence() string {
	place := m.place()
	if place == "" {
		return m.text + "."
	}

	place = capitalize(place)
	if m.period > 0 {
		place += pluralize(len(m.names), ", for ", ", for up to ") + wording.FormatDuration(m.period)
	}
	if m.varies {
		place += " (the paths differ)"
	}
	return fmt.Sprintf("%s: %s.", place, m.text)
}

// String describes the first few errors.
func (s *errorSet) String() string {
	var causes []string
	for _, m := range s.merged {
		causes = append(causes, m.sentence())
	}
	return joinSentences(causes)
}

// fillIn sets the count, the cause and the topics of a finding.
func (s *errorSet) fillIn(f *Finding) {
	for _, m := range s.merged {
		for _, name := range m.names {
			switch m.noun {
			case "partition": // named as TOPIC-N
				if end := strings.LastIndexByte(name, '-'); end > 0 {
					f.Topics = append(f.Topics, name[:end])
				}
			case "topic":
				f.Topics = append(f.Topics, name)
			}
		}
	}

	f.Count = s.count
	f.Cause = s.String()
	f.Topics = distinct(f.Topics)
}

// distinct returns the first occurrence of each item.
func distinct(items []string) []string {
	var result []string
	seen := map[string]bool{}
	for _, item := range items {
		if !seen[item] {
			seen[item] = true
			result = append(result, item)
		}
	}
	return result
}

// connectionFailures returns a sentence for each way in which brokers fail to respond.
func connectionFailures(brokers []Broker) []string {
	var reasons []string
	ids, addresses := map[string][]int32{}, map[string][]string{}
	for _, b := range brokers {
		if b.Failure != nil {
			reason := b.Failure.reason()
			reasons = append(reasons, reason)
			ids[reason] = append(ids[reason], b.ID)
			addresses[reason] = append(addresses[reason], b.Failure.Address)
		}
	}

	var result []string
	for _, reason := range distinct(reasons) {
		subject := wording.Nodes("broker", ids[reason]) + " at " + shortList(addresses[reason])
		if len(ids[reason]) > 1 {
			subject = "each of " + subject // the verb of a reason is singular
		}
		result = append(result, capitalize(subject+" "+reason+"."))
	}
	return result
}
