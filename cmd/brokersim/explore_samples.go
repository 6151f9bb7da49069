package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/textinput"
)

// The limits of a file of samples.
const (
	maxSampleBytes  = 512 << 10 // a record must fit into a batch of the default size
	maxSamplesBytes = 16 << 20
)

// readSamples returns the templates in a file. It has one in each line, or is JSON in any layout: an array, or objects in a row.
func readSamples(path, tokenField, key string) (templates []string, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("--samples: %w", err)
	}
	defer f.Close()
	var places []string
	for lines, size := textinput.NewReader(f, maxSamplesBytes, textinput.MayBeData), 0; ; {
		line, err := lines.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if size += len(line); size > maxSamplesBytes || errors.Is(err, textinput.ErrTooLong) {
			return nil, fmt.Errorf("%s has more than %d MiB; a few samples are enough", path, maxSamplesBytes>>20)
		}
		if err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", path, lines.Number(), err)
		}
		if len(bytes.TrimSpace(line)) > 0 {
			templates, places = append(templates, string(line)), append(places, fmt.Sprint("line ", lines.Number()))
		}
	}
	values, wrongLine, err := jsonValues(templates)
	if err != nil {
		return nil, fmt.Errorf("%s, %s: %w", path, places[wrongLine], err)
	}
	if values != nil {
		templates, places = values, nil
		for i := range values {
			places = append(places, fmt.Sprint("sample ", i+1))
		}
	}
	if len(templates) == 0 {
		return nil, fmt.Errorf("%s has no samples; put a record into each line", path)
	}
	for i := range templates {
		if templates[i], err = withToken(templates[i], tokenField, key); err != nil {
			return nil, fmt.Errorf("%s, %s: %w", path, places[i], err)
		}
	}
	return templates, nil
}

// The numbers that stand for the placeholders while a template is read as JSON, where they may lack quotes.
var (
	toNumbers   = strings.NewReplacer("{token}", "7310000000000000001", "{number}", "7310000000000000002", "{key}", "7310000000000000003")
	fromNumbers = strings.NewReplacer("7310000000000000001", "{token}", "7310000000000000002", "{number}", "7310000000000000003", "{key}")
)

// jsonValues returns the values in the lines, if the lines are one JSON array, or JSON objects that span several lines.
// If they only begin like that, it returns an error and the index of the wrong line.
func jsonValues(lines []string) (values []string, wrongLine int, err error) {
	text := toNumbers.Replace(strings.Join(lines, "\n"))
	var all []json.RawMessage
	for d := json.NewDecoder(strings.NewReader(text)); ; {
		var value json.RawMessage
		if err := d.Decode(&value); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			if first := strings.TrimSpace(lines[0]); first != "{" && first != "[" && !strings.HasPrefix(first, `[{"`) {
				return nil, 0, nil
			}
			end := len(text)
			if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
				end = min(end, int(syntax.Offset))
			}
			return nil, strings.Count(text[:end], "\n"), fmt.Errorf("this is not valid JSON: %w", err)
		}
		all = append(all, value)
	}
	var elements []json.RawMessage
	if len(all) == 1 && json.Unmarshal(all[0], &elements) == nil {
		all = elements
	} else if len(all) >= len(lines) {
		return nil, 0, nil
	}
	values = []string{}
	for _, value := range all {
		var compact bytes.Buffer
		_ = json.Compact(&compact, value) // the decoder has accepted it
		values = append(values, fromNumbers.Replace(compact.String()))
	}
	return values, 0, nil
}

const tokenPlaceholder = "{token}"

// withToken returns the template of a record. If tokenField is not "", that field of the JSON object gets the token.
func withToken(sample, tokenField, key string) (string, error) {
	switch {
	case len(sample) > maxSampleBytes:
		return "", fmt.Errorf("a record can have at most %d KiB", maxSampleBytes>>10)
	case tokenField == "" && !strings.Contains(sample+key, tokenPlaceholder):
		return "", errors.New("the record has no token by which the search could find its result; put {token} into it, or name a JSON field with --token-field")
	case tokenField == "":
		return sample, nil
	}
	object, err := setToken([]byte(toNumbers.Replace(sample)), tokenField)
	return fromNumbers.Replace(string(object)), err
}

// setToken puts the token into a field of a JSON object. A path such as "order.id" names a field of a nested object.
func setToken(object []byte, path string) (_ []byte, err error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(object, &fields) != nil || fields == nil {
		return nil, errors.New("--token-field needs a JSON object; for another record, leave it out and put {token} into the record")
	}
	switch name, rest, _ := strings.Cut(path, "."); {
	case fields[path] != nil && strings.ContainsRune("-0123456789", rune(fields[path][0])): // a token has only digits, so a number can stay one
		fields[path] = json.RawMessage(toNumbers.Replace(tokenPlaceholder))
	case fields[path] != nil:
		fields[path] = json.RawMessage(`"` + tokenPlaceholder + `"`)
	case fields[name] != nil:
		if fields[name], err = setToken(fields[name], rest); err != nil {
			return nil, err
		}
	default:
		return nil, fmt.Errorf("the record has no field %.80q for --token-field; its fields are: %.200s", name, strings.Join(slices.Sorted(maps.Keys(fields)), ", "))
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err = encoder.Encode(fields)
	return bytes.TrimSpace(text.Bytes()), err
}
