// Package textfile turns what a person saves or pipes into text.
//
// Windows editors, spreadsheets and PowerShell start a file with a byte order mark, and some write UTF-16. Every reader of
// such text goes through this package. Stored data, binary files and a terminal's input do not.
package textfile

import (
	"io"
	"os"
	"unicode"

	encoding "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns the text of r. After a byte order mark for UTF-8 or UTF-16, that is the rest of r in UTF-8.
// Without a mark, it is the bytes of r unchanged, whether or not they are valid UTF-8.
//
// The reader yields nothing until r has yielded three bytes or ended, so it does not suit the answer to a prompt.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, encoding.BOMOverride(transform.Nop))
}

// Read returns the text of the file at path, as NewReader decodes it.
func Read(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(NewReader(file))
}

// IsBlank reports whether r looks like a space or like nothing, as do the no-break and zero-width spaces in text from a web page.
func IsBlank(r rune) bool {
	return r == ' ' || r == '\u2800' || // the empty Braille pattern
		!unicode.IsPrint(r) || unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}
