//go:build integration

package helm

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// image has its own tag, so that these tests do not replace the image of other tests.
const image = "brolga/brolga:helm-test"

// zones is the number of Kubernetes nodes. Node i is in zone-i and has the address 192.0.2.(10+i).
const zones = 3

// pod holds the fields of a Pod that the kubelet implements.
type pod struct {
	Metadata struct {
		Name, UID, DeletionTimestamp string
		Labels                       map[string]string
	}
	Spec struct {
		Subdomain, ServiceAccountName, RestartPolicy string
		SecurityContext                              struct{ RunAsUser, RunAsGroup, FSGroup int }
		Volumes                                      []volume
		Containers                                   []struct {
			Image         string
			Command, Args []string
			Env           []struct {
				Name, Value string
				ValueFrom   struct {
					FieldRef     struct{ FieldPath string }
					SecretKeyRef *struct{ Name, Key string }
				}
			}
			Ports []struct {
				Name          string
				ContainerPort int
			}
			VolumeMounts                  []struct{ Name, MountPath string }
			ReadinessProbe, LivenessProbe *probe
			SecurityContext               struct{ ReadOnlyRootFilesystem bool }
		}
	}
}

type probe struct {
	HTTPGet          struct{ Path, Port, Scheme string }
	FailureThreshold int
}

type volume struct {
	Name                  string
	EmptyDir              *struct{}
	PersistentVolumeClaim *struct{ ClaimName string }
	Projected             *struct{ Sources []volume }
	Secret, ConfigMap     *struct {
		Name, SecretName string
		Optional         bool
		Items            []struct{ Key, Path string }
	}
	ServiceAccountToken *struct{ Path string }
	DownwardAPI         *struct{}
}

// kubelet runs the pods of a namespace as Docker containers on their own network.
type kubelet struct {
	*controlPlane
	gateway, apiPort string // where containers reach the API server

	mu        sync.Mutex
	running   map[string]*container // by pod name
	logs      map[string]string     // of exited containers, by pod name
	crashes   []string
	beforeEnd func(pod string) // called before a deleted pod is stopped
}

// container is a running pod.
type container struct {
	id, ip string
	names  []string // in DNS
	ports  []string
	ready  bool
}

func startKubelet(c *controlPlane) *kubelet {
	c.Helper()
	_, err := run("", "env", "IMAGE="+image, "scripts/docker.sh", "start")
	c.check(err)
	c.startControllers()
	k := &kubelet{controlPlane: c, running: map[string]*container{}, logs: map[string]string{}}
	for i := range zones {
		labels := object{"topology.kubernetes.io/zone": fmt.Sprint("zone-", i)}
		c.check(c.call("POST", "/api/v1/nodes", object{"metadata": object{"name": fmt.Sprint("node-", i), "labels": labels}}, nil))
	}
	_, err = run("", "docker", "network", "create", c.namespace)
	c.check(err)
	c.Cleanup(func() { run("", "docker", "network", "rm", c.namespace) })
	gateway, err := run("", "docker", "network", "inspect", "--format", "{{(index .IPAM.Config 0).Gateway}}", c.namespace)
	c.check(err)
	k.gateway = strings.TrimSpace(gateway)
	k.forwardAPI()

	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	all.Go(func() { k.watch(ctx, &all) })
	c.Cleanup(func() {
		cancel()
		all.Wait()
		for _, crash := range k.crashes {
			c.Error(crash)
		}
		for _, name := range slices.Sorted(maps.Keys(k.logs)) {
			if c.Failed() {
				c.Logf("%s:\n%s", name, tail(k.logs[name], 40))
			}
		}
	})
	return k
}

// forwardAPI makes the API server reachable from the containers' network.
func (k *kubelet) forwardAPI() {
	l, err := net.Listen("tcp", k.gateway+":0")
	k.check(err)
	k.Cleanup(func() { l.Close() })
	_, k.apiPort, _ = net.SplitHostPort(l.Addr().String())
	relay := func(to, from net.Conn) {
		io.Copy(to, from)
		to.Close()
	}
	go func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			if out, err := net.Dial("tcp", k.address); err == nil {
				go relay(in, out)
				go relay(out, in)
			}
		}
	}()
}

