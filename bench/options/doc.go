// Package options parses what the subcommands of bench share on their command lines: the common flags, and the names that select rows.
package options
