package schemaclient

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestListIsReadUntilAPageAddsNothing(t *testing.T) {
	t.Parallel()
	all := []string{"a", "b", "c", "d", "e"}
	for name, tc := range map[string]struct {
		page func(offset int) any
		want []string // nil for an error
	}{
		"cut short":        {func(offset int) any { return all[offset:min(offset+2, len(all))] }, all},
		"offset ignored":   {func(int) any { return all }, all},
		"pages overlap":    {func(offset int) any { return map[int][]string{0: all[:3], 3: all[2:]}[offset] }, all},
		"later page fails": {func(offset int) any { return map[int]any{0: all[:2], 2: "no list"}[offset] }, nil},
		"endless":          {func(offset int) any { return []string{strings.Repeat("x", 4<<20) + strconv.Itoa(offset)} }, nil},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			offset, _ := strconv.Atoi(r.FormValue("offset"))
			json.NewEncoder(w).Encode(tc.page(offset))
		}))
		t.Cleanup(server.Close)
		client, err := New(Options{URLs: []string{server.URL}, Now: time.Now})
		if err != nil {
			t.Fatal(err)
		}

		got, err := client.Subjects(t.Context())
		if !slices.Equal(got, tc.want) || (err != nil) != (tc.want == nil) {
			t.Errorf("%s: got %.10q, %v; want %q", name, got, err, tc.want)
		}
	}
}
