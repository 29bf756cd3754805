// Package models checks the Promela models in internal/broker/replica/models with Spin. Each model must have no counterexample, and must
// have one as soon as any of its WITHOUT_ options removes a rule. Run it with make release-check PART=models.
package models
