package wire

import (
	"bytes"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// layoutOf returns the layout of a message in its version. It derives the layout once by probing kmsg's encoder: a
// field is on the wire if changing it changes the encoding, and the change in length distinguishes a plain field
// from a tagged one. kmsg declares struct fields in wire order.
func layoutOf(m message) *layout {
	known := apis[m.Key()].responses
	if _, ok := m.(kmsg.Request); ok {
		known = apis[m.Key()].requests
	}
	at := &known[m.GetVersion()]
	if l := at.Load(); l != nil {
		return l
	}
	pr := prober{message: reflect.TypeOf(m).Elem(), version: m.GetVersion(), flexible: m.IsFlexible()}
	l := pr.structure(pr.message, func(root reflect.Value) reflect.Value { return root })
	at.Store(l) // a concurrent probe computes the same layout
	return l
}

// A prober encodes messages that differ in one field.
type prober struct {
	message  reflect.Type
	version  int16
	flexible bool
}

// A fieldOf returns the probed field within a message, and creates its parent structures if they are missing.
type fieldOf func(root reflect.Value) reflect.Value

// encode returns the encoding of a message that has only defaults, apart from what change does to
// it.
func (pr prober) encode(change func(root reflect.Value)) []byte {
	root := reflect.New(pr.message)
	setDefaults(root.Elem())
	change(root.Elem())
	m := root.Interface().(interface {
		message
		SetVersion(int16)
	})
	m.SetVersion(pr.version)
	return m.AppendTo(nil)
}

func (pr prober) structure(t reflect.Type, at fieldOf) *layout {
	l := &layout{flexible: pr.flexible, tags: make(map[uint32]*fieldLayout)}
	for i := range t.NumField() {
		f := t.Field(i)
		if !f.IsExported() || f.Name == "UnknownTags" || f.Name == "Version" && f.Type.Kind() == reflect.Int16 && i == 0 {
			continue
		}
		here := func(root reflect.Value) reflect.Value { return at(root).Field(i) }
		switch found, tag := pr.find(f.Type, here); found {
		case plain:
			l.add(pr.field(f.Type, here))
		case tagged:
			field := pr.field(f.Type, pr.withNonDefaultValue(f.Type, here))
			l.tags[tag] = &field
		case absent:
		}
	}
	return l
}

type presence int

const (
	absent presence = iota
	plain
	tagged
)

// find returns whether and how a field is on the wire, and the key of a tagged field.
func (pr prober) find(t reflect.Type, here fieldOf) (presence, uint32) {
	if t.Kind() == reflect.Struct { // a structure is there if one of its fields is
		for i := range t.NumField() {
			if t.Field(i).Name == "UnknownTags" {
				continue
			}
			inner := func(root reflect.Value) reflect.Value { return here(root).Field(i) }
			if found, tag := pr.find(t.Field(i).Type, inner); found != absent {
				return found, tag
			}
		}
		return absent, 0
	}
	with := func(n int) []byte { return pr.encode(func(root reflect.Value) { setExample(here(root), n) }) }
	zero, one, two := with(0), with(1), with(2)
	if bytes.Equal(zero, one) {
		return absent, 0
	}
	grown := len(one) - len(zero)
	switch t.Kind() {
	case reflect.Slice:
		if grown == len(two)-len(one) {
			return plain, 0
		}
	case reflect.Pointer, reflect.String:
		first := firstDifference(zero, one)
		if t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct {
			if zero[first] == 0xff {
				return plain, 0
			}
		} else if grown == 1 {
			return plain, 0
		}
	default:
		if grown == 0 {
			return plain, 0
		}
	}
	// The count of tags went from 0 to 1; the key follows the count.
	tag, _, err := uvarint(one[firstDifference(zero, one)+1:])
	if err != nil {
		return absent, 0
	}
	return tagged, tag
}

func (pr prober) field(t reflect.Type, here fieldOf) fieldLayout {
	switch t.Kind() {
	case reflect.String:
		return fieldLayout{kind: stringField}
	case reflect.Pointer:
		if t.Elem().Kind() == reflect.String {
			return fieldLayout{kind: stringField, nullable: pr.nullable(here)}
		}
		return fieldLayout{kind: optionalField, of: pr.structure(t.Elem(), func(root reflect.Value) reflect.Value {
			p := here(root)
			if p.IsNil() {
				setExample(p, 1)
			}
			return p.Elem()
		})}
	case reflect.Struct:
		return fieldLayout{kind: structField, of: pr.structure(t, here)}
	case reflect.Slice:
		return pr.list(t.Elem(), here)
	}
	return fieldLayout{kind: fixedField, size: int(t.Size())}
}

func (pr prober) list(item reflect.Type, here fieldOf) fieldLayout {
	if item.Kind() == reflect.Uint8 {
		return fieldLayout{kind: bytesField, nullable: pr.nullable(here)}
	}
	first := func(root reflect.Value) reflect.Value {
		list := here(root)
		if list.Len() == 0 {
			setExample(list, 1)
		}
		return list.Index(0)
	}
	list := fieldLayout{kind: listField, nullable: pr.nullable(here)}
	if item.Kind() == reflect.Struct {
		list.of, list.ofStructs = pr.structure(item, first), true
	} else {
		list.of = &layout{flexible: pr.flexible, bare: true, fields: []fieldLayout{pr.field(item, first)}}
	}
	list.itemBytes = max(list.of.minSize(), 1)
	return list
}

// nullable reports whether a string, bytes or a list may be null: then kmsg encodes null differently
// from an empty value.
func (pr prober) nullable(here fieldOf) bool {
	null := pr.encode(func(root reflect.Value) { here(root).SetZero() })
	empty := pr.encode(func(root reflect.Value) {
		if v := here(root); v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		} else {
			v.Set(reflect.New(v.Type().Elem()))
		}
	})
	return !bytes.Equal(null, empty)
}

