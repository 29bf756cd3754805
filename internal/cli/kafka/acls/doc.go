// Package acls implements kafka-acls, which lists, adds and removes access control entries.
package acls
