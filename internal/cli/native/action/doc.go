// Package action runs a native command against a cluster. It validates the flags, connects, shows the plan of a change, asks for
// confirmation and reports the outcome.
//
// The operations and their safety checks come from manage.Client. Each command defines its own JSON documents,
// because the console's have offsets as strings and sampled values that a single call cannot know.
package action
