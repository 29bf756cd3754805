// Package commands tests brolga topic, group, acl, user, produce, consume and redrive through a shell, against brolga and, in the
// release check, against Apache Kafka. It also runs the examples in docs/use/cli.md and docs/use/how-do-i.md, and provokes the
// errors in docs/reference/client-errors.md. The tests have the integration build tag.
package commands
