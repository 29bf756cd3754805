package adminclient

import (
	"encoding/json"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// JoinIDs formats ids in decimal with a separator between them.
func JoinIDs(ids []int32, separator string) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = strconv.Itoa(int(id))
	}
	return strings.Join(words, separator)
}

// PrintTabbed prints a table on standard output. Each cell is padded to the width of its column and
// followed by a tab. There must be at least one row, and no row may be longer than the first.
func PrintTabbed(env *process.Env, rows [][]string) {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, v := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(env.Cell(v)))
		}
	}

	for _, row := range rows {
		for i, v := range row {
			env.Outf("%s\t", joptsimple.Pad(env.Cell(v), widths[i]))
		}
		env.Outln("")
	}
}

// TextOrNull returns *s, or "null" if s is nil, as Java prints it.
func TextOrNull(s *string) string {
	if s == nil {
		return "null"
	}
	return *s
}

// JSON encodes v on one line like Jackson, which does not escape <, > and &. It panics if v cannot be
// encoded.
func JSON(v any) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic("BUG: " + err.Error())
	}
	return strings.TrimSuffix(b.String(), "\n")
}
