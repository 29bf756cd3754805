// Package role implements `brolga role`, which manages the members of roles and explains authorization decisions.
package role
