// Package tasks tests brolga topic, group, acl, user, produce, consume and redrive through a shell, against brolga and, in the
// release check, against Apache Kafka. It also runs the examples in docs/use/cli.md. The tests have the integration build tag.
package tasks
