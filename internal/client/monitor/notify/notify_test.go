package notify

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

const (
	secretPath = "/services/SECRET"
	interval   = 15 * time.Second
)

// world is a cluster of three brokers with a simulated clock, its consoles and a receiver.
type world struct {
	t        *testing.T
	url      string
	start    time.Time
	now      time.Time
	consoles map[int32]*Notifier // by broker; 0 is a standalone one

	// The faults of the cluster.
	down, outOfSync, fullDisks, laggingVoters []int32
	noQuorum                                  bool
	groups                                    []health.Group
	failedConnectors                          []string
	denied                                    bool // the console may not describe the cluster

	mu         sync.Mutex
	status     int // of the receiver's responses
	retryAfter string
	attempts   int
	messages   []message
	log        []string // such as "5m0s firing broker_down [broker 2]"
}

// newWorld starts a console on each of the brokers in turn, or a standalone one if there are none.
func newWorld(t *testing.T, brokers ...int32) *world {
	w := &world{t: t, now: time.Unix(1_800_000_000, 0), consoles: map[int32]*Notifier{}, status: http.StatusOK}
	receiver := httptest.NewServer(w)
	t.Cleanup(receiver.Close)
	w.url = receiver.URL + secretPath

	if len(brokers) == 0 {
		brokers = []int32{0}
	}
	for _, id := range brokers {
		w.startConsole(id, w.url)
		w.pass(interval)
	}
	w.start = w.now
	return w
}

func (w *world) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.attempts++
	var m message
	if err := json.NewDecoder(request.Body).Decode(&m); err != nil || request.URL.Path != secretPath {
		response.WriteHeader(http.StatusNotFound)
		return
	}

	response.Header().Set("Retry-After", w.retryAfter)
	response.WriteHeader(w.status)
	if w.status == http.StatusOK {
		w.messages = append(w.messages, m)
		var resources []string
		for _, resource := range m.Resources[:min(len(m.Resources), 2)] {
			resources = append(resources, resource.Kind+" "+resource.Name)
		}
		w.log = append(w.log, fmt.Sprint(w.now.Sub(w.start), " ", m.Status, " ", m.Finding, " ", resources))
	}
}

func (w *world) startConsole(id int32, url string) {
	host := &id
	if id == 0 {
		host = nil
	}
	console, err := New(url, "auto", "prod", host)
	if err != nil {
		w.t.Fatal(err)
	}
	w.consoles[id] = console
}

func (w *world) kill(id int32) {
	w.down = append(w.down, id)
	delete(w.consoles, id)
}

func (w *world) revive(id int32) {
	w.down = slices.DeleteFunc(w.down, func(down int32) bool { return down == id })
	if w.consoles[0] == nil {
		w.startConsole(id, w.url)
	}
}

func (w *world) respondWith(status int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status = status
}

// pass lets every console take a sample now and then at each interval, until d has passed.
func (w *world) pass(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); {
		for id := range int32(4) {
			if console := w.consoles[id]; console != nil {
				console.process(w.t.Context(), w.sample(), slog.New(slog.DiscardHandler))
			}
		}
		w.mu.Lock()
		w.now = w.now.Add(interval)
		w.mu.Unlock()
	}
}

func (w *world) sample() Sample {
	brokers, quorum := health.Brokers{Probed: true}, health.Quorum{Leader: 1}
	partition := health.Partition{Topic: "t", Replicas: []int32{1, 2, 3}}
	var dirs []health.LogDir
	for id := int32(1); id <= 3; id++ {
		if !slices.Contains(w.outOfSync, id) {
			partition.ISR = append(partition.ISR, id)
		}
		if slices.Contains(w.down, id) {
			brokers.List = append(brokers.List, health.Broker{ID: id, Failure: &health.Failure{Kind: health.FailedRefused}})
			continue
		}
		brokers.List = append(brokers.List, health.Broker{ID: id, Responds: true})
		for _, full := range w.fullDisks {
			dirs = append(dirs, health.LogDir{Broker: id, Full: full == id})
		}
	}
	if len(w.down) == 3 {
		brokers.Unreachable = brokers.List[0].Failure
	}
	for _, id := range w.laggingVoters {
		quorum.Voters = append(quorum.Voters, health.Voter{ID: id, Behind: -1})
	}
	if w.noQuorum {
		quorum.Leader = -1
	}

	observed := health.Observations{
		Now: w.now, Brokers: health.Current(brokers, w.now), Quorum: health.Current(quorum, w.now), LogDirs: health.Current(dirs, w.now),
		Partitions: health.Current(health.Partitions{Degraded: []health.Partition{partition}}, w.now),
		Groups:     health.Current(w.groups, w.now),
		Connect:    health.Current([]health.ConnectCluster{{Failed: w.failedConnectors}}, w.now),
	}
	if brokers.Unreachable != nil {
		observed.Quorum.At = time.Time{} // as in the sampler
	}
	observed.Quorum.Denied = w.denied && brokers.Unreachable == nil
	observed.LogDirs.Denied = observed.Quorum.Denied
	for _, console := range w.consoles {
		observed.Notifiers = append(observed.Notifiers, console.Status()...)
	}
	return Sample{Observations: observed, Report: health.Evaluate(observed), ClusterID: "id"}
}

