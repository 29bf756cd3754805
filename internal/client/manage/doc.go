// Package manage has the administrative operations that the console and the native commands share: those on topics, groups and their
// offsets, configs, ACLs and users. Validation, warnings, dry runs and the equivalent command line therefore exist once.
//
// An [Operation] reads the snapshots of package monitor/sampler, and changes resources with package manage/resources. The console
// creates one for each request. A command uses a [Client], which loads what each operation needs, and also reads and writes with
// package records. DESIGN.md explains the difference. The files named *_types.go have the requests and results (see package jsontype).
//
// An Operation uses only the connections of its Manager, so the brokers authorize each request as the caller.
package manage
