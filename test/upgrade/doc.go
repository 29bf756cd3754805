// Package upgrade upgrades clusters of earlier releases to the built executable and back, node
// by node and under load.
//
// Invariants: releases.txt lists the earlier releases, which scripts/build-commit.sh builds once.
// Afterwards every acknowledged record exists once and in order.
//
// It deliberately uses earlier releases only in the way that an operator would.
package upgrade
