package configs

import (
	"fmt"
	"regexp"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/java"
)

var legalTopicName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9._-]+$`) })

const maxTopicNameLength = 249

// validateTopicName performs the same check as Java's clients do before sending a request.
func validateTopicName(name string) error {
	reason := ""
	switch {
	case name == "":
		reason = "the empty string is not allowed"
	case name == ".":
		reason = "'.' is not allowed"
	case name == "..":
		reason = "'..' is not allowed"
	case len(name) > maxTopicNameLength:
		reason = fmt.Sprintf("the length of '%s' is longer than the max allowed length %d", name, maxTopicNameLength)
	case !legalTopicName().MatchString(name):
		reason = "'" + name + "' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"
	default:
		return nil
	}
	return &java.Exception{Class: java.ErrorsPackage + "InvalidTopicException", Text: "Topic name is invalid: " + reason}
}
