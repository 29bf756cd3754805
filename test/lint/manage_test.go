package lint_test

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestResourcesAreChangedByManage verifies that only package manage changes topics, configs, ACLs, quotas and SCRAM users, so that no
// front end can miss its checks.
func TestResourcesAreChangedByManage(t *testing.T) {
	exempt := []string{
		"manage/",
		"cli/kafka/", "cli/adminclient/", // reproduce Java's retries and messages
		"registry/topiclog/", // creates the registry's own topic
	}
	request := regexp.MustCompile(`^kmsg\.(New|NewPtr)?((Create|Delete)(Topics|ACLs)|CreatePartitions|(Incremental)?AlterConfigs|` +
		`AlterClientQuotas|AlterUserSCRAMCredentials)Request$`)
	method := regexp.MustCompile(`^(Validate)?((Create|Delete)(Topics?|ACLs)|(Create|Update)Partitions|Alter(Topic|Broker)Configs(State)?|` +
		`AlterClientQuotas|AlterUserSCRAMs)$`)
	// Without type information, the methods of kadm are told from methods and fields of the same name by their receivers.
	allowed := regexp.MustCompile(`(\.(admin|manager)\(\)|\.manager|\bc\.Cluster|manage\.Cluster\{.*\}\)?|^p|^plan)$`)
	for _, s := range sources(t) {
		pkg := s.internalPackage()
		isClient := pkg != "" && !slices.Contains([]string{"api", "controller"}, pkg)
		if !isClient || s.test() || slices.ContainsFunc(exempt, func(prefix string) bool { return strings.HasPrefix(pkg+"/", prefix) }) {
			continue
		}
		for n := range ast.Preorder(s.syntax) {
			e, ok := n.(*ast.SelectorExpr)
			if ok && (request.MatchString(types.ExprString(e)) || method.MatchString(e.Sel.Name) && !allowed.MatchString(types.ExprString(e.X))) {
				t.Errorf("%s: use package manage instead of %s", s.at(e), types.ExprString(e))
			}
		}
	}
}

// TestCommandsCannotReachHTTPRequests follows the names in package console from Client. A type leads to its fields and all its methods.
func TestCommandsCannotReachHTTPRequests(t *testing.T) {
	uses := map[string][]string{}
	for _, s := range sources(t) {
		if s.internalPackage() != "console" || s.test() {
			continue
		}
		for n := range ast.Preorder(s.syntax) {
			switch n := n.(type) {
			case *ast.TypeSpec:
				uses[n.Name.Name] = append(uses[n.Name.Name], namesIn(n.Type)...)
			case *ast.FuncDecl:
				owner := n.Name.Name
				if n.Recv != nil {
					owner = namesIn(n.Recv)[0]
				}
				uses[owner] = append(uses[owner], namesIn(n)...)
			}
		}
	}
	delete(uses, "userViews") // refers to the server, but only the server's clusters have one
	paths := map[string]string{"NewClient": "NewClient"}
	for queue := []string{"NewClient"}; len(queue) > 0; queue = queue[1:] {
		for _, name := range uses[queue[0]] {
			if paths[name] == "" {
				paths[name] = paths[queue[0]] + " -> " + name
				queue = append(queue, name)
			}
		}
	}
	if paths["redriveJob"] == "" {
		t.Fatal("the search does not find the operations")
	}
	for _, name := range []string{"call", "Server", "http.Request"} {
		if paths[name] != "" {
			t.Errorf("a command can reach %s", paths[name])
		}
	}
}

// namesIn returns the identifiers that may refer to package-level declarations, and the qualified names.
func namesIn(root ast.Node) (names []string) {
	declared := map[*ast.Ident]bool{}
	local := map[string]bool{}
	_, isFunc := root.(*ast.FuncDecl)
	for n := range ast.Preorder(root) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			declared[n.Name] = true
		case *ast.Field:
			for _, name := range n.Names {
				declared[name] = true
				local[name.Name] = isFunc
			}
		case *ast.AssignStmt:
			for _, left := range n.Lhs {
				local[types.ExprString(left)] = true
			}
		case *ast.KeyValueExpr:
			if key, ok := n.Key.(*ast.Ident); ok {
				declared[key] = true
			}
		case *ast.SelectorExpr:
			declared[n.Sel] = true
			names = append(names, types.ExprString(n))
		case *ast.Ident:
			if !declared[n] && !local[n.Name] {
				names = append(names, n.Name)
			}
		}
	}
	return names
}
