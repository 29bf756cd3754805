// Package flagtype has the flag types of the native commands: numbers, choices, times and lists of partitions.
package flagtype
