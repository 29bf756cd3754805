package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/view"
)

// storedSearch is a saved search in the state file or, without Cluster, in a dynamic config (see searches_shared.go).
type storedSearch struct {
	Cluster string `json:"cluster,omitempty"`
	Topic   string `json:"topic"`
	view.SavedSearch
}

// Limits for saved searches.
const (
	maxSearches         = 5000 // in the state file
	maxTopicSearches    = 100
	maxSearchNameBytes  = 100
	maxSearchQueryBytes = 8 << 10
)

func errSearchTooLong() error { return failure.Invalid("query", "The search is too long.") }

func errTooManySearches() error {
	return failure.TooMany("The limit for saved searches has been reached. Remove a search first.")
}

// searchedCluster returns the cluster in the path. If users have their own permissions, the caller must be able to describe
// the topic.
func (c *call) searchedCluster() (*cluster, error) {
	k, err := c.findCluster()
	if err == nil && (k.Login != nil || k.Visit != nil || k.Collector != nil) {
		_, _, _, err = c.findTopic()
	}
	return k, err
}

// requireTopicRead returns an error unless the caller has READ on the topic, which changing its searches requires.
func (c *call) requireTopicRead(k *cluster, topic string) error {
	if k.Unrestricted || k.Login == nil && k.Visit == nil && k.Collector == nil {
		return nil
	}
	if !k.authorizedOperations(c, auth.Topic, topic).allows(auth.Read) {
		return failure.NeedOnTopic(auth.Read.String(), topic)
	}
	return nil
}

func (c *call) listSearches() (view.SavedSearches, error) {
	k, err := c.searchedCluster()
	if err != nil {
		return view.SavedSearches{}, err
	}
	return view.SavedSearches{Searches: c.searchesOf(k, c.pathValue("topic"))}, nil
}

// saveSearch saves a search, replacing any of the same name.
func (c *call) saveSearch(in view.SavedSearch) (view.Done, error) {
	k, err := c.searchedCluster()
	if err != nil {
		return view.Done{}, err
	}
	topic := c.pathValue("topic")
	in.Name = strings.TrimSpace(in.Name)
	switch {
	case in.Name == "" || len(in.Name) > maxSearchNameBytes:
		return view.Done{}, failure.Invalid("name", fmt.Sprintf("Enter a name of at most %d bytes.", maxSearchNameBytes))
	case len(in.Query) > maxSearchQueryBytes:
		return view.Done{}, errSearchTooLong()
	}
	if err := cmp.Or(checkTopicName(topic), c.requireTopicRead(k, topic)); err != nil {
		return view.Done{}, err
	}
	if c.dryRun {
		return view.Done{DryRun: true, Message: "The search will be saved."}, nil
	}
	return view.Done{Message: "Search " + in.Name + " was saved for all console users."}, c.changeSearch(k, topic, in.Name, &in)
}

func (c *call) removeSearch() (view.Done, error) {
	k, err := c.searchedCluster()
	if err != nil {
		return view.Done{}, err
	}
	topic, name := c.pathValue("topic"), c.pathValue("search")
	if !slices.ContainsFunc(c.searchesOf(k, topic), func(s view.SavedSearch) bool { return s.Name == name }) {
		return view.Done{}, failure.NotFound("Saved search not found.")
	}
	if err := c.requireTopicRead(k, topic); err != nil {
		return view.Done{}, err
	}
	if c.dryRun {
		return view.Done{DryRun: true, Message: "The search will be removed."}, nil
	}
	return view.Done{Message: "Search " + name + " was removed."}, c.changeSearch(k, topic, name, nil)
}

// searchesOf returns the saved searches of a topic, sorted by name. On a node, they include those that an earlier release
// stored in its state file.
func (c *call) searchesOf(k *cluster, topic string) []view.SavedSearch {
	var all []view.SavedSearch
	if k.ClusterConfigs != nil {
		for _, s := range decodeSearches(k.ClusterConfigs()) {
			if s.Topic == topic {
				all = append(all, s.SavedSearch)
			}
		}
	}
	all = append(all, c.s.clusters.localSearches(k.Name, topic)...)
	slices.SortStableFunc(all, func(a, b view.SavedSearch) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b view.SavedSearch) bool { return a.Name == b.Name })
}

// changeSearch replaces the search with a name, or deletes it if search is nil.
func (c *call) changeSearch(k *cluster, topic, name string, search *view.SavedSearch) error {
	if k.ClusterConfigs != nil {
		if err := c.changeSharedSearch(k, topic, name, search); err != nil {
			return err
		}
		search = nil // a local search of this name is obsolete
	}
	return c.s.clusters.changeLocalSearch(k.Name, topic, name, search)
}

func (cs *clusters) localSearches(cluster, topic string) []view.SavedSearch {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	var all []view.SavedSearch
	for _, s := range cs.searches {
		if s.Cluster == cluster && s.Topic == topic {
			all = append(all, s.SavedSearch)
		}
	}
	return all
}

func (cs *clusters) changeLocalSearch(cluster, topic, name string, search *view.SavedSearch) error {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	before, ofTopic := cs.searches, 0
	var after []storedSearch
	for _, s := range before {
		if s.Cluster == cluster && s.Topic == topic {
			if s.Name == name {
				continue
			}
			ofTopic++
		}
		after = append(after, s)
	}
	switch {
	case search == nil && len(after) == len(before):
		return nil
	case search == nil:
	case len(after) >= maxSearches || ofTopic >= maxTopicSearches:
		return errTooManySearches()
	default:
		after = append(after, storedSearch{cluster, topic, *search})
	}
	cs.searches = after
	if err := cs.saveLocked(); err != nil {
		cs.searches = before
		return err
	}
	return nil
}
