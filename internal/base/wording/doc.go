// Package wording provides helpers for building user-facing text.
package wording
