package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// Options select what a plan may change. By default it creates and updates resources, and deletes none.
type Options struct {
	// Prune lists the kinds of resources to delete if the file omits them. Configs includes those of the listed topics and groups.
	Prune []Kind
	// ResetPasswords sets the passwords of existing users without comparing them first.
	ResetPasswords bool
	// KeepPasswords neither compares nor changes the passwords of existing users.
	KeepPasswords bool
	// CreateOnly adds what is missing, and reports other differences as notes. It implies KeepPasswords.
	CreateOnly bool
}

// Action is what a change does to a resource.
type Action string

// The actions.
const (
	Create Action = "create"
	Update Action = "update"
	Delete Action = "delete"
)

// Change is a difference between the file and the cluster.
type Change struct {
	Action   Action   `json:"action"`
	Resource string   `json:"resource"` // topic, group, configs, user, role, ACL, quota, subject or schema
	Name     string   `json:"name"`
	Details  []string `json:"details,omitempty"`
	// Risk says what the change destroys. A change with a risk requires confirmation.
	Risk string `json:"risk,omitempty"`
	// File is the YAML file that has the resource, if there are several.
	File string `json:"file,omitempty"`
	// Line is the resource's line in the file, or 0 if the file omits it.
	Line int `json:"line,omitempty"`
	// Applied is set once the cluster has accepted the change.
	Applied bool `json:"applied"`

	err error // why the cluster has rejected it, although the request succeeded
}

// String returns a phrase such as "create topic orders".
func (c *Change) String() string { return string(c.Action) + " " + c.Resource + " " + c.Name }

// phase orders the changes so that a failure partway through does not discard records that the file would keep, and so that DENY
// ACLs cover all other changes of access. Grants are added before others are deleted, or the client could lock itself out.
type phase int

const (
	setDefaults phase = iota
	changeTopics
	shortenDefaults // after the topic configs that override them
	changeGroups
	registerSchemas
	changeQuotas
	deleteTopics
	addDenials
	addMembers
	addGrants
	setCredentials
	deleteCredentials
	deleteGrants
	deleteMembers
	deleteAdministrators
	deleteDenials
)

// step makes changes with one request. If run returns nil, it has made all of them except those that have an err.
type step struct {
	phase   phase
	changes []*Change
	run     func(context.Context) error
}

// Plan holds the changes that make a cluster match a file.
type Plan struct {
	// Changes are in the order of execution.
	Changes []*Change `json:"changes"`
	// Notes describe what the plan leaves unchanged although it differs from the file, or cannot be compared.
	Notes []string `json:"notes"`
	// Warnings describe what will not work once the plan has been executed.
	Warnings []string `json:"warnings"`
	// Unlisted names what is in the cluster but not in the file, and what Options.Prune would therefore delete.
	Unlisted map[Kind][]string `json:"unlisted"`

	file     *File
	target   Target
	options  Options
	steps    []step
	problems problems
}

// NewPlan compares a file with a cluster. It reads only the kinds of resources for which the file has a section, so it
// needs no other permissions. As with Load, the error lists all problems with their lines.
func NewPlan(ctx context.Context, file *File, target Target, opts Options) (*Plan, error) {
	p := &Plan{Changes: []*Change{}, Notes: []string{}, Unlisted: map[Kind][]string{}, file: file, target: target, options: opts}
	p.problems.sources = file.sources
	if err := opts.check(file); err != nil {
		return nil, err
	}

	ctx = schemaclient.RequireCurrent(ctx)
	planners := map[Kind]func(context.Context) error{
		Configs: p.planConfigs, Topics: p.planTopics, Users: p.planUsers, Roles: p.planRoles, ACLs: p.planACLs, Quotas: p.planQuotas,
		Schemas: p.planSchemas, Groups: p.planGroups,
	}
	for _, kind := range Kinds() {
		if !file.has(kind) {
			continue
		}
		if err := planners[kind](ctx); err != nil {
			p.problems.addf(file.sections[kind], "failed to compare the %s: %w", kind, err)
		}
	}

	slices.SortStableFunc(p.steps, func(a, b step) int { return cmp.Compare(a.phase, b.phase) })
	// The phases from addDenials on change ACLs, roles and users. The cluster has not validated those, so the permission is checked here.
	if i := slices.IndexFunc(p.steps, func(s step) bool { return s.phase >= addDenials }); i >= 0 {
		if err := target.checkAlter(ctx); err != nil {
			p.problems.addf(p.steps[i].changes[0].Line, "%w", err)
		}
	}

	if err := cmp.Or(ctx.Err(), p.problems.err()); err != nil {
		return nil, err
	}

	for _, s := range p.steps {
		p.Changes = append(p.Changes, s.changes...)
	}

	// So far, lines have been numbered across all files (see sources).
	for _, change := range p.Changes {
		name, line := file.sources.locate(change.Line)
		change.Line = line
		if len(file.sources) > 1 && line > 0 {
			change.File = name
		}
	}
	return p, nil
}

