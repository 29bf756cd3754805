// Package records implements `brolga produce`, `brolga consume`, `brolga work` and `brolga redrive`.
package records
