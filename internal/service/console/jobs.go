package console

import (
	"net/http"
	"time"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

const (
	maxListedJobs = 100
	// maxJobKeyBytes limits the keys in one response. They are never clipped, because the page selects jobs by them.
	maxJobKeyBytes = 1 << 20
	// jobPatience is how long a search for jobs may read records.
	jobPatience = 10 * time.Second
)

// jobs adds the routes for single jobs. A selection is always in the body, because its key is record data, and proxies log URLs.
func (t *routeTable) jobs() {
	t.tag = "jobs"
	const c = "/clusters/{cluster}/groups/{group}/jobs"
	t.post(c+"/search", "listJobs", "List up to 100 incomplete jobs of a share group. Not available for Apache Kafka.",
		withBody((*call).listJobs))
	t.post(c+"/retry", "retryJobs", "End the waits of the selected jobs. With dryRun, preview them.", changeJobs(manage.RetryJobs))
	t.post(c+"/skip", "skipJobs", "Dead-letter the selected jobs. With dryRun, preview them.", changeJobs(manage.SkipJobs))
}

func (c *call) listJobs(selection manage.JobSelection) (manage.JobList, error) {
	if selection.Limit <= 0 || selection.Limit > maxListedJobs {
		selection.Limit = maxListedJobs
	}
	list, err := c.ListJobs(c.pathValue("group"), selection, jobPatience)
	if err != nil {
		return list, err
	}

	found := len(list.Jobs)
	list.Jobs, err = c.fitJobs(list.Jobs)
	list.More = list.More || len(list.Jobs) < found
	return list, err
}

// fitJobs returns the first jobs, up to the one whose key reaches maxJobKeyBytes, and reserves the memory to encode them.
func (c *call) fitJobs(jobs []manage.Job) ([]manage.Job, error) {
	count, size := 0, 0
	for ; count < len(jobs) && size < maxJobKeyBytes; count++ {
		size += len(jsontype.OrZero(jobs[count].Key))
	}
	clear(jobs[count:]) // otherwise their keys would stay in memory until the client has read the response
	return jobs[:count], c.memory.add(escapedFactor * int64(size))
}

func changeJobs(action manage.JobAction) endpoint {
	return change(func(c *call, selection manage.JobSelection) (manage.JobResult, error) {
		plan, err := c.PlanJobs(c.pathValue("group"), action, selection, jobPatience)
		if err != nil {
			return manage.JobResult{}, err
		}
		if plan.Preview.Jobs, err = c.fitJobs(plan.Preview.Jobs); err != nil || c.DryRun {
			return plan.Preview, err
		}

		// A large skip may outlast responseTimeout. It ends by itself if it makes no progress.
		response := http.NewResponseController(c.w)
		_ = response.SetWriteDeadline(time.Time{})
		result := c.ApplyJobs(plan)
		_ = response.SetWriteDeadline(time.Now().Add(responseTimeout))

		if result.Problem != "" {
			c.trail.Failed(&failure.Error{Status: http.StatusBadGateway, Code: failure.CodeNotAvailable})
		}
		return result, nil
	})
}
