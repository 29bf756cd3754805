package console

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestSavedSearchesSurviveRestart verifies that a saved search is available to all users and survives a restart.
func TestSavedSearchesSurviveRestart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "state.json")
	w := newTestEnv(t, func(o *Options) { o.StateFile = file })
	w.topic("t", 1)
	for _, s := range []view.SavedSearch{
		{Name: "late", Query: "q=a"}, {Name: " big ", Query: "filter=value.a%20%3E%205"}, {Name: "late", Query: "q=b"},
	} {
		get[jsontype.Done](w, "POST", "topics/t/searches", s)
	}
	get[jsontype.Done](w, "POST", "topics/t/searches?dryRun=true", view.SavedSearch{Name: "only tried"})
	const want = "[{big filter=value.a%20%3E%205} {late q=b}]"
	if got := get[view.SavedSearches](w, "GET", "topics/t/searches", nil).Searches; fmt.Sprint(got) != want {
		t.Errorf("saved %v", got)
	}
	w.rejected("POST", "topics/t/searches", view.SavedSearch{Name: " "}, 400, "INVALID_REQUEST")
	tooLong := view.SavedSearch{Name: "x", Query: strings.Repeat("x", maxSearchQueryBytes+1)}
	w.rejected("POST", "topics/t/searches", tooLong, 400, "INVALID_REQUEST")
	w.rejected("DELETE", "topics/t/searches/none", nil, 404, "NOT_FOUND")

	again := newTestEnv(t, func(o *Options) { o.StateFile = file })
	if got := get[view.SavedSearches](again, "GET", "topics/t/searches", nil).Searches; fmt.Sprint(got) != want {
		t.Errorf("after a restart %v", got)
	}
	get[jsontype.Done](again, "DELETE", "topics/t/searches/late", nil)
	if got := get[view.SavedSearches](again, "GET", "topics/t/searches", nil).Searches; len(got) != 1 || got[0].Name != "big" {
		t.Errorf("after removing one: %v", got)
	}
	if other := get[view.SavedSearches](again, "GET", "topics/u/searches", nil).Searches; len(other) != 0 {
		t.Errorf("another topic has %v", other)
	}
}

func TestLocalSearchesOfARecreatedTopicAreHidden(t *testing.T) {
	w := newTestEnv(t)
	w.topic("t", 1)
	get[jsontype.Done](w, "POST", "topics/t/searches", view.SavedSearch{Name: "old", Query: "q=a"})
	get[jsontype.Done](w, "DELETE", "topics/t", nil)
	w.topic("t", 1)
	if got := get[view.SavedSearches](w, "GET", "topics/t/searches", nil).Searches; len(got) != 0 {
		t.Errorf("the new topic has %v", got)
	}
}
