package commitlog

import (
	"reflect"
	"testing"
)

// TestAllMethodsOnUnloadedLog verifies that every method either works or returns an error on an unloaded log.
func TestAllMethodsOnUnloadedLog(t *testing.T) {
	methods := reflect.TypeFor[*Log]()
	for i := range methods.NumMethod() {
		m := methods.Method(i)
		t.Run(m.Name, func(t *testing.T) {
			w := newTestEnv(t)
			l := w.open()
			w.append(l, 0, produced(1, 0, 0, 3, 1))
			if err := l.Close(true); err != nil {
				t.Fatal(err)
			}
			l = w.open(cleanAt(3))
			if l.Loaded() {
				t.Fatal("log was loaded eagerly")
			}
			args := []reflect.Value{reflect.ValueOf(l)}
			for j := 1; j < m.Type.NumIn(); j++ {
				switch in := m.Type.In(j); {
				case in == reflect.TypeFor[*Config]():
					args = append(args, reflect.ValueOf(l.Config()))
				case in.Kind() == reflect.Pointer:
					args = append(args, reflect.New(in.Elem()))
				case in.Kind() == reflect.Func:
					var results []reflect.Value
					for k := range in.NumOut() {
						results = append(results, reflect.Zero(in.Out(k)))
					}
					args = append(args, reflect.MakeFunc(in, func([]reflect.Value) []reflect.Value { return results }))
				default:
					args = append(args, reflect.Zero(in))
				}
			}
			m.Func.Call(args)
			_ = l.Close(true)
		})
	}
}
