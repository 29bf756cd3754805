package groups

import (
	"encoding/csv"
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/offsetfile"
)

// readResetPlan reads a file written by --export, or by hand.
func readResetPlan(path string, groups []string) (offsetfile.Plan, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: "java.io.IOException: Unable to read file " + path, Cause: err}
	}

	plan, err := offsetfile.Parse(text, false, groups...)
	if err != nil {
		return nil, &java.Exception{Class: "java.lang.RuntimeException", Text: fmt.Sprintf("%s, %v", path, err), Cause: err}
	}
	return plan, nil
}

func csvLine(fields []string) string {
	var b strings.Builder
	w := csv.NewWriter(&b)
	_ = w.Write(fields) // writing to a strings.Builder cannot fail
	w.Flush()
	return strings.TrimSuffix(b.String(), "\n")
}
