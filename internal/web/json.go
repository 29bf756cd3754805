package web

// CountJSONValues returns an upper bound on the number of array elements and object members in a JSON text. Handlers use
// it to limit the memory that decoding a request can take.
func CountJSONValues(text []byte) (n int) {
	inString := false
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case inString && b == '\\':
			i++
		case b == '"':
			inString = !inString
		case !inString && (b == ',' || b == '[' || b == '{'):
			n++
		}
	}
	return n
}
