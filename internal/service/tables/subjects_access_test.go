package tables

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

func TestSubjectsDenyByDefault(t *testing.T) {
	client, err := schemaclient.New(schemaclient.Options{
		URLs: []string{"http://registry"}, Transport: failAt("/unused", http.StatusNotFound), Now: time.Now,
	})
	if err != nil {
		t.Fatal(err)
	}
	errNoResponse := errors.New("no response")
	w := NewWriter(WriterOptions{
		Registry: func() (*schemaclient.Client, error) { return client, nil },
		Secured:  func(context.Context, *kgo.Client) (bool, error) { return false, errNoResponse },
	})
	afterError, err := w.subjectsOf(t.Context(), "orders", false)
	if !errors.Is(err, errNoResponse) {
		t.Fatalf("subjectsOf returned %v, want %v", err, errNoResponse)
	}

	for _, tc := range []struct {
		name     string
		subjects subjects
		want     error
	}{
		{"the zero value", subjects{}, errNoRegistry},
		{"only a client", subjects{Client: client}, errNoRegistry},
		{"after an error", afterError, errNoRegistry},
		{"a nil list", subjects{Client: client, access: listedSubjects}, errForeignSchema},
		{"all subjects", subjects{Client: client, access: allSubjects}, nil},
	} {
		if _, err := tc.subjects.definition(t.Context(), schema.ID{Number: 1}); !errors.Is(err, tc.want) {
			t.Errorf("%s: got %v, want %v", tc.name, err, tc.want)
		}
	}
}
