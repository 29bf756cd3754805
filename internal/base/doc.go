// Package base contains general helpers, such as clocks, file systems, HTTP servers, logging and rate limits. They implement no part of
// the Kafka protocol, and import none of the other directories.
package base
