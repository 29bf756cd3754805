package serviceaccess

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// checkAudience verifies that a service has said once who may use it, and that this agrees with its responses. reads holds the outcome of
// a read for each caller that was tried.
func checkAudience(t *testing.T, service string, output func() string, reads map[string]string) {
	name := map[string]string{"console": "console", "registry": "schema registry", "proxy": "HTTP proxy", "catalog": "table catalog"}[service]
	waittest.Eventually(t, func() error { // this line comes next
		if !strings.Contains(output(), "The "+name+" is available at ") {
			return fmt.Errorf("the %s has not announced its address:\n%s", service, output())
		}
		return nil
	})

	lines := regexp.MustCompile("The "+name+" may be used by (.*)").FindAllStringSubmatch(output(), -1)
	if len(lines) != 1 {
		t.Errorf("the %s says %d times who may use it, want once:\n%s", service, len(lines), output())
		return
	}
	if said, want := lines[0][1], audienceOf(reads); !regexp.MustCompile(want).MatchString(said) {
		t.Errorf("the %s may be used by %q, want %s because its responses are %v", service, said, want, reads)
	}
}

// audienceOf returns a regular expression for the audiences that would explain the outcomes of reads.
func audienceOf(reads map[string]string) string {
	switch reads["anonymous"] {
	case "200", "404":
		return `^anyone`
	case "401":
		if reads["editor"] == "200" {
			return `^the users of (the file /|Kafka UI's login form)`
		}
		return `^the cluster's users`
	case "403":
		if reads["alice's certificate"] == "200" {
			return `^the cluster's users, as identified by their certificates`
		}
		return `^(nobody|anyone, unless)` // a standalone service cannot know at startup whether its cluster has an authorizer
	case "TLS":
		return `Every client needs a trusted certificate`
	}
	return `^(anyone|the users of|the cluster's users)`
}