// check rejects the kinds in Prune that cannot be pruned with this file.
func (o Options) check(f *File) error {
	for _, kind := range o.Prune {
		prunesNestedConfigs := kind == Configs && (f.has(Topics) || f.has(Groups))
		switch {
		case kind == Schemas:
			return errors.New("schemas cannot be pruned, because records may still refer to them")
		case !f.has(kind) && !prunesNestedConfigs:
			return fmt.Errorf("cannot prune %s: %s has no %[1]s section; to delete all of them, add an empty one", kind, f.name)
		}
	}
	return nil
}

func (p *Plan) notef(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

// skips reports whether CreateOnly excludes a change, and adds a note if so.
func (p *Plan) skips(c *Change) bool {
	if !p.options.CreateOnly || (c.Action == Create && c.Risk == "") {
		return false
	}
	p.notef("Left the existing %s %s unchanged; the file would change %s.", c.Resource, c.Name, strings.Join(c.Details, "; "))
	return true
}

// add adds a step with a single change, without validating it.
func (p *Plan) add(when phase, c *Change, run func(context.Context) error) {
	p.steps = append(p.steps, step{phase: when, changes: []*Change{c}, run: run})
}

func riskText(risks resources.Risks) string { return strings.Join(risks, "; ") }

// prunes reports whether to delete a resource that the file omits, and records it as unlisted otherwise.
func (p *Plan) prunes(kind Kind, name string) bool {
	if slices.Contains(p.options.Prune, kind) {
		return true
	}
	p.Unlisted[kind] = append(p.Unlisted[kind], name)
	return false
}

// Risky returns the changes that require confirmation.
func (p *Plan) Risky() []*Change {
	return slices.DeleteFunc(slices.Clone(p.Changes), func(c *Change) bool { return c.Risk == "" })
}

// Execute makes all changes, including the risky ones, and waits until the cluster reports them. It stops after the first
// request in which a change fails; Change.Applied shows how far it got, and a new plan continues from there.
func (p *Plan) Execute(ctx context.Context) error {
	if len(p.steps) == 0 {
		return nil
	}

	failed := func(c *Change, err error) error {
		return fmt.Errorf("%s: failed to %s: %w", position(cmp.Or(c.File, p.file.name), c.Line), c, err)
	}
	for _, s := range p.steps {
		if err := s.run(ctx); err != nil {
			// A step can have several changes. The error names the first one that was not applied.
			return failed(s.changes[max(0, slices.IndexFunc(s.changes, func(c *Change) bool { return !c.Applied }))], err)
		}

		var rejections []error
		for _, c := range s.changes {
			if c.Applied = c.err == nil; !c.Applied {
				rejections = append(rejections, failed(c, c.err))
			}
		}
		if rejections != nil {
			return errors.Join(rejections...)
		}
	}

	if err := p.verify(ctx); err != nil {
		return fmt.Errorf("the cluster accepted all changes, but they could not be verified: %w", err)
	}
	return nil
}

// verify waits until a new plan is empty. Brokers learn of a change shortly after the controller has accepted it.
func (p *Plan) verify(ctx context.Context) error {
	const (
		patience = 10 * time.Second
		pause    = 100 * time.Millisecond
	)

	opts := Options{Prune: p.options.Prune, CreateOnly: p.options.CreateOnly, KeepPasswords: true}
	for start := time.Now(); ; {
		again, err := NewPlan(ctx, p.file, p.target, opts)
		if err == nil && len(again.Changes) > 0 {
			err = fmt.Errorf("it is still necessary to %s; another client may be changing it", again.Changes[0])
		}
		if err == nil || time.Since(start) > patience || sched.Sleep(ctx, pause) != nil {
			return err
		}
	}
}
