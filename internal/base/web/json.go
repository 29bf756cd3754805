package web

// CountJSONValues returns an upper bound on the number of array elements and object members in a JSON text. Handlers use
// it to limit the memory that decoding a request can take.
func CountJSONValues(text []byte) int { return new(jsonCounter).count(text) }

// jsonCounter counts the values in consecutive parts of a text.
type jsonCounter struct{ inString, escaped bool }

// count returns the number of commas and opening brackets outside strings, one of which precedes each element or member.
func (c *jsonCounter) count(text []byte) (n int) {
	for _, b := range text {
		switch {
		case c.escaped:
			c.escaped = false
		case c.inString && b == '\\':
			c.escaped = true
		case b == '"':
			c.inString = !c.inString
		case !c.inString && (b == ',' || b == '[' || b == '{'):
			n++
		}
	}
	return n
}
