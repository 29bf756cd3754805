// Command gen generates the OpenAPI document and the TypeScript types from the route table. It is run by go generate in
// internal/service/console.
package main

import (
	"fmt"
	"os"

	"github.com/brolga-io/brolga/internal/service/console"
	"github.com/brolga-io/brolga/internal/service/console/spec"
)

func main() {
	if err := write(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func write() error {
	root, routes := console.Spec()
	openapi, err := spec.OpenAPI(root, routes)
	if err != nil {
		return err
	}
	if err := os.WriteFile("../../../docs/reference/console-openapi.json", openapi, 0o644); err != nil {
		return err
	}
	return os.WriteFile("ui/src/api/types.ts", spec.TypeScript(root, routes), 0o644)
}
