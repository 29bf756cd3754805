package config

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/base/textfile"
)

// Properties holds the keys and values of a .properties file as written.
type Properties map[string]string

// maxPropertiesBytes limits the size of a properties file; Kafka's own examples have 7 KB.
const maxPropertiesBytes = 4 << 20

// errMalformedUnicode has Java's message for an invalid \u escape.
var errMalformedUnicode = errors.New(`Malformed \uxxxx encoding.`)

// ParseFile is Parse for the text of the file at path. Its errors name the file.
func ParseFile(path string) (Properties, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	p, err := Parse(textfile.NewReader(f))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

// Parse parses Java's .properties syntax (java.util.Properties): `key=value`, `key:value` or
// `key value`, comments after # or !, lines continued with a backslash, escapes \t \n \r \f
// \uXXXX. The last value of a key wins. Unlike Java, it reads bytes above 127 as UTF-8, and invisible
// characters before a key or a comment, such as the no-break spaces of a web page, are indentation. Values keep theirs.
//
// It fails on any other invisible character around a key, on an invalid \u escape, on more than 4 MiB, and if reader fails.
func Parse(reader io.Reader) (Properties, error) {
	props := Properties{}
	in := bufio.NewReader(io.LimitReader(reader, maxPropertiesBytes+1)) // the extra byte reveals a file that is too large
	for read := 0; ; {
		line, n, err := logicalLine(in)
		if read += n; read > maxPropertiesBytes {
			return nil, fmt.Errorf("properties file exceeds %d bytes", maxPropertiesBytes)
		}
		if err != nil && err != io.EOF {
			return nil, fmt.Errorf("failed to read properties: %w", err)
		}

		// The last line may arrive together with io.EOF.
		if line != "" {
			key, value, splitErr := splitProperty(line)
			if splitErr != nil {
				return nil, splitErr
			}
			props[key] = value
		}

		if err == io.EOF {
			return props, nil
		}
	}
}

// logicalLine returns the next property with its continuation lines joined, or
// an empty string for a comment or blank line, and the number of bytes read.
func logicalLine(in *bufio.Reader) (string, int, error) {
	var joined strings.Builder
	total := 0
	for first := true; ; first = false {
		line, n, err := naturalLine(in)
		total += n
		line = strings.TrimLeft(line, " \t\f")
		if first { // a continuation line is part of a value
			line = strings.TrimLeftFunc(line, textfile.IsBlank)
		}
		if first && line != "" && (line[0] == '#' || line[0] == '!') {
			return "", total, err
		}

		if !isContinued(line) {
			joined.WriteString(line)
			return joined.String(), total, err
		}

		joined.WriteString(line[:len(line)-1])
		if err != nil {
			return joined.String(), total, err
		}
	}
}

// naturalLine returns the bytes up to the next \n, \r or \r\n, or up to the end of the input, and the number of bytes read.
func naturalLine(in *bufio.Reader) (string, int, error) {
	var line []byte
	for n := 0; ; {
		c, err := in.ReadByte()
		if err != nil {
			return string(line), n, err
		}
		n++

		switch c {
		case '\n':
			return string(line), n, nil
		case '\r':
			if next, err := in.ReadByte(); err == nil {
				if next == '\n' {
					return string(line), n + 1, nil
				}
				_ = in.UnreadByte() // cannot fail: the byte was just read
			}
			return string(line), n, nil
		}

		line = append(line, c)
	}
}

// isContinued reports whether a line ends in an odd number of backslashes.
func isContinued(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// splitProperty splits a line at the first separator that is not escaped.
func splitProperty(line string) (key, value string, err error) {
	end := len(line)
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' {
			i++
			continue
		}
		if strings.IndexByte("=: \t\f", line[i]) >= 0 {
			end = i
			break
		}
	}

	if key, err = unescape(line[:end]); err != nil {
		return "", "", err
	}
	key = strings.TrimLeftFunc(key, textfile.IsBlank) // Java's Properties.store writes an invisible indent as escapes

	// Such a key looks right, but would be ignored as unknown. In Latin-1, a no-break space is a byte that is invalid in UTF-8.
	rest := strings.TrimLeft(line[end:], " \t\f")
	hasBlank := strings.ContainsFunc(strings.ReplaceAll(key, " ", ""), textfile.IsBlank) || strings.IndexFunc(rest, textfile.IsBlank) == 0
	if hasBlank || !utf8.ValidString(key) {
		key, _, _ = strings.Cut(key, "\u00a0") // a password may follow
		return "", "", fmt.Errorf("invalid key %+.100q: it has an invisible character in it or after it; retype it, and save as UTF-8", key)
	}

	// The separator is white space, or one = or : with optional white space around it.
	if rest != "" && (rest[0] == '=' || rest[0] == ':') {
		rest = strings.TrimLeft(rest[1:], " \t\f")
	}

	value, err = unescape(rest)
	return key, value, err
}

// unescape resolves backslash escapes.
func unescape(text string) (string, error) {
	if strings.IndexByte(text, '\\') < 0 {
		return text, nil
	}

	var out strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			out.WriteByte(text[i])
			continue
		}

		i++
		if i == len(text) {
			break // a final backslash is dropped
		}
		switch text[i] {
		case 't':
			out.WriteByte('\t')
		case 'n':
			out.WriteByte('\n')
		case 'r':
			out.WriteByte('\r')
		case 'f':
			out.WriteByte('\f')
		case 'u':
			r, used, err := unicodeEscape(text[i+1:])
			if err != nil {
				return "", err
			}
			out.WriteRune(r)
			i += used
		default:
			out.WriteByte(text[i])
		}
	}
	return out.String(), nil
}

// unicodeEscape reads the digits after \u, and a second \uXXXX if both form a surrogate pair. used is the number of bytes read.
func unicodeEscape(s string) (r rune, used int, err error) {
	first, err := hex4(s)
	if err != nil {
		return 0, 0, err
	}

	if utf16.IsSurrogate(first) && strings.HasPrefix(s[4:], `\u`) {
		if second, err := hex4(s[6:]); err == nil {
			if pair := utf16.DecodeRune(first, second); pair != '\uFFFD' {
				return pair, 10, nil
			}
		}
	}

	return first, 4, nil
}

// hex4 parses the four hexadecimal digits at the start of s.
func hex4(s string) (rune, error) {
	if len(s) < 4 || strings.IndexByte("+-", s[0]) >= 0 {
		return 0, errMalformedUnicode
	}
	n, err := strconv.ParseUint(s[:4], 16, 16)
	if err != nil {
		return 0, errMalformedUnicode
	}
	return rune(n), nil
}
