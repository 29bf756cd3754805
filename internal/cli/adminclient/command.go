package adminclient

import (
	"os"
	"path/filepath"
)

// BrolgaCommand returns the command for a brolga subcommand, using the path of the running binary.
func BrolgaCommand(name string) string {
	if self := os.Args[0]; filepath.Base(self) == "brolga" {
		return self + " " + name
	}
	return "brolga " + name
}
