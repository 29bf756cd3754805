package console

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// storedSearch is a saved search in the state file or, without Cluster, in the cluster metadata (see searches_shared.go).
type storedSearch struct {
	Cluster string `json:"cluster,omitempty"`
	searchTopic
	view.SavedSearch
}

// searchTopic identifies the topic of a search.
type searchTopic struct {
	Topic   string `json:"topic"`
	TopicID string `json:"topicId,omitempty"` // empty if unknown
}

func newSearchTopic(name string, id [16]byte) searchTopic {
	if id == [16]byte{} {
		return searchTopic{Topic: name}
	}
	return searchTopic{name, base64.RawURLEncoding.EncodeToString(id[:])}
}

// matches reports whether two topics have the same name and, if both IDs are known, the same ID.
func (t searchTopic) matches(other searchTopic) bool {
	return t.Topic == other.Topic && (t.TopicID == other.TopicID || t.TopicID == "" || other.TopicID == "")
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

// authorizeSearches returns the cluster and the topic in the path. If users have their own permissions, the caller must have
// READ on the topic, because searches can quote the contents of records.
func (c *call) authorizeSearches() (*cluster, searchTopic, error) {
	cluster := c.cluster
	name := c.pathValue("topic")
	perUser := cluster.Login != nil || cluster.Visit != nil || cluster.Collector != nil
	if perUser {
		if _, _, _, err := c.findTopic(); err != nil {
			return nil, searchTopic{}, err
		}
	}

	if err := manage.CheckTopicName(name); err != nil {
		return nil, searchTopic{}, err
	}

	// The cached metadata may still have the ID of a deleted topic with the same name.
	req := kmsg.NewPtrMetadataRequest()
	req.Topics, req.IncludeTopicAuthorizedOperations = []kmsg.MetadataRequestTopic{{Topic: &name}}, true
	resp, err := req.RequestWith(c, cluster.Client)
	if err != nil {
		return nil, searchTopic{}, err
	}

	topic, allowed := searchTopic{Topic: name}, sampler.UnknownOperations
	if len(resp.Topics) == 1 && resp.Topics[0].ErrorCode == 0 {
		topic, allowed = newSearchTopic(name, resp.Topics[0].TopicID), sampler.Operations(resp.Topics[0].AuthorizedOperations)
	}
	if perUser && !cluster.Unrestricted && !allowed.Allows(auth.Read) {
		return nil, searchTopic{}, failure.NeedOnTopic(auth.Read.String(), name)
	}
	return cluster, topic, nil
}

func (c *call) listSearches() (view.SavedSearches, error) {
	cluster, topic, err := c.authorizeSearches()
	if err != nil {
		return view.SavedSearches{}, err
	}
	return view.SavedSearches{Searches: c.searchesOf(cluster, topic)}, nil
}

// saveSearch saves a search, replacing any of the same name.
func (c *call) saveSearch(in view.SavedSearch) (jsontype.Done, error) {
	cluster, topic, err := c.authorizeSearches()
	if err != nil {
		return jsontype.Done{}, err
	}

	in.Name = strings.TrimSpace(in.Name)
	switch {
	case in.Name == "" || len(in.Name) > maxSearchNameBytes:
		return jsontype.Done{}, failure.Invalid("name", fmt.Sprintf("Enter a name of at most %d bytes.", maxSearchNameBytes))
	case len(in.Query) > maxSearchQueryBytes:
		return jsontype.Done{}, errSearchTooLong()
	}

	if c.DryRun {
		return jsontype.Done{DryRun: true, Message: "The search will be saved."}, nil
	}
	return jsontype.Done{Message: "Search " + in.Name + " was saved for all console users."}, c.changeSearch(cluster, topic, in.Name, &in)
}

func (c *call) removeSearch() (jsontype.Done, error) {
	cluster, topic, err := c.authorizeSearches()
	if err != nil {
		return jsontype.Done{}, err
	}

	name := c.pathValue("search")
	if !slices.ContainsFunc(c.searchesOf(cluster, topic), func(s view.SavedSearch) bool { return s.Name == name }) {
		return jsontype.Done{}, failure.NotFound("Saved search not found.")
	}

	if c.DryRun {
		return jsontype.Done{DryRun: true, Message: "The search will be removed."}, nil
	}
	return jsontype.Done{Message: "Search " + name + " was removed."}, c.changeSearch(cluster, topic, name, nil)
}

// searchesOf returns the saved searches of a topic, sorted by name.
func (c *call) searchesOf(cluster *cluster, topic searchTopic) []view.SavedSearch {
	var all []view.SavedSearch
	if cluster.SavedSearches != nil {
		for _, s := range decodeSearches(cluster.SavedSearches()) {
			if s.matches(topic) {
				all = append(all, s.SavedSearch)
			}
		}
	} else {
		all = c.server.clusters.localSearches(cluster.Name, topic)
	}

	slices.SortFunc(all, func(a, b view.SavedSearch) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// changeSearch replaces the search with a name, or deletes it if search is nil. It logs the user and address, which the
// broker does not see.
func (c *call) changeSearch(cluster *cluster, topic searchTopic, name string, search *view.SavedSearch) error {
	var err error
	if cluster.SavedSearches != nil {
		err = c.changeSharedSearch(cluster, topic, name, search)
	} else {
		err = c.server.clusters.changeLocalSearch(cluster.Name, topic, name, search)
	}
	// After errSearchNotVisible, the change has been committed, so it is logged.
	if err != nil && !errors.Is(err, errSearchNotVisible) {
		return err
	}

	verb := "Saved"
	if search == nil {
		verb = "Removed"
	}
	c.Audit(fmt.Sprintf("%s search %s for topic %s.", verb, name, topic.Topic))
	return err
}

// localSearches returns a topic's searches in the state file.
func (cs *clusters) localSearches(cluster string, topic searchTopic) []view.SavedSearch {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	var all []view.SavedSearch
	for _, s := range cs.searches {
		if s.Cluster == cluster && s.matches(topic) {
			all = append(all, s.SavedSearch)
		}
	}
	return all
}

// changeLocalSearch is changeSearch for the state file. It also drops the searches of an earlier topic with the same name.
func (cs *clusters) changeLocalSearch(cluster string, topic searchTopic, name string, search *view.SavedSearch) error {
	cs.mu.Lock()
	defer cs.mu.Unlock()

	before, ofTopic := cs.searches, 0
	var after []storedSearch
	for _, s := range before {
		if s.Cluster == cluster && s.Topic == topic.Topic {
			if s.Name == name || !s.matches(topic) {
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
		after = append(after, storedSearch{Cluster: cluster, searchTopic: topic, SavedSearch: *search})
	}

	cs.searches = after
	if err := cs.saveLocked(); err != nil {
		cs.searches = before
		return err
	}
	return nil
}
