package api

import (
	"context"
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestABrokerThatHasNotReadTheSchemasRefusesRetriably(t *testing.T) {
	t.Parallel()
	call := &Call{Image: metadata.Empty()}
	registry := &Registry{Subjects: func(context.Context, string) (adminapi.TopicSubjects, error) {
		return adminapi.TopicSubjects{}, context.DeadlineExceeded
	}}
	if _, err := subjectsOf(call, registry, "t"); !errors.Is(err, wire.CoordinatorLoadInProgress) {
		t.Errorf("without a state: got %v", err)
	}

	registry.Private = true
	for _, registry := range []*Registry{registry, nil} {
		if found, err := subjectsOf(call, registry, "t"); err != nil || found.Subjects != adminapi.NoSubjects {
			t.Errorf("in a cluster without schemas: got %+v and %v", found, err)
		}
	}
}