// late returns a group with a record that has waited for an hour, with a limit of ten minutes.
func (w *world) late(name string) health.Group {
	return health.Group{Name: name, Limit: 10 * time.Minute, Members: 1, Waits: []health.Wait{{Topic: "t", Since: w.now, Duration: time.Hour}}}
}

func (w *world) expect(want ...string) {
	w.t.Helper()
	if !slices.Equal(w.log, want) {
		w.t.Errorf("got messages:\n%s\nwant:\n%s", strings.Join(w.log, "\n"), strings.Join(want, "\n"))
	}
}

func TestFindingIsSentAfterItsRulesTimeAndWhenItHasEnded(t *testing.T) {
	w := newWorld(t)
	w.kill(2)
	w.outOfSync = []int32{2}
	w.pass(time.Hour)
	w.revive(2)
	w.outOfSync = nil
	w.pass(time.Hour)
	w.expect("5m0s firing broker_down [broker 2]", "10m0s firing under_replicated [broker 2 topic t]",
		"1h1m0s resolved broker_down [broker 2]", "1h1m0s resolved under_replicated [broker 2 topic t]")

	m := w.messages[0]
	if got, want := fmt.Sprint(m.Cluster, " ", m.ClusterID, " ", m.Severity), "prod id critical"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if want := "CRITICAL in cluster `prod id`: `broker 2 is down`\nCause: `" + m.Cause + "`\nRemedy: `" + m.Remedy + "`"; m.Text != want {
		t.Errorf("got text %q, want %q", m.Text, want)
	}
}

func TestSlowRollingRestartSendsNothing(t *testing.T) {
	for _, hosts := range [][]int32{nil, {1, 2, 3}} {
		w := newWorld(t, hosts...)
		for _, id := range []int32{1, 2, 3, 1, 2, 3} {
			w.kill(id)
			w.outOfSync = []int32{id}
			w.pass(4*time.Minute + 45*time.Second)
			w.revive(id)
			w.pass(9 * time.Minute)
		}
		for _, id := range []int32{3000, 3001, 3002} {
			w.outOfSync, w.laggingVoters = nil, []int32{id}
			w.pass(4 * time.Minute)
		}
		w.expect()
	}
}

func TestReplicaThatStaysOutOfTheISRIsReported(t *testing.T) {
	w := newWorld(t)
	w.outOfSync = []int32{2}
	for range 10 { // it keeps crashing
		w.kill(2)
		w.pass(time.Minute)
		w.revive(2)
		w.pass(time.Minute)
	}
	w.expect("11m0s firing under_replicated [broker 2 topic t]")
}

func TestOneBuiltInConsoleSendsAndAnotherTakesOver(t *testing.T) {
	w := newWorld(t, 1, 2, 3)
	w.groups = []health.Group{w.late("g")}
	w.pass(time.Minute)
	w.kill(1)
	w.groups = nil
	w.pass(2 * time.Minute)
	w.kill(2)
	w.noQuorum = true
	w.pass(time.Hour)
	w.expect("0s firing group_late [group g topic t]", "2m0s resolved group_late [group g topic t]",
		"4m0s firing no_quorum []", "6m0s firing broker_down [broker 1 broker 2]")
}

