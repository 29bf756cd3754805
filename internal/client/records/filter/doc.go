// Package filter implements a small expression language for selecting records:
//
//	key == "my key"
//	value.user.id == 9007199254740993 && headers.trace startsWith "a"
//	partition in [1, 2] and timestamp >= "2026-11-23T10:00:00Z"
//	value.items[*].price > 9.99 or not has(value.error)
//	value matches "^a.*z$"        "some text anywhere"
//
// The fields are key, value, headers, partition, offset, timestamp and topic. The key, the value and a header can be
// followed by a JSON path made of .name, ["any name"], [0], and [*] for any element. The operators, from lowest to
// highest precedence, are || (or), && (and), ! (not), and the comparisons == != < <= > >= in contains startsWith
// endsWith matches. The functions are has(path), size(x) and lower(x). A bare string is a case-insensitive search of
// the key, value and headers. Numbers are compared exactly, and a numeric string equals the corresponding number. A
// comparison with a missing field is false, except for == null and !=. Two times are compared as instants.
//
// Evaluation time is proportional to the length of the program and the size of the record: there are no loops or
// variables, regular expressions use RE2, and nesting is limited in both the expression and the JSON. A program can
// access nothing but the record, and never modifies it.
//
// A Program is immutable and safe for concurrent use.
package filter
