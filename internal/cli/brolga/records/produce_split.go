package records

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/client/records"
)

// maxLineBytes leaves room for the largest record in base64. It also limits an element of an array.
const maxLineBytes = 2 * records.MaxBatchBytes

// textFunc receives the text of a record, which is valid only during the call, and the number of the line on which it starts.
type textFunc func(line int, text []byte) error

// readInput splits standard input into the texts of records.
func (p *producer) readInput(each textFunc) error {
	in := p.Env.Stdin
	if !p.Env.StdinIsTerminal {
		// The format decides whether --raw input is text, so its start is read twice.
		if p.input == "" && p.keepsBytes() {
			var start bytes.Buffer
			if err := p.chooseInput(firstLine(io.TeeReader(in, &start))); err != nil {
				return err
			}
			in = io.MultiReader(&start, in)
		}
		if !p.keepsBytes() {
			in = textfile.NewReader(bufio.NewReaderSize(in, 64<<10)) // alone, it makes a system call for every 4 KiB
		}
	}

	if p.input == inputArray {
		return readArray(in, each)
	}
	return readLines(in, func(line int, text []byte) error {
		if !p.keepsBytes() && !p.Env.StdinIsTerminal {
			text = trimMarks(text)
		}
		if isBlank(text) && !p.keepsBytes() {
			p.blankLines.Add(1)
			return nil
		}
		return each(line, text)
	})
}

// keepsBytes reports whether the input is plain lines with --raw. Whatever has to be JSON is text.
func (p *producer) keepsBytes() bool {
	return p.raw && p.keyField == "" && (p.input == "" || p.input == inputLines)
}

// trimMarks removes the byte order marks that joined files, as from cat, have at the start of a later line.
func trimMarks(line []byte) []byte { return bytes.TrimLeft(line, "\ufeff") }

func isBlank(line []byte) bool { return len(bytes.TrimSpace(line)) == 0 }

// firstLine returns the first line of text that is not blank, or nil. It leaves errors to the caller's own reading.
func firstLine(in io.Reader) (first []byte) {
	_ = readLines(textfile.NewReader(io.LimitReader(in, maxLineBytes)), func(_ int, text []byte) error {
		if text = trimMarks(text); isBlank(text) {
			return nil
		}
		first = text
		return io.EOF
	})
	return first
}

// readLines passes on each line without its LF or CRLF.
func readLines(in io.Reader, each textFunc) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 64<<10), maxLineBytes)

	// Text arrives in pieces of 4 KiB, and ScanLines alone would search a long line from its start again for each.
	searched := 0
	lines.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if !atEOF && bytes.IndexByte(data[searched:], '\n') < 0 {
			searched = len(data)
			return 0, nil, nil
		}
		searched = 0
		return bufio.ScanLines(data, atEOF)
	})

	line := 1
	for ; lines.Scan() && lines.Err() == nil; line++ { // after an error, Scan returns the incomplete last line
		if err := each(line, lines.Bytes()); err != nil {
			return err
		}
	}

	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("line %d is longer than %d MiB; if it is a JSON array, add --input array", line, maxLineBytes>>20)
	case err != nil:
		return fmt.Errorf("failed to read line %d: %w", line, err)
	}
	return nil
}

// readArray passes on each element of a JSON array, without the space between its tokens. It holds one element at a time.
func readArray(in io.Reader, each textFunc) error {
	limited := &io.LimitedReader{R: in, N: maxLineBytes}
	var uncounted bytes.Buffer // the input from the offset counted on
	decoder := jsontext.NewDecoder(io.TeeReader(limited, &uncounted), jsontext.AllowDuplicateNames(true))

	// The decoder reads ahead, and knows only offsets.
	line, counted := 1, int64(0)
	lineAt := func(offset int64) int {
		line += bytes.Count(uncounted.Next(int(offset-counted)), []byte("\n"))
		counted = offset
		return line
	}

	if token, _ := decoder.ReadToken(); token.Kind() != '[' {
		return errors.New("the input is not a JSON array; for one value on each line, omit --input array")
	}
	for decoder.PeekKind() != ']' {
		element, err := decoder.ReadValue()
		if invalid, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
			if limited.N == 0 {
				return fmt.Errorf("an element is longer than %d MiB", maxLineBytes>>20)
			}
			return fmt.Errorf("line %d: invalid JSON: %w", lineAt(invalid.ByteOffset), invalid.Err)
		}
		if err != nil {
			return err
		}

		start := lineAt(decoder.InputOffset() - int64(len(element)))
		element = element.Clone() // the decoder's buffer must not be changed
		_ = element.Compact()     // it is valid
		if err := each(start, element); err != nil {
			return err
		}
		limited.N = maxLineBytes
	}

	_, _ = decoder.ReadToken() // the closing bracket
	end := decoder.InputOffset()
	if _, err := decoder.ReadToken(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("there is more text after the array, which ends on line %d", lineAt(end))
	}
	return nil
}