// withNonDefaultValue wraps here so that a tagged structure gets a non-default value. Otherwise kmsg would omit the
// structure while its fields are probed one by one. Both withNonDefaultValue and setExample only increase numbers, so
// their changes cannot cancel out.
func (pr prober) withNonDefaultValue(t reflect.Type, here fieldOf) fieldOf {
	if t.Kind() != reflect.Struct {
		return here
	}
	return func(root reflect.Value) reflect.Value {
		s := here(root)
		for i := range t.NumField() {
			if f := s.Field(i); f.CanInt() {
				f.SetInt(f.Int() + 1)
			}
		}
		return s
	}
}

// setExample gives v a probe value. For n = 0 that is the zero or default value, for n = 1 a different value, and
// for n = 2 a larger or longer one.
func setExample(v reflect.Value, n int) {
	switch v.Kind() {
	case reflect.Slice:
		v.SetZero()
		if n > 0 {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range n {
			setDefaults(v.Index(i))
		}
	case reflect.Pointer:
		v.SetZero()
		if n > 0 {
			v.Set(reflect.New(v.Type().Elem()))
			if v.Elem().Kind() == reflect.String {
				v.Elem().SetString("x")
			}
			setDefaults(v.Elem())
		}
	case reflect.String:
		v.SetString("xx"[:n])
	case reflect.Bool:
		v.SetBool(v.Bool() != (n > 0))
	case reflect.Float64:
		v.SetFloat(v.Float() + float64(n))
	case reflect.Array:
		v.Index(0).SetUint(uint64(n))
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(v.Int() + int64(n))
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(v.Uint() + uint64(n))
	}
}

func setDefaults(v reflect.Value) {
	if d, ok := v.Addr().Interface().(interface{ Default() }); ok {
		d.Default()
	}
}

func firstDifference(a, b []byte) int {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return i
		}
	}
	return min(len(a), len(b))
}