func TestRollingRestartDoesNotRepeatAnOpenFinding(t *testing.T) {
	w := newWorld(t, 1, 2, 3)
	w.fullDisks = []int32{1, 2, 3}
	w.pass(10 * time.Minute)
	for _, id := range []int32{1, 2, 3} {
		w.kill(id)
		w.pass(3 * time.Minute)
		w.revive(id)
		w.pass(time.Minute)
	}
	w.expect("0s firing disk_full [broker 1 broker 2]")
}

func TestFindingThatCannotBeCheckedIsNotResolved(t *testing.T) {
	for name, blind := range map[string]func(*world){
		"permissions are lost":             func(w *world) { w.denied, w.groups = true, nil },
		"the group is late in another way": func(w *world) { w.groups[0].Members = 0 },
		"the group is catching up":         func(w *world) { w.groups[0].CatchingUp = true },
		"its broker is down":               func(w *world) { w.kill(2) },
		"no broker responds":               func(w *world) { w.down = []int32{1, 2, 3} },
		"there is no quorum":               func(w *world) { w.noQuorum, w.laggingVoters, w.groups = true, nil, nil },
	} {
		w := newWorld(t)
		w.fullDisks, w.laggingVoters, w.groups = []int32{2}, []int32{3000}, []health.Group{w.late("g")}
		w.pass(10 * time.Minute)
		blind(w)
		w.pass(time.Hour)
		if all := strings.Join(w.log, "\n"); strings.Contains(all, "resolved") {
			t.Errorf("%s:\n%s", name, all)
		}
	}
}

func TestOnlyItsOwnBrokerHidesADisk(t *testing.T) {
	w := newWorld(t)
	w.kill(3)
	for _, full := range [][]int32{{2}, nil, {2}} {
		w.fullDisks = full
		w.pass(90 * time.Second)
	}
	w.expect("0s firing disk_full [broker 2]", "2m30s resolved disk_full [broker 2]", "3m0s firing disk_full [broker 2]")
}

func TestStalledSenderDoesNotResolveItsOwnOutageAtOnce(t *testing.T) {
	w := newWorld(t, 1, 2)
	stalled := w.consoles[1]
	w.kill(1)
	w.pass(6 * time.Minute)
	w.down, w.consoles[1] = nil, stalled
	w.pass(time.Hour)
	w.expect("5m0s firing broker_down [broker 1]", "7m0s resolved broker_down [broker 1]")
}

func TestGroupThatIsMissingFromOneSampleIsNotNews(t *testing.T) {
	w := newWorld(t)
	late := []health.Group{w.late("g")}
	for range 2 {
		w.groups = late
		w.pass(time.Hour)
		w.groups = nil
		w.pass(interval)
	}
	w.expect("0s firing group_late [group g topic t]")
}

func TestConsoleWithFewPermissionsReportsEveryOutage(t *testing.T) {
	w := newWorld(t)
	w.denied = true
	for range 2 {
		w.down = []int32{1, 2, 3}
		w.pass(2 * time.Minute)
		w.down = nil
		w.pass(8 * time.Minute)
	}
	const outage = " cluster_unreachable [broker 1 broker 2]"
	w.expect("1m0s firing"+outage, "3m0s resolved"+outage, "11m0s firing"+outage, "15m0s resolved"+outage)
}

func TestAbandonedGroupDoesNotSilenceOneThatWasReportedWithIt(t *testing.T) {
	w := newWorld(t)
	w.groups = []health.Group{w.late("old"), w.late("orders")}
	w.pass(time.Hour)
	w.groups = w.groups[:1]
	w.groups[0].Abandoned = true
	w.pass(time.Hour)
	w.groups = append(w.groups, w.late("orders"))
	w.pass(time.Hour)
	w.expect("0s firing group_late [group old group orders]", "2h0m0s firing group_late [group orders topic t]")
}

func TestForgottenConnectorDoesNotHideOthers(t *testing.T) {
	w := newWorld(t)
	for _, failed := range [][]string{{"old", "a"}, {"old"}, {"old", "b"}} {
		w.failedConnectors = failed
		w.pass(time.Hour)
	}
	w.expect("0s firing connector_failed [connector old connector a]", "2h0m0s firing connector_failed [connector old connector b]")
}

