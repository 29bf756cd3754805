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
		"client/manage/",
		"cli/kafka/", "cli/adminclient/", // reproduce Java's retries and messages
		"service/registry/topiclog/", // creates the registry's own topic
	}
	request := regexp.MustCompile(`^kmsg\.(New|NewPtr)?((Create|Delete)(Topics|ACLs)|CreatePartitions|(Incremental)?AlterConfigs|` +
		`AlterClientQuotas|AlterUserSCRAMCredentials)Request$`)
	method := regexp.MustCompile(`^(Validate)?((Create|Delete)(Topics?|ACLs)|(Create|Update)Partitions|Alter(Topic|Broker)Configs(State)?|` +
		`AlterClientQuotas|AlterUserSCRAMs)$`)
	// Without type information, the methods of kadm are told from methods and fields of the same name by their receivers.
	allowed := regexp.MustCompile(`(\.(admin|manager|Resources)\(\)|\.manager|\bc\.Cluster|resources\.Admin\{.*\}\)?|^p|^plan)$`)
	for _, s := range sources(t) {
		pkg := s.internalPackage()
		isClient := pkg != "" && !slices.Contains([]string{"broker/api", "broker/controller", "broker/node", "broker/cluster/membership"}, pkg)
		if !isClient || s.test() || slices.ContainsFunc(exempt, func(prefix string) bool { return strings.HasPrefix(pkg+"/", prefix) }) {
			continue
		}
		for n := range ast.Preorder(s.syntax) {
			e, ok := n.(*ast.SelectorExpr)
			if !ok {
				continue
			}
			receiver := types.ExprString(e.X)
			isOperation := pkg == "service/console" && (receiver == "c" || receiver == "(*call)") // embeds a manage.Operation
			if request.MatchString(types.ExprString(e)) || (method.MatchString(e.Sel.Name) && !allowed.MatchString(receiver) && !isOperation) {
				t.Errorf("%s: use package manage instead of %s", s.at(e), types.ExprString(e))
			}
		}
	}
}

// TestSharedCodeServesNoHTTPRequests verifies that the code that the commands share with the console cannot depend on an HTTP request.
func TestSharedCodeServesNoHTTPRequests(t *testing.T) {
	for _, s := range sources(t) {
		if pkg := s.internalPackage(); (pkg != "client/manage" && pkg != "client/records") || s.test() {
			continue
		}
		for n := range ast.Preorder(s.syntax) {
			if e, ok := n.(*ast.SelectorExpr); ok && slices.Contains([]string{"http.Request", "http.ResponseWriter"}, types.ExprString(e)) {
				t.Errorf("%s: %s belongs in the console", s.at(e), types.ExprString(e))
			}
		}
	}
}
