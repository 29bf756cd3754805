// Package backup implements the commands that use the object store: brolga backup, brolga restore, and the tiered storage
// subcommands of brolga storage (check, status, claim and accept-loss).
package backup
