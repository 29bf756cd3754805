// Package members forms a large consumer group of real clients, and measures what it costs the broker.
package members
