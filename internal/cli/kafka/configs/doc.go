// Package configs implements kafka-configs, which describes and alters configs, client quotas and
// SCRAM credentials.
package configs