func pause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(500 * time.Millisecond):
		return true
	}
}

// watch starts a goroutine for each new pod, and notifies it when the pod is deleted.
func (k *kubelet) watch(ctx context.Context, all *sync.WaitGroup) {
	deleted := map[string]func(){}
	for pause(ctx) {
		var list struct{ Items []pod }
		if k.call("GET", k.path("pods"), nil, &list) != nil {
			continue
		}
		for _, p := range list.Items {
			if deleted[p.Metadata.UID] == nil {
				alive, end := context.WithCancel(ctx)
				deleted[p.Metadata.UID] = end
				all.Go(func() { k.runPod(ctx, alive, p) })
			}
			if p.Metadata.DeletionTimestamp != "" {
				deleted[p.Metadata.UID]()
			}
		}
	}
}

// runPod runs a pod until it completes or alive ends. Any exit of a node's container fails the test.
func (k *kubelet) runPod(ctx, alive context.Context, p pod) {
	name, path := p.Metadata.Name, k.path("pods/"+p.Metadata.Name)
	ordinal, _ := strconv.Atoi(p.Metadata.Labels["apps.kubernetes.io/pod-index"])
	node := ordinal % zones
	k.call("POST", path+"/binding", object{"metadata": object{"name": name}, "target": object{"name": fmt.Sprint("node-", node)}}, nil)
	defer func() {
		<-alive.Done()
		k.call("DELETE", path, object{"gracePeriodSeconds": 0, "preconditions": object{"uid": p.Metadata.UID}}, nil)
	}()
	c, err := k.startContainer(p, node)
	for ; err != nil; c, err = k.startContainer(p, node) { // a volume may not exist yet
		k.locked(func() { k.logs[name] = err.Error() })
		if !pause(alive) {
			return
		}
	}
	k.locked(func() { k.running[name] = c })
	k.report(p, "Running", false)
	running, exited := context.WithCancel(alive)
	exit := make(chan string, 1)
	go func() {
		code, _ := run("", "docker", "wait", c.id)
		exit <- strings.TrimSpace(code)
		exited()
	}()
	k.runProbes(running, p, c)
	stopped := alive.Err() != nil
	if stopped {
		var before func(string)
		k.locked(func() { before, c.ready = k.beforeEnd, false })
		if before != nil && ctx.Err() == nil {
			before(name)
		}
		run("", "docker", "stop", c.id)
	}
	code := <-exit
	logs, _ := run("", "sh", "-c", "docker logs "+c.id+" 2>&1")
	run("", "docker", "rm", "--force", "--volumes", c.id)
	k.locked(func() {
		delete(k.running, name)
		k.logs[name] = logs
		if p.Spec.RestartPolicy == "Always" && (!stopped || code != "0") {
			k.crashes = append(k.crashes, fmt.Sprintf("%s exited with %s:\n%s", name, code, tail(logs, 20)))
		}
	})
	if p.Spec.RestartPolicy == "Never" {
		k.report(p, map[bool]string{true: "Succeeded", false: "Failed"}[code == "0"], false)
	}
}

func (k *kubelet) locked(f func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	f()
}

// runProbes reports changes of the pod's readiness until ctx ends.
func (k *kubelet) runProbes(ctx context.Context, p pod, c *container) {
	spec := p.Spec.Containers[0]
	// Like a real kubelet, it does not verify certificates.
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	get := func(probe *probe) error {
		for _, port := range spec.Ports {
			if port.Name == probe.HTTPGet.Port {
				_, err := httpGet(client, fmt.Sprintf("%s://%s:%d%s", probe.HTTPGet.Scheme, c.ip, port.ContainerPort, probe.HTTPGet.Path))
				return err
			}
		}
		return errors.New("no such port")
	}
	for failures, reported := 0, false; pause(ctx); {
		if spec.ReadinessProbe == nil {
			continue
		}
		if failures++; get(spec.ReadinessProbe) == nil && get(spec.LivenessProbe) == nil {
			failures = 0
		}
		if ready := failures == 0 || reported && failures < spec.ReadinessProbe.FailureThreshold; ready != reported {
			reported = ready
			k.report(p, "Running", ready)
			k.locked(func() { c.ready = ready })
		}
	}
}

