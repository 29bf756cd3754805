// Package serde converts the keys, values and headers of records to text, for all formats that need
// no schema. The record list, live tail, search, columns and export all use its output, so any value
// that is displayed can also be searched for.
//
// Structured formats are converted to JSON, which lets filter expressions address their fields. To
// add a format, implement [Deserializer] and return it from [Lookup].
//
// Input is untrusted. Nesting depth, input size and output size are limited, and a length field in
// the input never causes an allocation. All deserializers are safe for concurrent use.
package serde
