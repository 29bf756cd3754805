package health

import (
	"fmt"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// problems collects errors and merges identical ones, so that a shared cause is stated once.
type problems struct {
	count  int                    // errors before merging
	merged []*problem             // in the order of their first occurrence
	byText map[[2]string]*problem // by noun and text
}

// problem is an error and the places where it occurs.
type problem struct {
	text    string
	varies  bool   // text is one example, and the others name different paths
	noun    string // what the names are, such as "partition"
	names   []string
	brokers map[string][]int32 // by name
	period  time.Duration      // the longest time for which it has occurred
}

// add records an error of a named resource or, if noun is empty, of a broker. broker is negative if the error is not specific to one.
func (all *problems) add(noun, name string, broker int32, text string) *problem {
	text = strings.TrimSuffix(text, ".")
	key := [2]string{noun, text}
	if noun == "" { // for a partition, the path says which file is damaged
		key[1] = withoutPaths(text)
	}

	entry := all.byText[key]
	if entry == nil {
		entry = &problem{noun: noun, text: text, brokers: map[string][]int32{}}
		if all.byText == nil {
			all.byText = map[[2]string]*problem{}
		}
		all.byText[key], all.merged = entry, append(all.merged, entry)
	}

	all.count++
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
func (p *problem) place() string {
	var order, places []string
	names := map[string][]string{}
	for _, name := range distinct(p.names) {
		on := ""
		if ids := p.brokers[name]; len(ids) > 0 {
			on = " on " + nodes("broker", ids)
		}
		order, names[on] = append(order, on), append(names[on], name)
	}

	// An error of brokers has only the empty name, so there is one list of them, or none.
	if p.noun == "" {
		return strings.TrimPrefix(order[0], " on ")
	}

	for _, on := range distinct(order) {
		places = append(places, pick(len(names[on]), p.noun, p.noun+"s")+" "+list(names[on])+on)
	}
	return list(places)
}

// sentence returns the error, preceded by where and for how long it occurs, if that is known.
func (p *problem) sentence() string {
	place := p.place()
	if place == "" {
		return p.text + "."
	}

	place = capitalize(place)
	if p.period > 0 {
		place += pick(len(p.names), ", for ", ", for up to ") + wording.FormatDuration(p.period)
	}
	if p.varies {
		place += " (the paths differ)"
	}
	return fmt.Sprintf("%s: %s.", place, p.text)
}

// String describes the first few errors.
func (all *problems) String() string {
	var causes []string
	for _, p := range all.merged {
		causes = append(causes, p.sentence())
	}
	return sentences(causes)
}

// describe sets the count, the cause and the topics of a finding.
func (all *problems) describe(f *Finding) {
	for _, p := range all.merged {
		for _, name := range p.names {
			if end := strings.LastIndexByte(name, '-'); p.noun == "partition" && end > 0 {
				f.Topics = append(f.Topics, name[:end])
			} else if p.noun == "topic" {
				f.Topics = append(f.Topics, name)
			}
		}
	}
	f.Count, f.Cause, f.Topics = all.count, all.String(), distinct(f.Topics)
}

// distinct returns the first occurrence of each item.
func distinct(items []string) []string {
	var result []string
	seen := map[string]bool{}
	for _, item := range items {
		if !seen[item] {
			seen[item], result = true, append(result, item)
		}
	}
	return result
}

// connectionFailures returns a sentence for each way in which brokers fail to respond.
func connectionFailures(brokers []Broker) []string {
	var reasons, result []string
	ids, addresses := map[string][]int32{}, map[string][]string{}
	for _, b := range brokers {
		if b.Failure != nil {
			reason := b.Failure.reason()
			reasons = append(reasons, reason)
			ids[reason], addresses[reason] = append(ids[reason], b.ID), append(addresses[reason], b.Failure.Address)
		}
	}

	for _, reason := range distinct(reasons) {
		subject := nodes("broker", ids[reason]) + " at " + list(addresses[reason])
		result = append(result, capitalize(pick(len(ids[reason]), "", "each of ")+subject+" "+reason+"."))
	}
	return result
}
