// Package user implements `brolga user`, which manages SCRAM users.
package user
