// Package apply manages the topics, groups, configs, users, roles, ACLs, quotas and schemas of a cluster from YAML files. It
// implements `brolga apply`, `diff` and `export`, and seeds containers, test brokers and the Helm chart's clusters. It is
// a Kafka protocol client, so everything except roles also works with Apache Kafka. docs/use/apply.md describes the file.
//
// A Loader validates a file without a cluster. NewPlan compares it with a cluster, which validates the changes without
// making them, and Plan.Execute makes them. Each kind of resource has a source file with its parser, planner and exporter.
// Package manage/resources sends the changes and determines their risks.
//
// # Invariants
//
//   - NewPlan changes nothing, and returns a plan only if it found no problem anywhere in the file.
//   - A plan deletes only the kinds of resources in Options.Prune. A change that deletes something, or that lets the
//     brokers discard records, has a Risk.
//   - Execute succeeds only after it has read the cluster again and found no difference.
//   - A Loader reads only the files below the directory of a YAML file, and those that its options allow.
//   - Passwords never appear in a plan, an error or an export.
//
// # Concurrency
//
// A File is immutable. A Plan is not safe for concurrent use.
package apply
