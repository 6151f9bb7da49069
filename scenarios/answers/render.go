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
var hidden = []string{"Version", "UnknownTags", "Host", "Port", "ClusterID", "ErrorMessage", "Documentation"}

// masked are the fields of which only is compared whether they are set. A number is not if it is -1.
var masked = []string{"TopicID", "MemberID", "ProducerID", "StartTimestamp", "LastTimestamp", "ControllerID", "ThrottleMillis", "Dir", "TotalBytes", "UsableBytes"}

// unordered are the lists whose items have neither a name nor an order. They are sorted as text.
var unordered = []string{"Brokers", "Entries", "Entity", "Values", "ConfigResources", "CurrentVoters", "Nodes", "Groups"}

// shown are the fields that are written even if they have their default.
var shown = []string{"Partition", "RelativeOffset", "BaseOffset", "Offset", "HighWatermark", "ErrorCode", "ProducerEpoch", "FirstOffset", "CurrentTxnStartOffset"}

// naming are the fields that are written beside an error. The others mean nothing then.
var naming = []string{"ErrorCode", "Topic", "TopicID", "Partition", "Name", "Group", "Key", "MemberID", "InstanceID", "ResourceType", "ResourceName", "State", "User", "GroupID"}

// rendered returns a response with a line for each structure in it. Most fields are left out if they
// have their default, and what stands beside an error. Of the vague ones it says only that they are set.
func rendered(resp kmsg.Response, vague ...string) string {
	var w strings.Builder
	renderStruct(&w, reflect.ValueOf(resp).Elem(), "", "  ", vague)
	return w.String()
}

func renderStruct(w *strings.Builder, v reflect.Value, name, indent string, vague []string) {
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
		case slices.Contains(vague, field):
			words = append(words, field+"=...")
		case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Struct:
			below.WriteString(renderList(value, field, deeper, vague))
		case value.Kind() == reflect.Struct:
			renderStruct(&below, value, field, deeper, vague)
		case failed && !slices.Contains(naming, field):
		case strings.HasSuffix(field, "ErrorCode"):
			words = append(words, errorName(int16(value.Int())))
		case slices.Contains(masked, field) && word(value) != "-1", field == "LeaderID" && value.Kind() == reflect.String:
			words = append(words, field+"=...")
		case field == "ISR": // in the order in which they happened to join
			words = append(words, fmt.Sprint("ISR=", slices.Sorted(slices.Values(value.Interface().([]int32)))))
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

func renderList(v reflect.Value, name, indent string, vague []string) string {
	var items []string
	for _, item := range sorted(v) {
		var w strings.Builder
		renderStruct(&w, item, name, indent, vague)
		items = append(items, w.String())
	}
	if slices.Contains(unordered, name) {
		slices.Sort(items)
	}
	return strings.Join(items, "")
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
