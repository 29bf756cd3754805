// Package acl implements `brolga acl`, which lists, creates and deletes ACLs.
package acl
