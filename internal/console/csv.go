package console

import (
	"fmt"
	"mime"
	"strings"

	"github.com/brolga-io/brolga/internal/wording"
)

// safeCell prefixes an apostrophe to a CSV cell that a spreadsheet would otherwise evaluate as a formula.
func safeCell(s string) string {
	if s != "" && strings.ContainsRune("=+-@\t\r", rune(s[0])) {
		return "'" + s
	}
	return s
}

// text formats a value for a CSV cell.
func text(v any) string { return fmt.Sprint(v) }

// attachment returns a Content-Disposition value that makes a browser save the response as a file.
func attachment(name string) string {
	clean := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-", r) {
			return r
		}
		return '_'
	}, wording.Clip(name, 200))
	return mime.FormatMediaType("attachment", map[string]string{"filename": clean})
}