func TestSecondDiskOfABrokerIsNews(t *testing.T) {
	w := newWorld(t)
	for _, full := range [][]int32{{1}, {1, 1}} {
		w.fullDisks = full
		w.pass(time.Hour)
	}
	w.expect("0s firing disk_full [broker 1]", "1h0m0s firing disk_full [broker 1]")
}

func TestSuccessorThatSawTheFindingLaterDoesNotRepeatIt(t *testing.T) {
	w := newWorld(t, 1, 2)
	w.fullDisks = []int32{3}
	w.consoles[1].process(t.Context(), w.sample(), slog.New(slog.DiscardHandler))
	w.now = w.now.Add(interval)
	w.pass(10 * time.Minute)
	delete(w.consoles, 1)
	w.pass(time.Hour)
	w.expect("0s firing disk_full [broker 3]")
}

func TestRestartedConsoleDoesNotResolveAGroupThatIsStillWaiting(t *testing.T) {
	w := newWorld(t, 1)
	w.groups = []health.Group{w.late("g")}
	w.pass(time.Minute)

	// The successor has seen the record only since its own start.
	w.groups = []health.Group{w.late("g")}
	w.groups[0].Waits[0].Duration = time.Second
	w.startConsole(2, w.url)
	w.pass(interval)
	delete(w.consoles, 1)
	w.pass(8*time.Minute + 45*time.Second)
	w.groups = nil
	w.pass(time.Hour)
	w.expect("0s firing group_late [group g topic t]", "11m0s resolved group_late [group g topic t]")
}

func TestFlappingFindingDoesNotFlood(t *testing.T) {
	for _, period := range []time.Duration{interval, 90 * time.Second, 4 * time.Minute} {
		w := newWorld(t)
		for w.now.Sub(w.start) < 6*time.Hour {
			w.fullDisks = []int32{1}
			w.pass(interval)
			w.fullDisks = nil
			w.pass(period)
		}
		w.pass(time.Hour)

		if len(w.log) > 24 {
			t.Errorf("absent for %s at a time: %d messages in six hours", period, len(w.log))
		}
		if last := w.messages[len(w.messages)-1]; last.Status != "resolved" {
			t.Errorf("absent for %s at a time: the last message is %+v", period, last)
		}
	}
}

func TestThousandGroupsDoNotFlood(t *testing.T) {
	w := newWorld(t)
	for i := range 1000 {
		w.groups = slices.Insert(w.groups, 0, w.late(fmt.Sprint(i, strings.Repeat("g", 1000))))
		if i%50 == 0 {
			w.pass(interval)
		}
	}
	w.pass(10 * time.Minute)

	if len(w.log) != promptSteps+2 {
		t.Errorf("got %d messages, want %d", len(w.log), promptSteps+2)
	}

	w.groups = append(w.groups, w.late("beyond the first hundred"))
	w.pass(20 * time.Minute)
	if got, want := w.messages[len(w.messages)-1].Summary, "1001 groups are late"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	w.groups = slices.Insert(w.groups[:500], 0, w.late("among the first hundred"))
	w.pass(20 * time.Minute)
	if got, want := w.messages[len(w.messages)-1].Summary, "501 groups are late"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, m := range w.messages {
		if body, _ := json.Marshal(m); len(body) > 64<<10 {
			t.Errorf("a message has %d bytes", len(body))
		}
	}
}

func TestOpenFindingDoesNotHideAnotherResource(t *testing.T) {
	w := newWorld(t)
	old, orders := w.late("old"), w.late("orders")
	for range 2 {
		w.groups = []health.Group{old}
		w.pass(time.Hour)
		w.groups = []health.Group{old, orders}
		w.pass(time.Hour)
	}
	w.expect("0s firing group_late [group old topic t]",
		"1h0m0s firing group_late [group old group orders]", "3h0m0s firing group_late [group old group orders]")
}

func TestSecondLateGroupIsSentAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, groups := range [][]health.Group{{w.late("a")}, {w.late("a"), w.late("b")}, {w.late("a")}} {
		w.groups = groups
		w.pass(30 * time.Second)
	}
	w.pass(10 * time.Minute)
	w.expect("0s firing group_late [group a topic t]", "30s firing group_late [group a group b]")
}

