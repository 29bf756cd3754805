package apply

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/manage/resources"
)

func TestFailureInAPartOfABatchKeepsTheEarlierParts(t *testing.T) {
	t.Parallel()
	var all []pending[string]
	for i := range 8 {
		name := fmt.Sprint("t", i)
		all = append(all, pending[string]{&Change{Action: Create, Resource: "topic", Name: name}, name, name})
	}

	// The cluster takes two topics at a time, and the connection fails for the third pair.
	var created []string
	p := &Plan{file: &File{name: "file"}}
	addBatches(p, changeTopics, all, func(_ context.Context, names []string, _ bool) (resources.Results, error) {
		var outcome error
		switch {
		case len(names) > 2:
			outcome = kerr.PolicyViolation
		case names[0] == "t4":
			return nil, io.EOF
		default:
			created = append(created, names...)
		}

		results := resources.Results{}
		for _, name := range names {
			results[name] = outcome
		}
		return results, nil
	})

	if err := p.Execute(t.Context()); !errors.Is(err, io.EOF) || !strings.Contains(err.Error(), "topic t4") {
		t.Errorf("got %v, want EOF for topic t4", err)
	}
	if want := []string{"t0", "t1", "t2", "t3"}; !slices.Equal(created, want) {
		t.Errorf("created %v, want %v", created, want)
	}
	for i, next := range all {
		if next.change.Applied != (i < 4) {
			t.Errorf("%s: Applied is %t", next.change, next.change.Applied)
		}
	}
}

func TestThrottledItemsAreSentAgainWithinABound(t *testing.T) {
	t.Parallel()
	var all []pending[string]
	for _, name := range []string{"a", "b", "c", "never"} {
		all = append(all, pending[string]{&Change{}, name, name})
	}

	// The quota admits only the first item of a request.
	var created []string
	results, err := sendBatch(t.Context(), all, func(_ context.Context, names []string, _ bool) (resources.Results, error) {
		results := resources.Results{}
		for _, name := range names {
			results[name] = kerr.ThrottlingQuotaExceeded
		}
		if names[0] != "never" {
			results[names[0]] = nil
			created = append(created, names[0])
		}
		return results, nil
	}, false)
	if err != nil {
		t.Fatal(err)
	}

	if want := []string{"a", "b", "c"}; !slices.Equal(created, want) {
		t.Errorf("created %v, want %v", created, want)
	}
	if want := (resources.Results{"a": nil, "b": nil, "c": nil, "never": kerr.ThrottlingQuotaExceeded}); !maps.Equal(results, want) {
		t.Errorf("got %v, want %v", results, want)
	}
}
