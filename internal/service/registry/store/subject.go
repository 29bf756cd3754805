package store

import "strings"

// Special contexts. A context is written with a leading dot.
const (
	DefaultContext = "."
	// GlobalContext holds the configuration and mode that apply to all contexts. It cannot hold schemas.
	GlobalContext = ".__GLOBAL"
	// AnyContext matches every context in a subject prefix.
	AnyContext = "*"
)

// Split splits a subject of the form :.context:name. Any other subject is in the default context. The name is empty if
// the subject denotes a context.
func Split(subject string) (context, name string) {
	switch {
	case strings.HasPrefix(subject, ":."):
		context, name, _ = strings.Cut(subject[1:], ":")
		return context, name
	case strings.HasPrefix(subject, ":*:"):
		return AnyContext, subject[3:]
	}
	return DefaultContext, subject
}

// Join is the inverse of Split. Subjects in the default context have no prefix.
func Join(context, name string) string {
	if context == DefaultContext {
		return name
	}
	return ":" + context + ":" + name
}

// ContextOf returns the context of a subject.
func ContextOf(subject string) string {
	context, _ := Split(subject)
	return context
}

// Qualify returns the normal form of a subject, in the given context unless it names its own.
func Qualify(context, subject string) string {
	if own, name := Split(subject); name != subject {
		return Join(own, name)
	}
	return Join(context, subject)
}

// InScope reports whether scope is the subject itself, its context or the global context. The empty scope is the default
// context.
func InScope(scope, subject string) bool {
	context, name := Split(scope)
	if name != "" {
		return scope == subject
	}
	return context == GlobalContext || context == ContextOf(subject)
}
