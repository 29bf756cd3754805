//go:build integration

package helm

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const (
	publishScript   = "scripts/publish-chart.sh"
	chartRepository = "brolga-io/charts/brolga"
)

func TestPublishedChartMatchesTheCheckout(t *testing.T) {
	r := startChartRegistry(t)
	version := r.find(chart+"/Chart.yaml", `appVersion: (.+)`)
	digest := strings.TrimSpace(r.must(r.publish(".", "push", version)))

	// The workflow attests this name and digest.
	r.find(".github/workflows/release.yml", `subject-name: ghcr\.io/(`+chartRepository+`)\n`)
	if r.must(r.get(chartRepository+"/manifests/"+digest)) != r.must(r.get(chartRepository+"/manifests/"+version)) {
		t.Errorf("%s is not the digest of the chart", digest)
	}
	r.wantRepositories(`["` + chartRepository + `"]`) // and not the image's
	r.wantImage(version, "--version", version)

	pulled := t.TempDir()
	r.helm("pull", r.url(), "--version", version, "--untar", "--untardir", pulled)
	r.must(run("", "diff", "-r", "--exclude", "Chart.yaml", chart, pulled+"/brolga")) // Helm reformats Chart.yaml
	if got, want := r.helm("show", "chart", pulled+"/brolga"), r.helm("show", "chart", chart); got != want {
		t.Errorf("the published Chart.yaml is\n%s\nwant\n%s", got, want)
	}
	if got, want := r.template(r.url(), "--version", version), r.template(chart); got != want {
		t.Errorf("the published chart renders\n%s\nwant\n%s", got, want)
	}
}

func TestPublishedPrereleaseIsNotTheDefault(t *testing.T) {
	r := startChartRegistry(t)
	for _, version := range []string{"1.2.0", "1.3.0-rc.1"} {
		r.must(r.publish(r.checkout(version, version), "push", version))
	}
	r.wantImage("1.2.0")
	r.wantImage("1.3.0-rc.1", "--version", "1.3.0-rc.1")
}

func TestPublishingFailsWithoutTheVersionOrALogin(t *testing.T) {
	r := startChartRegistry(t)
	for key, root := range map[string]string{"version": r.checkout("1.1.0", "1.2.0"), "appVersion": r.checkout("1.2.0", "1.2.0-dev")} {
		for _, action := range []string{"check", "push"} {
			if _, err := r.publish(root, action, "1.2.0"); err == nil || !strings.Contains(err.Error(), "Set "+key+" in") {
				t.Errorf("%s with another %s: got %v, want an error that names it", action, key, err)
			}
		}
	}
	root := r.checkout("1.2.0", "1.2.0")
	r.must(r.publish(root, "check", "1.2.0"))
	r.write(r.dir+"/config.json", "{}")
	if _, err := r.publish(root, "push", "1.2.0"); err == nil {
		t.Error("the script succeeded without a login")
	}
	r.wantRepositories("[]")
}

// chartRegistry is an OCI registry that requires a login. As in the release workflow, only Docker's configuration has the credentials.
type chartRegistry struct {
	*testing.T
	dir, address string
}

func startChartRegistry(t *testing.T) *chartRegistry {
	t.Helper()
	r := &chartRegistry{T: t, dir: t.TempDir(), address: fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))}
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	r.check(err)
	r.write(r.dir+"/htpasswd", "publisher:"+string(hash))
	login := base64.StdEncoding.EncodeToString([]byte("publisher:secret"))
	r.write(r.dir+"/config.json", fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, r.address, login))
	r.write(r.dir+"/registry.yml", fmt.Sprintf(`version: 0.1
storage: {inmemory: {}}
http: {addr: %q}
auth: {htpasswd: {realm: test, path: %q}}
`, r.address, r.dir+"/htpasswd"))

	server, err := proctest.StartLogged(exec.Command("bin/tools/registry/docker-registry", "serve", r.dir+"/registry.yml"), r.dir+"/log")
	if err != nil {
		t.Fatalf("failed to start the registry: %v; run make deps DEPS=registry", err)
	}
	t.Cleanup(server.Kill)
	waittest.Eventually(t, func() error {
		_, err := r.get("")
		return err
	})
	return r
}

