package java

import "unicode"

// LineBreaks splits a line at the positions where java.text.BreakIterator allows a line break.
// A piece consists of opening punctuation, a number or other characters, closing punctuation
// or dashes, and white space. No characters are lost.
func LineBreaks(line string) []string {
	runes := []rune(line)
	var pieces []string
	for start := 0; start < len(runes); {
		end := wordEnd(runes, start)
		pieces = append(pieces, string(runes[start:end]))
		start = end
	}
	return pieces
}

// wordEnd returns the end of the piece that starts at i, which has at least one character.
func wordEnd(runes []rune, i int) int {
	start := i
	i = coreEnd(runes, i)
	if i < len(runes) && isDash(runes[i]) {
		i = skip(runes, i, isDash)
	} else {
		i = skip(runes, i, isClosing)
	}

	i = skip(runes, i, func(c rune) bool { return c == ' ' })
	if i < len(runes) && (runes[i] == '\t' || runes[i] == '\n') {
		i++
	}
	return max(i, start+1)
}

// coreEnd returns the end of a number, which may start with dashes, or of a run of word
// characters, whichever is longer.
func coreEnd(runes []rune, i int) int {
	signed := skip(runes, i, func(c rune) bool { return isOpening(c) || isDash(c) })
	word := skip(runes, skip(runes, i, isOpening), isWordChar)
	if number := numberEnd(runes, signed); number > signed {
		return max(number, word)
	}
	return word
}

func skip(runes []rune, i int, match func(rune) bool) int {
	for i < len(runes) && match(runes[i]) {
		i++
	}
	return i
}

// numberEnd returns the end of a run of digits with single points or commas between them. It
// returns i if there is no digit.
func numberEnd(runes []rune, i int) int {
	if i >= len(runes) || !unicode.IsDigit(runes[i]) {
		return i
	}

	for i < len(runes) {
		switch {
		case unicode.IsDigit(runes[i]):
			i++
		case (runes[i] == '.' || runes[i] == ',') && i+1 < len(runes) && unicode.IsDigit(runes[i+1]):
			i += 2
		default:
			return i
		}
	}
	return i
}

func isOpening(c rune) bool {
	switch c {
	case '(', '[', '{', '$', '"', '\'':
		return true
	}
	return unicode.Is(unicode.Pi, c)
}

func isClosing(c rune) bool {
	switch c {
	case ')', ']', '}', '"', '\'', '!', '%', '.', ',', ':', ';', '?':
		return true
	}
	return unicode.Is(unicode.Pf, c)
}

func isDash(c rune) bool { return unicode.Is(unicode.Pd, c) }

func isWordChar(c rune) bool {
	return c == '\'' || (c != ' ' && c != '\t' && c != '\n' && !isOpening(c) && !isClosing(c) && !isDash(c))
}
