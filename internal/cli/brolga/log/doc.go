// Package log implements `brolga log`, which gives up the unreadable records of a stopped node.
package log
