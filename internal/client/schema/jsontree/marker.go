package jsontree

import "fmt"

// Marker starts a string that is shown in place of a value that JSON cannot represent. The reason follows it.
const Marker = "@undecodable: "

// MarkInvalidUTF8 returns the marker for a string that is not valid UTF-8.
func MarkInvalidUTF8(s string) string { return fmt.Sprintf(Marker+"invalid UTF-8 in %q", s) }