func (r *chartRegistry) url() string { return "oci://" + r.address + "/" + chartRepository }

// get reads a path of the registry's API.
func (r *chartRegistry) get(path string) (string, error) {
	request, err := http.NewRequestWithContext(r.Context(), http.MethodGet, "http://"+r.address+"/v2/"+path, nil)
	r.check(err)
	request.SetBasicAuth("publisher", "secret")
	request.Header.Set("Accept", "application/vnd.oci.image.manifest.v1+json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("failed to get %s: %s", request.URL, response.Status)
	}
	body, err := io.ReadAll(response.Body)
	return strings.TrimSpace(string(body)), err
}

// run runs Helm or the script without the user's own logins and caches.
func (r *chartRegistry) run(words ...string) (string, error) {
	helm, err := filepath.Abs(tool(r.T, "helm"))
	r.check(err)
	command := []string{"env", "-i", "PATH=" + os.Getenv("PATH"), "HOME=" + r.dir, "DOCKER_CONFIG=" + r.dir}
	command = append(command, "HELM="+helm, "CHART_REGISTRY="+r.address)
	command = append(command, words...)
	return run("", append(command, "--plain-http")...)
}

func (r *chartRegistry) publish(root, action, version string) (string, error) {
	return r.run(filepath.Join(root, publishScript), action, "v"+version)
}

func (r *chartRegistry) helm(args ...string) string {
	r.Helper()
	return r.must(r.run(append([]string{tool(r.T, "helm")}, args...)...))
}

// template renders a chart with existing Secrets, because generated ones are random.
func (r *chartRegistry) template(source string, flags ...string) string {
	r.Helper()
	const secrets = "tls.existingSecret=tls,auth.existingSecret=auth,console.existingSecret=console"
	return r.helm(append([]string{"template", "brolga", source, "--set", secrets}, flags...)...)
}

// checkout copies the script and the chart, with other versions, and returns the root of the copy.
func (r *chartRegistry) checkout(version, appVersion string) string {
	root := r.TempDir()
	r.must(run("", "cp", "-r", "--parents", publishScript, chart, root))
	edits := fmt.Sprintf("s/^version: .*/version: %s/; s/^appVersion: .*/appVersion: %s/", version, appVersion)
	r.must(run("", "sed", "-i", edits, filepath.Join(root, chart, "Chart.yaml")))
	return root
}

// wantImage checks that the published chart runs the image that GoReleaser pushes for a version.
func (r *chartRegistry) wantImage(version string, flags ...string) {
	r.Helper()
	want := fmt.Sprintf(`image: "%s:%s"`, r.find(".goreleaser.yaml", `name_template: (\S+):\{\{ \.Version }}\n`), version)
	images := regexp.MustCompile(`\bimage: .+`).FindAllString(r.template(r.url(), flags...), -1)
	if len(images) == 0 {
		r.Error("the chart has no images")
	}
	for _, got := range images {
		if got != want {
			r.Errorf("the chart has %s, want %s", got, want)
		}
	}
}

func (r *chartRegistry) wantRepositories(list string) {
	r.Helper()
	if got := r.must(r.get("_catalog")); got != `{"repositories":`+list+`}` {
		r.Errorf("the registry has %s, want %s", got, list)
	}
}

// find returns the first group of a pattern that the file must match.
func (r *chartRegistry) find(path, pattern string) string {
	r.Helper()
	text, err := os.ReadFile(path)
	r.check(err)
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if match == nil {
		r.Fatalf("%s does not match %s", path, pattern)
	}
	return string(match[1])
}

func (r *chartRegistry) write(path, text string) {
	r.Helper()
	r.check(os.WriteFile(path, []byte(text), 0o600))
}

func (r *chartRegistry) must(output string, err error) string {
	r.Helper()
	r.check(err)
	return output
}

func (r *chartRegistry) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}