func TestFailingReceiverIsRetriedAndReported(t *testing.T) {
	w := newWorld(t, 1, 2, 3)
	w.respondWith(http.StatusInternalServerError)
	w.fullDisks = []int32{1}
	w.pass(time.Hour)

	if w.attempts > 70 {
		t.Errorf("%d attempts in an hour", w.attempts)
	}
	if f := w.sample().Find(health.NotificationsFailing); f == nil || !strings.Contains(f.Cause, "responded with status 500") {
		t.Errorf("got finding %+v", f)
	}

	w.respondWith(http.StatusOK)
	w.pass(time.Hour)
	var got []string
	for _, m := range w.messages {
		got = append(got, m.Status+" "+string(m.Finding))
	}
	if want := []string{"firing disk_full", "firing notifications_failing", "resolved notifications_failing"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSuccessfulTestEndsTheFailure(t *testing.T) {
	t.Parallel()
	for name, brokers := range map[string][]int32{"standalone": {0}, "built-in": {1, 2, 3}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, brokers...)
			tested := w.consoles[brokers[len(brokers)-1]]
			w.respondWith(http.StatusInternalServerError)
			w.fullDisks = []int32{1}
			w.pass(time.Minute)
			w.fullDisks = nil
			w.pass(time.Hour) // so that the warning is due

			if err := tested.Test(t.Context(), ""); err == nil || tested.Status()[0].Failure == "" {
				t.Fatalf("a rejected test returned %v, and left the status %+v", err, tested.Status())
			}
			stale := w.sample()
			w.respondWith(http.StatusOK)
			if err := tested.Test(t.Context(), ""); err != nil {
				t.Fatal(err)
			}
			if failure := tested.Status()[0].Failure; failure != "" {
				t.Errorf("the console still reports %q", failure)
			}

			tested.process(t.Context(), stale, slog.New(slog.DiscardHandler))
			w.pass(interval)
			if f := w.sample().Find(health.NotificationsFailing); f != nil {
				t.Errorf("the finding has remained: %+v", f)
			}
			w.pass(time.Hour)
			w.expect("1h1m0s test  []")
		})
	}
}

func TestSenderThatCannotDeliverMakesWay(t *testing.T) {
	w := newWorld(t, 1, 2)
	w.consoles[1].url.Path = "/mistyped"
	w.fullDisks = []int32{1}
	w.pass(time.Hour)
	w.expect("0s firing disk_full [broker 1]")
}

func TestObserveDoesNotWaitForTheReceiver(t *testing.T) {
	w := newWorld(t)
	for range 3 { // Run is not running, so an Observe that waited would hang the test
		w.consoles[0].Observe(w.sample())
	}
}

func TestErrorsShowOnlyTheHost(t *testing.T) {
	redirected := false
	for name, handler := range map[string]http.HandlerFunc{
		"redirect": func(w http.ResponseWriter, r *http.Request) {
			redirected = redirected || r.URL.Path != secretPath
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		},
		"invalid redirect": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "%zz"+secretPath)
			w.WriteHeader(http.StatusFound)
		},
		"echo": func(w http.ResponseWriter, r *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			io.WriteString(conn, "POST "+r.URL.Path+" HTTP/1.1\r\n\r\n")
		},
		"refused": nil,
	} {
		receiver := httptest.NewServer(handler)
		if handler == nil {
			receiver.Close()
		}
		host := receiver.Listener.Addr().(*net.TCPAddr).String()
		notifier, _ := New("http://user:SECRET@"+host+secretPath+"?token=SECRET", "auto", "prod", nil)
		err := notifier.Test(t.Context(), "")
		receiver.Close()

		if err == nil || !strings.Contains(err.Error(), host) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: got %v, want an error with only the host", name, err)
		}
	}
	if redirected {
		t.Error("a redirect was followed")
	}
}

func FuzzInert(f *testing.F) {
	for _, name := range []string{"<!channel>", "<@U1>", "@all", "`[a](https://b)", "<https://a|b>", "a\n\n@here", "&lt;!here&gt;"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		text := inert(name)
		inner := text[1 : len(text)-1]
		if strings.ContainsAny(inner, "`<>@\n\r") || strings.Contains(inner, "](") || strings.Contains(inner, "://") {
			t.Errorf("%q became %q", name, text)
		}
	})
}
