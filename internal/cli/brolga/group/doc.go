// Package group implements `brolga group`, which lists, describes and deletes groups and changes their offsets.
package group
