//go:build integration

package compat

import (
	"testing"

	"github.com/brolga-io/brolga/test/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
