package wire

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrorAnswer returns a response to req that says nothing but code: for the request as a whole, or
// for each thing that req names (a topic, a partition, a group, ...). Where an answer has room for
// both, the error is where Kafka has it (see placeError).
func ErrorAnswer(req kmsg.Request, code int16) kmsg.Response {
	if req.Key() == apiVersions && code == kerr.UnsupportedVersion.Code {
		return unsupportedApiVersions(0, max(0, req.GetVersion()-1))
	}
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	mirror(reflect.ValueOf(resp).Elem(), reflect.ValueOf(req).Elem(), code)
	if alter, ok := req.(*kmsg.AlterUserSCRAMCredentialsRequest); ok {
		results := &resp.(*kmsg.AlterUserSCRAMCredentialsResponse).Results
		mirrorList(reflect.ValueOf(results).Elem(), reflect.ValueOf(usersOf(alter)), code)
	}
	placeError(resp, code)
	return resp
}

// ExplainedAnswer is ErrorAnswer with a message beside each error that has room for one.
func ExplainedAnswer(req kmsg.Request, code int16, message string) kmsg.Response {
	resp := ErrorAnswer(req, code)
	explain(reflect.ValueOf(resp).Elem(), reflect.ValueOf(&message))
	return resp
}

func explain(item, message reflect.Value) {
	if code, room := item.FieldByName("ErrorCode"), item.FieldByName("ErrorMessage"); code.IsValid() && room.IsValid() && code.Int() != 0 {
		room.Set(message)
	}
	for i := range item.NumField() {
		if list := item.Field(i); list.Kind() == reflect.Slice && list.Type().Elem().Kind() == reflect.Struct {
			for j := range list.Len() {
				explain(list.Index(j), message)
			}
		}
	}
}

// ErrorAnswerFrame is ErrorAnswer for encoded messages: it takes a request frame and returns a
// response frame, both without their length. It returns nil if the request cannot be read.
func ErrorAnswerFrame(request []byte, code int16) []byte {
	h, req, err := DecodeRequest(request)
	if err != nil {
		return nil
	}
	return AppendResponse(nil, h.CorrelationID, ErrorAnswer(req, code))[4:]
}

// mirror copies what req names into the fields of resp with the same names, item by item, and sets
// every error code on the way. Lists that req does not have become empty, not null, since some
// clients do not check.
func mirror(resp, req reflect.Value, code int16) {
	if d, ok := resp.Addr().Interface().(interface{ Default() }); ok {
		d.Default()
	}
	for i := range resp.NumField() {
		field, name := resp.Field(i), resp.Type().Field(i).Name
		if name == "Version" || name == "UnknownTags" {
			continue
		}
		if name == "ErrorCode" && field.Kind() == reflect.Int16 {
			field.SetInt(int64(code))
			continue
		}
		named := req.FieldByName(name)
		switch {
		case field.Kind() == reflect.Slice:
			for _, by := range namedBy[name] {
				if other := req.FieldByName(by); other.IsValid() && other.Len() > 0 {
					named = other
				}
			}
			if dirs := req.FieldByName("Dirs"); dirs.IsValid() && !named.IsValid() { // AlterReplicaLogDirs
				named = topicsOf(dirs)
			}
			mirrorList(field, named, code)
		case named.IsValid() && named.Type() == field.Type():
			field.Set(named)
		case name == "Topic" && named.IsValid(): // a string here, a pointer there
			field.Set(reflect.New(named.Type()))
			field.Elem().Set(named)
		}
	}
}

// namedBy has the lists of answers whose items are named in a list of another name in the request,
// in some versions or in all.
var namedBy = map[string][]string{
	"Topics":            {"TopicNames"},           // DeleteTopics before version 6
	"Coordinators":      {"CoordinatorKeys"},      // FindCoordinator
	"TransactionStates": {"TransactionalIDs"},     // DescribeTransactions
	"Groups":            {"GroupIDs"},             // ShareGroupDescribe
	"Results":           {"Creations", "Filters"}, // CreateACLs, DeleteACLs
}

// usersOf returns the users whose credentials a request changes, each once.
func usersOf(req *kmsg.AlterUserSCRAMCredentialsRequest) (users []string) {
	for _, d := range req.Deletions {
		users = append(users, d.Name)
	}
	for _, u := range req.Upsertions {
		users = append(users, u.Name)
	}
	slices.Sort(users)
	return slices.Compact(users)
}

// topicsOf returns the topics of all directories in one list.
func topicsOf(dirs reflect.Value) (topics reflect.Value) {
	for i := range dirs.Len() {
		if t := dirs.Index(i).FieldByName("Topics"); topics.IsValid() {
			topics = reflect.AppendSlice(topics, t)
		} else {
			topics = t
		}
	}
	return topics
}

func mirrorList(list, named reflect.Value, code int16) {
	if !named.IsValid() || named.Kind() != reflect.Slice || list.Type().Elem().Kind() != reflect.Struct {
		list.Set(reflect.MakeSlice(list.Type(), 0, 0))
		return
	}
	items := reflect.MakeSlice(list.Type(), named.Len(), named.Len())
	for i := range named.Len() {
		switch item := named.Index(i); item.Kind() {
		case reflect.Struct:
			mirror(items.Index(i), item, code)
		default: // a list of ids: each id identifies one item of the answer
			identify(items.Index(i), item, code)
		}
	}
	list.Set(items)
}

// identify sets the first field of item that can hold id, and its error code.
func identify(item, id reflect.Value, code int16) {
	if d, ok := item.Addr().Interface().(interface{ Default() }); ok {
		d.Default()
	}
	set := false
	for i := range item.NumField() {
		switch field := item.Field(i); {
		case item.Type().Field(i).Name == "ErrorCode":
			field.SetInt(int64(code))
		case item.Type().Field(i).Name == "ErrorMessage": // it could hold a name, and comes first in some answers
		case !set && field.Type() == id.Type():
			field.Set(id)
			set = true
		case !set && field.Type() == reflect.PointerTo(id.Type()):
			field.Set(id.Addr())
			set = true
		}
	}
}
