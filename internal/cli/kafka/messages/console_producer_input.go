package messages

import (
	"bufio"
	"fmt"
	"io"
)

// maxLineBytes is the maximum length of a line. It is far above any broker's record size limit.
const maxLineBytes = 1 << 30

// lineInput reads lines that end with \n, \r or \r\n, like Java's BufferedReader.
type lineInput struct {
	in *bufio.Reader
	// afterCR is set after a line that ended with \r. A following \n belongs to the same line ending, but waiting for
	// it would block on a terminal.
	afterCR bool
}

func newLineInput(in io.Reader) *lineInput { return &lineInput{in: bufio.NewReaderSize(in, 64<<10)} }

// next returns the next line without its line ending. It never returns io.EOF together with a line.
func (l *lineInput) next() (string, error) {
	var line []byte
	for {
		c, err := l.in.ReadByte()
		afterCR := l.afterCR
		l.afterCR = err == nil && c == '\r'

		switch {
		case err == io.EOF && len(line) > 0:
			return string(line), nil
		case err != nil:
			return "", err
		case c == '\n' && afterCR:
			continue
		case c == '\n' || c == '\r':
			return string(line), nil
		case len(line) == maxLineBytes:
			return "", fmt.Errorf("line exceeds %d bytes", maxLineBytes)
		}
		line = append(line, c)
	}
}
