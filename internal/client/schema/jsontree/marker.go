package jsontree

import "strconv"

// Marker starts a string that is shown in place of a value that JSON cannot represent. The reason follows it.
const Marker = "@undecodable: "

// InvalidUTF8 starts the result of MarkInvalidUTF8.
const InvalidUTF8 = Marker + "invalid UTF-8 in "

// MarkInvalidUTF8 returns the marker for a string that is not valid UTF-8.
func MarkInvalidUTF8(s string) string { return InvalidUTF8 + strconv.Quote(s) }
