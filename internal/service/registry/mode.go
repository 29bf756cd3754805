package registry

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// The routes under /mode, /contexts and /brolga.

// Modes.
const (
	modeReadWrite = "READWRITE"
	modeReadOnly  = "READONLY"
	// modeOverride is like modeReadOnly, but on a context it also overrides the modes of its subjects.
	modeOverride = "READONLY_OVERRIDE"
	modeImport   = "IMPORT"
)

type modeBody struct {
	Mode string `json:"mode,omitempty"`
}

// effectiveMode returns the mode that applies to a scope.
func (s *Server) effectiveMode(scope string) (mode string) {
	for _, parent := range lineage(scope) {
		if own := s.store.Mode(parent); mode == "" || own == modeOverride {
			mode = own
		}
	}
	return cmp.Or(mode, modeReadWrite)
}

func notInMode(subject, what string) error {
	return fail(codeNotPermitted, "Subject %s in context %s is %s mode", subject, store.ContextOf(subject), what)
}

// checkWritable returns an error if the mode of a scope rejects changes. So do modes that are not known here.
func (c *call) checkWritable(scope string) error {
	if mode := c.effectiveMode(scope); mode != modeReadWrite && mode != modeImport {
		return notInMode(scope, "in read-only")
	}
	return nil
}

func (c *call) getMode() (any, error) {
	scope, err := c.scope(auth.Describe)
	switch {
	case err != nil:
		return nil, err
	case !isTopLevel(scope) && !c.flag("defaultToGlobal"):
		if mode := c.store.Mode(scope); mode != "" {
			return modeBody{mode}, nil
		}
		return nil, fail(codeModeNotFound, "Subject '%s' does not have subject-level mode configured", scope)
	case c.log.Status().ReadOnly != "":
		// A topic that cannot be written to makes the registry read-only, whatever mode is stored.
		return modeBody{modeReadOnly}, nil
	}
	return modeBody{c.effectiveMode(scope)}, nil
}

// modeScope returns the scope in the path if its mode may be changed.
func (c *call) modeScope() (string, error) {
	scope, err := c.scope(auth.AlterConfigs)
	if err == nil && c.o.FixedModes {
		err = fail(codeNotPermitted, "Mode changes are not allowed")
	}
	return scope, err
}

func (c *call) setMode() (any, error) {
	scope, err := c.modeScope()
	if err != nil {
		return nil, err
	}

	var req modeBody
	var given store.Fields
	if err := cmp.Or(checkName(scope), c.decode(&req), c.decode(&given)); err != nil {
		return nil, err
	}

	if string(given["mode"]) == "null" {
		return map[string]any{"mode": nil}, c.update(func() (store.Records, error) { return c.store.DeleteMode(scope), nil })
	}

	mode := strings.ToUpper(req.Mode)
	if !slices.Contains([]string{modeReadWrite, modeReadOnly, modeOverride, modeImport}, mode) {
		return nil, fail(codeInvalidMode, "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE, IMPORT and null.")
	}
	if mode == modeImport {
		// An import chooses IDs, which all subjects of a context share.
		if err := c.require(auth.AlterConfigs, ""); err != nil {
			return nil, err
		}
	}

	return modeBody{mode}, c.update(func() (store.Records, error) {
		records := store.OwnedBy(c.owner(), c.store.SetMode(scope, mode))
		if scope != "" && c.store.Mode(scope) == "" { // a full registry must not be stuck in a mode that forbids deletions
			if err := c.checkSize(scope, records); err != nil {
				return nil, err
			}
		}

		if mode != modeImport || c.effectiveMode(scope) == modeImport || c.flag("force") {
			return records, nil
		}

		// Unlike Confluent's registry, this keeps soft-deleted versions: records may still refer to their IDs.
		for _, subject := range c.store.Subjects() {
			if store.InScope(scope, subject) && c.find(subject, latest, false) != nil {
				return nil, fail(codeNotPermitted, "Cannot import since found existing subjects")
			}
		}
		return records, nil
	})
}

func (c *call) deleteMode() (any, error) {
	scope, err := c.modeScope()
	if err != nil {
		return nil, err
	}

	recursive := c.flag("recursive") && isContext(scope)
	var deleted modeBody
	err = c.update(func() (records store.Records, err error) {
		deleted.Mode = c.store.Mode(scope)
		if isTopLevel(scope) {
			deleted.Mode = c.effectiveMode(scope)
		}
		if deleted.Mode == "" && !recursive {
			return nil, subjectNotFound(scope)
		}

		for _, other := range c.store.ModeScopes() {
			if other == scope || (recursive && store.InScope(scope, other)) {
				records = append(records, c.store.DeleteMode(other)...)
			}
		}
		return records, nil
	})
	return deleted, err
}

// listContexts lists the default context and those in which the user may read a subject, or all for a user who may
// describe the cluster.
func (c *call) listContexts() (any, error) {
	all := c.canSee("") // the empty scope is authorized as the cluster
	visible := map[string]bool{store.DefaultContext: true}
	if !all {
		for _, subject := range c.store.Subjects() {
			if context := store.ContextOf(subject); !visible[context] {
				visible[context] = c.canSee(subject)
			}
		}
	}

	return page(c, slices.DeleteFunc(c.store.Contexts(), func(context string) bool {
		return (!all && !visible[context]) || !strings.HasPrefix(context, c.query.Get("contextPrefix"))
	})), nil
}

func (c *call) deleteContext() (any, error) {
	if err := c.require(auth.AlterConfigs, ""); err != nil {
		return nil, err
	}

	context := contextName(c.params[0])
	return noContent{}, c.update(func() (store.Records, error) {
		if slices.ContainsFunc(c.store.Subjects(), func(subject string) bool { return store.ContextOf(subject) == context }) {
			return nil, fail(codeContextNotEmpty, "The specified context '%s' is not empty.", store.Join(context, ""))
		}
		return c.store.DeleteContext(context), nil
	})
}

// Status is the response of GET /brolga/status and POST /brolga/take-over.
type Status struct {
	Topic  string `json:"topic"`
	Exists bool   `json:"exists"`
	// Offset is the offset up to which the topic has been read.
	Offset   int64 `json:"offset"`
	ReadOnly bool  `json:"readOnly"`
	// Reason explains why the registry is read-only, and how to fix that.
	Reason string `json:"reason,omitempty"`
	// ReservesIDs is set if IDs are reserved in the cluster metadata, so that they outlive the topic.
	ReservesIDs bool `json:"reservesIds"`
	// Loss says how the topic has lost schemas, such as "has been deleted", until it is restored or taken over.
	Loss string `json:"loss,omitempty"`
}

func (c *call) status() Status {
	s := c.log.Status()
	return Status{
		Topic: c.o.Topic, Exists: s.Exists, Offset: s.Offset, ReadOnly: s.ReadOnly != "", Reason: s.ReadOnly,
		ReservesIDs: s.Reserves, Loss: s.Loss,
	}
}

func (c *call) getStatus() (any, error) {
	err := c.log.Refresh(c.ctx)
	return c.status(), err
}

func (c *call) takeOver() (any, error) {
	if err := c.require(auth.Alter, ""); err != nil {
		return nil, err
	}
	if err := c.log.TakeOver(c.ctx, c.store.Repairs); err != nil {
		return nil, err
	}

	c.changed = true
	c.audit(c.allowed, "Allowed")
	return c.status(), nil
}
