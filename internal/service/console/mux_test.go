package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// routeMatch describes the route that a request was dispatched to.
type routeMatch struct {
	row  *route
	vars func(name string) string
}

// routeResolver returns a function that resolves a request to its route. known has the same meaning as in findRoute.
func routeResolver(lab bool) func(method, path string) (to routeMatch, known bool) {
	var to routeMatch
	mux := newMux(table(), lab, func(row *route, _ http.ResponseWriter, r *http.Request) { to = routeMatch{row, pathValueOf(r)} })
	return func(method, path string) (routeMatch, bool) {
		to = routeMatch{}
		r, ok := muxRequest(httptest.NewRequest(http.MethodGet, "/", nil), path)
		if !ok {
			return to, false
		}
		r.Method = method
		row, known := findRoute(mux, r)
		if row != nil {
			mux.ServeHTTP(httptest.NewRecorder(), r)
		}
		if to.row != row {
			panic("BUG: the mux leads elsewhere than it says")
		}
		return to, known
	}
}

// FuzzPaths verifies that any path resolves either to no route or to a route with all its variables set.
func FuzzPaths(f *testing.F) {
	find := routeResolver(true)
	for _, p := range []string{
		"/clusters/a/topics/b", "/clusters/a/topics/b%2Fc/messages/1/2/key", "/meta", "/clusters//topics", "/a/%zz",
		"/clusters/x/topics/bulk", "//meta", "/x/../meta",
	} {
		f.Add("GET", p)
	}
	f.Fuzz(func(t *testing.T, method, path string) {
		to, known := find(method, path)
		if to.row == nil {
			return
		}
		if !known {
			t.Fatalf("%s %q leads to %s, but is reported as unknown", method, path, to.row.ID)
		}
		if to.row.Method != method && method != "HEAD" {
			t.Fatalf("%s %q leads to %s, which has the method %s", method, path, to.row.ID, to.row.Method)
		}
		for _, name := range to.row.Names() {
			if to.vars(name) == "" {
				t.Fatalf("%s %q: %s lacks %s", method, path, to.row.ID, name)
			}
		}
	})
}

// TestNamesInPaths verifies that names may contain characters that are special in URL paths.
func TestNamesInPaths(t *testing.T) {
	find := routeResolver(false)
	if to, _ := find("GET", "/clusters/c/groups/a%2Fb%20%25c"); to.row == nil {
		t.Error("a group with an escaped name has no route")
	} else if to.row.ID != "getGroup" {
		t.Errorf("the route of a group with an escaped name is %q, want getGroup", to.row.ID)
	} else if got, want := to.vars("group"), "a/b %c"; got != want {
		t.Errorf("group is %q, want %q", got, want)
	}
	if to, _ := find("GET", "/clusters/c/groups/..%2F%2F."); to.row == nil || to.vars("group") != "..//." {
		t.Errorf("%+v", to)
	}
	if to, _ := find("POST", "/clusters/c/topics/bulk"); to.row == nil || to.row.ID != "bulkTopics" {
		t.Errorf("%+v", to)
	}
	if to, _ := find("GET", "/clusters/c/topics/bulk"); to.row == nil {
		t.Error("topic named like a route: no route")
	} else if to.row.ID != "getTopic" {
		t.Errorf("topic named like a route: route is %q, want getTopic", to.row.ID)
	} else if got := to.vars("topic"); got != "bulk" {
		t.Errorf("topic named like a route: topic is %q, want bulk", got)
	}
	if to, known := find("PATCH", "/meta"); to.row != nil || !known {
		t.Error("a path with a route for another method is reported as unknown")
	}
	for _, path := range []string{strings.Repeat("/a", 1000), "/lab", "//meta", "/x/../meta", "/meta/", "/clusters/a%00/topics", ""} {
		if _, known := find("GET", path); known {
			t.Errorf("%.20q is known", path)
		}
	}
	ids := map[string]bool{}
	for _, r := range table() {
		if ids[r.ID] {
			t.Errorf("two routes have the ID %s", r.ID)
		}
		if r.Doc == "" {
			t.Errorf("route %s has no documentation", r.ID)
		}
		if r.Tag == "" {
			t.Errorf("route %s has no tag", r.ID)
		}
		ids[r.ID] = true
	}
}

func TestNamesThatResemblePartsOfAPath(t *testing.T) {
	t.Parallel()
	find := routeResolver(false)
	for segment, want := range map[string]string{
		",.": ".", ",..": "..", "%2E%2E": "..", "%2F": "/", "%2f": "/", "%2C.": ",.", ",a": ",a", "...": "...", "%252F": "%2F",
	} {
		for _, rest := range []string{"", "/history"} {
			if to, _ := find("GET", "/clusters/c/groups/"+segment+rest); to.row == nil {
				t.Errorf("%s%s has no route", segment, rest)
			} else if got := to.vars("group"); got != want {
				t.Errorf("%s%s names %q, want %q", segment, rest, got, want)
			}
		}
	}
}