func httpGet(client *http.Client, url string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	resp, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", url, resp.Status, body)
	}
	return string(body), err
}

func (k *kubelet) report(p pod, phase string, ready bool) {
	condition := object{"type": "Ready", "status": map[bool]string{true: "True", false: "False"}[ready], "lastTransitionTime": time.Now()}
	status := object{"phase": phase, "conditions": []object{condition}}
	if ip := k.container(p.Metadata.Name).ip; ip != "" {
		status["podIP"], status["podIPs"] = ip, []object{{"ip": ip}}
	}
	k.call("PATCH", k.path("pods/"+p.Metadata.Name+"/status"), object{"status": status}, nil)
}

// startContainer runs the pod's command with its environment, volumes, user and DNS names.
func (k *kubelet) startContainer(p pod, node int) (*container, error) {
	spec, user := p.Spec.Containers[0], p.Spec.SecurityContext
	words := []string{"docker", "run", "--detach", "--hostname", p.Metadata.Name, "--network", k.namespace, "--no-healthcheck",
		"--user", fmt.Sprintf("%d:%d", user.RunAsUser, user.RunAsGroup), "--group-add", strconv.Itoa(user.FSGroup),
		"--cap-drop", "ALL", "--security-opt", "no-new-privileges", fmt.Sprint("--read-only=", spec.SecurityContext.ReadOnlyRootFilesystem),
		"--add-host", "kubernetes.default.svc:" + k.gateway,
		"--env", "KUBERNETES_SERVICE_HOST=kubernetes.default.svc", "--env", "KUBERNETES_SERVICE_PORT=" + k.apiPort}
	names, err := k.dnsNames(p)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		words = append(words, "--network-alias", name)
	}
	fields := map[string]string{
		"metadata.name": p.Metadata.Name, "spec.nodeName": fmt.Sprint("node-", node), "status.hostIP": fmt.Sprint("192.0.2.", 10+node),
	}
	references := []string{"$$", "$"}
	for _, e := range spec.Env {
		value := cmp.Or(strings.NewReplacer(references...).Replace(e.Value), fields[e.ValueFrom.FieldRef.FieldPath])
		if ref := e.ValueFrom.SecretKeyRef; ref != nil {
			var secret struct{ Data map[string][]byte }
			if err := k.call("GET", k.path("secrets/"+ref.Name), nil, &secret); err != nil {
				return nil, err
			}
			value = string(secret.Data[ref.Key])
		}
		words, references = append(words, "--env", e.Name+"="+value), append(references, "$("+e.Name+")", value)
	}
	for _, m := range spec.VolumeMounts {
		i := slices.IndexFunc(p.Spec.Volumes, func(v volume) bool { return v.Name == m.Name })
		option, err := k.mount(p, p.Spec.Volumes[i], m.MountPath)
		if err != nil {
			return nil, err
		}
		words = append(words, option)
	}
	words = append(words, "--entrypoint", spec.Command[0], spec.Image)
	for _, word := range slices.Concat(spec.Command[1:], spec.Args) {
		words = append(words, strings.NewReplacer(references...).Replace(word))
	}
	id, err := run("", words...)
	if err != nil {
		return nil, err
	}
	id = strings.TrimSpace(id)
	ip, _ := run("", "docker", "inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", id)
	c := &container{id: id, ip: strings.TrimSpace(ip), names: names}
	for _, port := range spec.Ports {
		c.ports = append(c.ports, strconv.Itoa(port.ContainerPort))
	}
	return c, nil
}

// dnsNames returns the names of the Services that select a pod, and the pod's own name in its headless Service.
func (k *kubelet) dnsNames(p pod) (names []string, err error) {
	var list struct {
		Items []struct {
			Metadata struct{ Name string }
			Spec     struct{ Selector map[string]string }
		}
	}
	err = k.call("GET", k.path("services"), nil, &list)
	for _, s := range list.Items {
		selected := maps.Clone(p.Metadata.Labels)
		if maps.Copy(selected, s.Spec.Selector); !maps.Equal(selected, p.Metadata.Labels) {
			continue
		}
		names = append(names, s.Metadata.Name, k.fqdn(s.Metadata.Name))
		if s.Metadata.Name == p.Spec.Subdomain {
			names = append(names, k.fqdn(p.Metadata.Name+"."+s.Metadata.Name), p.Metadata.Name+"."+s.Metadata.Name)
		}
	}
	return names, err
}

