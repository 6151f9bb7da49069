package answers

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// hidden are the fields that are not compared: the clusters' names, and how errors are worded.
var hidden = []string{"Version", "ThrottleMillis", "UnknownTags", "Host", "Port", "ClusterID", "ErrorMessage", "Documentation"}

// masked are the fields of which only is compared whether they are set. A number is not if it is -1.
var masked = []string{"TopicID", "MemberID", "LeaderID", "ProducerID", "StartTimestamp", "LastTimestamp"}

// shown are the fields that are written even if they have their default.
var shown = []string{"Partition", "RelativeOffset", "BaseOffset", "Offset", "HighWatermark", "ErrorCode", "ProducerEpoch", "FirstOffset", "CurrentTxnStartOffset"}

// naming are the fields that are written beside an error. The others mean nothing then.
var naming = []string{"ErrorCode", "Topic", "TopicID", "Partition", "Name", "Group", "Key", "MemberID", "InstanceID", "ResourceType", "ResourceName", "State"}

// rendered returns a response with a line for each structure in it. Most fields are left out if they
// have their default, and what stands beside an error.
func rendered(resp kmsg.Response) string {
	var w strings.Builder
	renderStruct(&w, reflect.ValueOf(resp).Elem(), "", "  ")
	return w.String()
}

func renderStruct(w *strings.Builder, v reflect.Value, name, indent string) {
	usual := reflect.New(v.Type())
	usual.Interface().(interface{ Default() }).Default()
	words, deeper := []string{}, indent+"  "
	if name == "" {
		deeper = indent
	}
	var below strings.Builder
	code := v.FieldByName("ErrorCode")
	failed := code.IsValid() && !code.IsZero()
	for i := range v.NumField() {
		field, value := v.Type().Field(i).Name, v.Field(i)
		isDefault := reflect.DeepEqual(value.Interface(), usual.Elem().Field(i).Interface())
		switch {
		case slices.Contains(hidden, field), isDefault && !slices.Contains(shown, field):
		case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Struct:
			for _, item := range sorted(value) {
				renderStruct(&below, item, field, deeper)
			}
		case value.Kind() == reflect.Struct:
			renderStruct(&below, value, field, deeper)
		case failed && !slices.Contains(naming, field):
		case strings.HasSuffix(field, "ErrorCode"):
			words = append(words, errorName(int16(value.Int())))
		case slices.Contains(masked, field) && word(value) != "-1":
			words = append(words, field+"=...")
		default:
			words = append(words, field+"="+word(value))
		}
	}
	if name != "" {
		words = append([]string{name + ":"}, words...)
	}
	if len(words) > 0 {
		fmt.Fprintf(w, "%s%s\n", indent, strings.Join(words, " "))
	}
	w.WriteString(below.String())
}

func word(v reflect.Value) string {
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return "null"
		}
		v = v.Elem()
	}
	switch x := v.Interface().(type) {
	case []byte:
		return fmt.Sprintf("%d bytes", len(x))
	case fmt.Stringer:
		return x.String()
	case string:
		if len(x) > 60 {
			return fmt.Sprintf("%q... (%d bytes)", x[:10], len(x))
		}
		return fmt.Sprintf("%q", x)
	}
	return fmt.Sprint(v.Interface())
}

// errorName returns a code as Kafka calls it.
func errorName(code int16) string {
	if err := kerr.TypedErrorForCode(code); err != nil {
		return err.Message
	}
	return "NONE"
}

// sorted returns the items of a slice by name or number, since brokers keep them in hash tables.
func sorted(v reflect.Value) (items []reflect.Value) {
	for i := range v.Len() {
		items = append(items, v.Index(i))
	}
	slices.SortStableFunc(items, func(a, b reflect.Value) int {
		return cmp.Compare(key(a), key(b))
	})
	return items
}

func key(v reflect.Value) string {
	for _, name := range []string{"Name", "Topic", "Partition", "ResourceName", "TransactionalID"} {
		if f := v.FieldByName(name); f.IsValid() {
			if f.CanInt() {
				return fmt.Sprintf("%010d", f.Int())
			}
			return word(f)
		}
	}
	return ""
}
