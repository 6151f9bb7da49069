// Package payload gives types to the data of events. Event.Data is a map, because it is also the JSON of an event. Code
// that depends on a value reads it through one of the structs here:
//
//	election := payload.Of[payload.Election](e.Data)
//
// A struct has the keys that some code reads, in its tags; docs/events.md lists all keys. The test in scenarios/events
// makes a cluster emit every kind that a struct is meant for, and fails if a key is missing or has another type.
package payload

import "reflect"

// Of returns the data of an event as a P, which must be a struct of this package. A field is zero if its key is missing
// or has another type, as in an event of another kind. The result shares its slices with data.
func Of[P any](data map[string]any) (p P) {
	fill(reflect.ValueOf(&p).Elem(), data)
	return p
}

func fill(p reflect.Value, data map[string]any) {
	for i := range p.NumField() {
		field := p.Type().Field(i)
		if v := reflect.ValueOf(data[field.Tag.Get("key")]); v.IsValid() && v.Type().AssignableTo(field.Type) {
			p.Field(i).Set(v)
		}
	}
}
