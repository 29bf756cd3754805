// Package wording provides helpers for building user-facing text, and is the one place that escapes and quotes text from clients.
package wording