func (c *controlPlane) fqdn(service string) string {
	return service + "." + c.namespace + ".svc.cluster.local"
}

// mount prepares a volume and returns the Docker option that mounts it.
func (k *kubelet) mount(p pod, v volume, path string) (string, error) {
	switch {
	case v.EmptyDir != nil:
		dir := k.file(p.Metadata.UID + "-" + v.Name)
		return "--volume=" + dir + ":" + path, errors.Join(os.MkdirAll(dir, 0o777), os.Chmod(dir, 0o777))
	case v.PersistentVolumeClaim != nil:
		// Like a new ext4 volume, it belongs to root and is writable only through fsGroup.
		var claim pod
		if err := k.call("GET", k.path("persistentvolumeclaims/"+v.PersistentVolumeClaim.ClaimName), nil, &claim); err != nil {
			return "", err
		}
		k.call("PATCH", k.path("persistentvolumeclaims/"+claim.Metadata.Name+"/status"), object{"status": object{"phase": "Bound"}}, nil)
		dir := k.file(claim.Metadata.UID)
		return "--volume=" + dir + ":" + path, errors.Join(os.MkdirAll(dir+"/lost+found", 0o700),
			os.Chown(dir, 0, p.Spec.SecurityContext.FSGroup), os.Chmod(dir, 0o775|os.ModeSetgid))
	}
	files, dir := map[string][]byte{}, k.file(p.Metadata.UID+"-"+v.Name)
	err := errors.Join(os.MkdirAll(dir, 0o755), k.project(p, v, files))
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	return "--volume=" + dir + ":" + path + ":ro", err
}

// project adds the files of a volume that Kubernetes populates.
func (k *kubelet) project(p pod, v volume, files map[string][]byte) (err error) {
	var secret struct{ Data map[string][]byte }
	switch {
	case v.Projected != nil:
		for _, source := range v.Projected.Sources {
			err = errors.Join(err, k.project(p, source, files))
		}
		return err
	case v.DownwardAPI != nil:
		files["namespace"] = []byte(k.namespace)
		return nil
	case v.ServiceAccountToken != nil:
		var issued struct{ Status struct{ Token string } }
		err = k.call("POST", k.path("serviceaccounts/"+p.Spec.ServiceAccountName+"/token"), object{"spec": object{}}, &issued)
		files[v.ServiceAccountToken.Path] = []byte(issued.Status.Token)
		return err
	case v.Secret != nil:
		err = k.call("GET", k.path("secrets/"+cmp.Or(v.Secret.SecretName, v.Secret.Name)), nil, &secret)
	default:
		var configMap struct{ Data map[string]string }
		err = k.call("GET", k.path("configmaps/"+v.ConfigMap.Name), nil, &configMap)
		secret.Data = map[string][]byte{}
		for key, text := range configMap.Data {
			secret.Data[key] = []byte(text)
		}
	}
	source := cmp.Or(v.Secret, v.ConfigMap)
	if source.Items == nil {
		maps.Copy(files, secret.Data)
	}
	for _, item := range source.Items {
		if files[item.Path] = secret.Data[item.Key]; files[item.Path] == nil {
			err = errors.Join(err, fmt.Errorf("the volume %s has no key %s", v.Name, item.Key))
		}
	}
	if source.Optional {
		return nil
	}
	return err
}

// container returns a copy of a running pod's state, or the zero value.
func (k *kubelet) container(pod string) (c container) {
	k.locked(func() {
		if running := k.running[pod]; running != nil {
			c = *running
		}
	})
	return c
}

// dial connects to a name in the cluster's DNS.
func (k *kubelet) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address)
	ip := ""
	k.locked(func() {
		for _, c := range k.running {
			if slices.Contains(c.names, host) && slices.Contains(c.ports, port) && (ip == "" || c.ready) {
				ip = c.ip
			}
		}
	})
	if ip == "" {
		return nil, &net.OpError{Op: "dial", Net: network, Err: &net.DNSError{Name: host, Err: "no such host", IsNotFound: true}}
	}
	return (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, network, net.JoinHostPort(ip, port))
}
