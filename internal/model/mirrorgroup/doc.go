// Package mirrorgroup has what a mirror records about the groups of its source, and the rules for applying it that a promotion, a failover
// and the restore of a standby's backup share. See internal/broker/mirror/DESIGN.md.
package mirrorgroup
