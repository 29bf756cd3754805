// Package tasks implements the commands for everyday tasks: brolga topic, group, acl, user, produce, consume and redrive.
//
// The commands parse flags and format results. The operations and their safety checks are the console's, through
// console.Client. The JSON documents are defined here, because the console's have offsets as strings and sampled values that a
// command cannot know.
package tasks
