package kubernetes

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/launch/container"
)

const (
	// accountDir is where Kubernetes mounts the credentials of the pod's service account.
	accountDir = "/var/run/secrets/kubernetes.io/serviceaccount"
	// maxObjectBytes exceeds the size of any object that the API server stores.
	maxObjectBytes = 8 << 20
)

// apiClient reads objects from the Kubernetes API. Two GET requests do not justify the size of client-go.
type apiClient struct {
	base, dir string
	http      *http.Client
}

func newAPIClient(env container.Environ, dir string) (*apiClient, error) {
	host, port := env["KUBERNETES_SERVICE_HOST"], env["KUBERNETES_SERVICE_PORT"]
	if host == "" || port == "" {
		return nil, errors.New("KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set")
	}

	roots, err := readRoots(filepath.Join(dir, "ca.crt"))
	if err != nil {
		return nil, fmt.Errorf("the service account token is not mounted: %w", err)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	return &apiClient{base: "https://" + net.JoinHostPort(host, port), dir: dir, http: web.NewClient(transport, 0, web.FollowReads)}, nil
}

// get decodes the object at path. It reads the token each time, because Kubernetes rotates it.
func (a *apiClient) get(ctx context.Context, path string, object any) error {
	token, err := os.ReadFile(filepath.Join(a.dir, "token"))
	if err != nil {
		return err
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, a.base+path, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))

	resp, err := a.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	body := json.NewDecoder(io.LimitReader(resp.Body, maxObjectBytes))
	if resp.StatusCode != http.StatusOK {
		var status struct{ Message string }
		_ = body.Decode(&status) // the status code is enough if there is no message
		return fmt.Errorf("GET %s: %s: %s", path, resp.Status, status.Message)
	}
	return body.Decode(object)
}

// nodeLabel returns the value of a node's label, or a permanentError if the node does not have it.
func (a *apiClient) nodeLabel(ctx context.Context, name, label string) (string, error) {
	var node struct {
		Metadata struct{ Labels map[string]string }
	}
	if err := a.get(ctx, "/api/v1/nodes/"+url.PathEscape(name), &node); err != nil {
		return "", err
	}
	if value := node.Metadata.Labels[label]; value != "" {
		return value, nil
	}
	return "", permanentError{fmt.Errorf("the Kubernetes node %s has no label %s: label the node, or correct rack.topologyKey", name, label)}
}

// loadBalancerHost returns the address that has been assigned to a Service in the pod's namespace.
func (a *apiClient) loadBalancerHost(ctx context.Context, name string) (string, error) {
	namespace, err := os.ReadFile(filepath.Join(a.dir, "namespace"))
	if err != nil {
		return "", err
	}

	var service struct {
		Status struct {
			LoadBalancer struct {
				Ingress []struct{ Hostname, IP string }
			}
		}
	}
	if err := a.get(ctx, "/api/v1/namespaces/"+strings.TrimSpace(string(namespace))+"/services/"+name, &service); err != nil {
		return "", err
	}

	for _, ingress := range service.Status.LoadBalancer.Ingress {
		if host := cmp.Or(ingress.Hostname, ingress.IP); host != "" {
			return host, nil
		}
	}
	return "", fmt.Errorf("the Service %s has no external address yet", name)
}
