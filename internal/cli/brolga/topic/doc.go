// Package topic implements `brolga topic`, which lists, describes, creates, changes and deletes topics.
package topic
