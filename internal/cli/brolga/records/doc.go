// Package records implements `brolga produce`, `brolga consume` and `brolga redrive`.
package records
