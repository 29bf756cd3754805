package java

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// DateFormat formats times like java.text.SimpleDateFormat with Locale.US.
type DateFormat []datePart

// datePart is either a run of one pattern letter or literal text.
type datePart struct {
	letter byte // 0 for literal text
	count  int
	text   string
}

const dateLetters = "GyYMLwWDdFEuaHkKhmsSzZX"

// ParseDateFormat parses a pattern. Letters are fields; quoted text and all other characters
// are literal. Two quotes stand for one.
func ParseDateFormat(pattern string) (DateFormat, error) {
	var format DateFormat
	quoted := false
	for i := 0; i < len(pattern); i++ {
		char := pattern[i]
		switch {
		case char == '\'' && i+1 < len(pattern) && pattern[i+1] == '\'':
			format = format.literal("'")
			i++
		case char == '\'':
			quoted = !quoted
		case quoted || !isASCIILetter(char):
			format = format.literal(pattern[i : i+1]) // char may be one byte of a longer character
		case !strings.Contains(dateLetters, string(char)):
			return nil, IllegalArgument("Illegal pattern character '" + string(char) + "'")
		case len(format) > 0 && format[len(format)-1].letter == char:
			format[len(format)-1].count++
		default:
			format = append(format, datePart{letter: char, count: 1})
		}
	}

	if quoted {
		return nil, IllegalArgument("Unterminated quote")
	}
	return format, nil
}

func isASCIILetter(c byte) bool { return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') }

// literal appends literal text, and merges it with any that precedes it.
func (f DateFormat) literal(text string) DateFormat {
	if len(f) > 0 && f[len(f)-1].letter == 0 {
		f[len(f)-1].text += text
		return f
	}
	return append(f, datePart{text: text})
}

// Format formats t like Java's SimpleDateFormat.
func (f DateFormat) Format(t time.Time) string {
	var b strings.Builder
	for _, part := range f {
		b.WriteString(part.format(t))
	}
	return b.String()
}

func (p datePart) format(t time.Time) string {
	switch p.letter {
	case 0:
		return p.text
	case 'G':
		return "AD"
	case 'y', 'Y':
		return p.year(t)
	case 'M', 'L':
		if p.count >= 3 {
			return p.name(t.Month().String())
		}
	case 'E':
		return p.name(t.Weekday().String())
	case 'a':
		return t.Format("PM")
	case 'z':
		return t.Format("MST")
	case 'Z':
		return t.Format("-0700")
	case 'X':
		// X, XX and XXX select the three forms of an ISO 8601 offset.
		return t.Format([]string{"Z07", "Z0700", "Z07:00"}[min(p.count, 3)-1])
	}
	return fmt.Sprintf("%0*d", p.count, p.number(t))
}

// year formats the year, or the week-based year for the letter Y. Only a two-letter pattern yields two digits.
func (p datePart) year(t time.Time) string {
	year := t.Year()
	if p.letter == 'Y' {
		// A week belongs to the year of its Saturday.
		year = t.AddDate(0, 0, 6-int(t.Weekday())).Year()
	}
	if p.count == 2 {
		return fmt.Sprintf("%02d", year%100)
	}
	return fmt.Sprintf("%0*d", p.count, year)
}

// name returns the full name for patterns of at least four letters.
func (p datePart) name(full string) string {
	if p.count >= 4 {
		return full
	}
	return full[:3]
}

// number returns the value of a numeric field.
func (p datePart) number(t time.Time) int {
	hour12 := t.Hour() % 12
	switch p.letter {
	case 'M', 'L':
		return int(t.Month())
	case 'w':
		return weekOfYear(t)
	case 'W': // week of the month
		return (t.Day()+int(t.AddDate(0, 0, 1-t.Day()).Weekday())-1)/7 + 1
	case 'D':
		return t.YearDay()
	case 'd':
		return t.Day()
	case 'F': // occurrence of this weekday in the month
		return (t.Day()-1)/7 + 1
	case 'u': // day of the week, from 1 for Monday
		return (int(t.Weekday())+6)%7 + 1
	case 'H':
		return t.Hour()
	case 'k': // 1 to 24
		return (t.Hour()+23)%24 + 1
	case 'K': // 0 to 11
		return hour12
	case 'h': // 1 to 12
		return (hour12+11)%12 + 1
	case 'm':
		return t.Minute()
	case 's':
		return t.Second()
	case 'S':
		return t.Nanosecond() / int(time.Millisecond)
	}
	panic("BUG: date letter " + strconv.Quote(string(p.letter)))
}

// weekOfYear numbers the weeks, which start on Sunday. Week 1 contains 1 January.
func weekOfYear(t time.Time) int {
	saturday := t.AddDate(0, 0, 6-int(t.Weekday()))
	return (saturday.YearDay()-1)/7 + 1
}
