//go:build integration

package helm

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// pod holds the fields of a Pod that the tests read.
type pod struct {
	Metadata struct {
		Name, UID, DeletionTimestamp string
		Labels                       map[string]string
	}
	Spec struct {
		NodeName, RestartPolicy string
		Containers              [1]struct {
			Ports []struct {
				Name          string
				ContainerPort int
			}
			LivenessProbe *struct {
				HTTPGet struct{ Scheme, Port, Path string }
			}
		}
	}
	Status struct {
		PodIP, HostIP     string
		ContainerStatuses [1]containerStatus
	}
}

type containerStatus struct {
	ContainerID      string
	Ready            bool
	State, LastState struct {
		Running    *struct{}
		Terminated *termination
	}
}

type termination struct {
	ContainerID string // "" if the container never started
	ExitCode    int
	Message     string // the end of the log, after a failure
}

func (p pod) container() containerStatus { return p.Status.ContainerStatuses[0] }
func (p pod) stopping() bool             { return p.Metadata.DeletionTimestamp != "" }

// probeLiveness sends the pod's liveness probe, on whose failure the kubelet would act only after a minute.
func (p pod) probeLiveness() error {
	spec := p.Spec.Containers[0]
	if spec.LivenessProbe == nil {
		return nil
	}
	probe := spec.LivenessProbe.HTTPGet
	// Like the kubelet, it does not verify certificates.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	client := &http.Client{Transport: transport, Timeout: 10 * time.Second}
	for _, port := range spec.Ports {
		if port.Name == probe.Port {
			_, err := httpGet(client, fmt.Sprintf("%s://%s:%d%s", probe.Scheme, p.Status.PodIP, port.ContainerPort, probe.Path))
			return err
		}
	}
	return fmt.Errorf("%s has no port %s for its liveness probe", p.Metadata.Name, probe.Port)
}

// pods returns the pods of the namespace by name.
func (c *namespace) pods() map[string]pod {
	c.Helper()
	var list struct{ Items []pod }
	c.check(c.call("GET", c.path("pods"), nil, &list))
	pods := map[string]pod{}
	for _, p := range list.Items {
		pods[p.Metadata.Name] = p
	}
	return pods
}

// pod returns a pod, or the zero value.
func (c *namespace) pod(name string) pod { return c.pods()[name] }

// awaitNoPod waits until no pod has a name that starts with prefix.
func (c *namespace) awaitNoPod(prefix string) {
	c.Helper()
	waittest.EventuallyEvery(c.T, pollInterval, func() error {
		for name := range c.pods() {
			if strings.HasPrefix(name, prefix) {
				return fmt.Errorf("pod %s still exists", name)
			}
		}
		return nil
	})
}

// podWatch fails the test if a server exits without having been told to, or with an error. Kubernetes would hide that by restarting it.
type podWatch struct {
	mu       sync.Mutex
	crashes  map[string]string // the first of each pod, by UID
	expected map[string]bool   // UIDs of the pods that may crash
	stopping map[string]bool   // UIDs
	onStop   func(pod)         // called once for each deleted pod
}

func watchPods(c *namespace) *podWatch {
	w := &podWatch{crashes: map[string]string{}, expected: map[string]bool{}, stopping: map[string]bool{}}
	ctx, cancel := context.WithCancel(context.Background())
	// Without a resource version, the watch waits for a progress notification that etcd 3.4 does not send.
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, apiURL+c.path("pods?watch=true&resourceVersion=0&timeoutSeconds=3600"), nil)
	var running sync.WaitGroup
	running.Go(func() {
		if err := w.follow(c.http.Transport, req); ctx.Err() == nil {
			c.Errorf("failed to watch the pods: %v", err)
		}
	})
	c.Cleanup(func() {
		cancel()
		running.Wait()
		for _, uid := range slices.Sorted(maps.Keys(w.crashes)) {
			if !w.expected[uid] {
				c.Error(w.crashes[uid])
			}
		}
	})
	return w
}

func (w *podWatch) follow(transport http.RoundTripper, req *http.Request) error {
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	events := json.NewDecoder(resp.Body)
	for {
		var event struct{ Object pod }
		if err := events.Decode(&event); err != nil {
			return err
		}
		if event.Object.Spec.RestartPolicy == "Always" {
			w.observe(event.Object)
		}
	}
}

func (w *podWatch) observe(p pod) {
	w.mu.Lock()
	defer w.mu.Unlock()
	uid := p.Metadata.UID
	for _, exit := range []*termination{p.container().LastState.Terminated, p.container().State.Terminated} {
		crashed := exit != nil && exit.ContainerID != "" && (exit.ExitCode != 0 || !p.stopping())
		if crashed && w.crashes[uid] == "" {
			w.crashes[uid] = fmt.Sprintf("%s exited with %d:\n%s", p.Metadata.Name, exit.ExitCode, exit.Message)
		}
	}
	if p.stopping() && !w.stopping[uid] {
		w.stopping[uid] = true
		if w.onStop != nil {
			w.onStop(p)
		}
	}
}

func (w *podWatch) setOnStop(f func(pod)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.onStop = f
}

// takeCrash returns the description of a new crash, or "". Its pod may go on crashing.
func (w *podWatch) takeCrash() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for uid, crash := range w.crashes {
		if !w.expected[uid] {
			w.expected[uid] = true
			return crash
		}
	}
	return ""
}
