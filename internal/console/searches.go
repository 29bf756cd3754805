package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/view"
)

// storedSearch is a saved search as stored in the state file.
type storedSearch struct {
	Cluster string `json:"cluster"`
	Topic   string `json:"topic"`
	view.SavedSearch
}

// Limits for saved searches.
const (
	maxSearches      = 5000
	maxTopicSearches = 100
	longestSearch    = 8 << 10
)

// searchedCluster returns the cluster in the request path. Saved searches are shared and can reveal record contents, so
// it fails if the user cannot see the topic.
func (c *call) searchedCluster() (*cluster, error) {
	k, err := c.findCluster()
	if err == nil && (k.Login != nil || k.Visit != nil) {
		_, _, _, err = c.findTopic()
	}
	return k, err
}

func (c *call) listSearches() (view.SavedSearches, error) {
	k, err := c.searchedCluster()
	if err != nil {
		return view.SavedSearches{}, err
	}
	return view.SavedSearches{Searches: c.s.clusters.searchesOf(k.Name, c.pathValue("topic"))}, nil
}

// saveSearch saves a search, replacing any search with the same name.
func (c *call) saveSearch(in view.SavedSearch) (view.Done, error) {
	k, err := c.searchedCluster()
	if err != nil {
		return view.Done{}, err
	}
	const longestName = 100
	in.Name = strings.TrimSpace(in.Name)
	switch {
	case in.Name == "" || len(in.Name) > longestName:
		return view.Done{}, failure.Invalid("name", fmt.Sprintf("Search name is required and must be at most %d characters "+
			"long.", longestName))
	case len(in.Query) > longestSearch:
		return view.Done{}, failure.Invalid("query", "The search is too long.")
	}
	if c.dryRun {
		return view.Done{DryRun: true, Message: "The search will be saved."}, nil
	}
	err = c.s.clusters.changeSearches(k.Name, c.pathValue("topic"), in.Name, &in)
	return view.Done{Message: "Search " + in.Name + " was saved for all console users."}, err
}

func (c *call) removeSearch() (view.Done, error) {
	k, err := c.searchedCluster()
	if err != nil {
		return view.Done{}, err
	}
	name := c.pathValue("search")
	if !slices.ContainsFunc(c.s.clusters.searchesOf(k.Name, c.pathValue("topic")), func(s view.SavedSearch) bool { return s.Name == name }) {
		return view.Done{}, failure.NotFound("Saved search not found.")
	}
	if c.dryRun {
		return view.Done{DryRun: true, Message: "The search will be removed."}, nil
	}
	return view.Done{Message: "Search " + name + " was removed."}, c.s.clusters.changeSearches(k.Name, c.pathValue("topic"), name, nil)
}

// searchesOf returns the saved searches of a topic, sorted by name.
func (cs *clusters) searchesOf(cluster, topic string) []view.SavedSearch {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	var all []view.SavedSearch
	for _, s := range cs.searches {
		if s.Cluster == cluster && s.Topic == topic {
			all = append(all, s.SavedSearch)
		}
	}
	slices.SortFunc(all, func(a, b view.SavedSearch) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// changeSearches replaces the named search with now, or deletes it if now is nil.
func (cs *clusters) changeSearches(cluster, topic, name string, now *view.SavedSearch) error {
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
	if now != nil {
		if len(after) >= maxSearches || ofTopic >= maxTopicSearches {
			return failure.TooMany("The limit for saved searches has been reached. Remove a search first.")
		}
		after = append(after, storedSearch{cluster, topic, *now})
	}
	cs.searches = after
	if err := cs.saveLocked(); err != nil {
		cs.searches = before
		return err
	}
	return nil
}
