// Package clitest provides fixtures for the tests of the tools: a process environment, free ports,
// the built binary, and real and fake brokers. Only tests import it.
package clitest
