// Package config implements `brolga config`, which shows the effective configuration of a node.
package config
