package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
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
	if values := jsonValues(templates); values != nil {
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

// jsonValues returns the objects in the lines, if the lines are one JSON array, or JSON objects that span several lines.
func jsonValues(lines []string) (values []string) {
	var all []json.RawMessage
	for d := json.NewDecoder(strings.NewReader(strings.Join(lines, "\n"))); ; {
		var value json.RawMessage
		if err := d.Decode(&value); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil
		}
		all = append(all, value)
	}
	var elements []json.RawMessage
	if len(all) == 1 && json.Unmarshal(all[0], &elements) == nil {
		all = elements
	} else if len(all) >= len(lines) {
		return nil
	}
	values = []string{}
	for _, value := range all {
		var compact bytes.Buffer
		_ = json.Compact(&compact, value) // the decoder has accepted it
		values = append(values, compact.String())
	}
	return values
}

// withToken returns the template of a record. If tokenField is not "", that field of the JSON object gets the token.
func withToken(sample, tokenField, key string) (string, error) {
	const placeholder = "{token}"
	switch {
	case len(sample) > maxSampleBytes:
		return "", fmt.Errorf("a record can have at most %d KiB", maxSampleBytes>>10)
	case tokenField == "" && !strings.Contains(sample+key, placeholder):
		return "", fmt.Errorf("the record has no token by which the search could find its result; put %s into it, or name a JSON field with --token-field", placeholder)
	case tokenField == "":
		return sample, nil
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal([]byte(sample), &fields) != nil || fields == nil {
		return "", fmt.Errorf("--token-field needs a JSON object; for another record, leave it out and put %s into the record", placeholder)
	}
	var number float64
	isNumber := json.Unmarshal(fields[tokenField], &number) == nil && string(fields[tokenField]) != "null"
	fields[tokenField] = json.RawMessage(`"` + placeholder + `"`)
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(fields); err != nil {
		return "", err
	}
	if isNumber { // a token has only digits, so the field can keep its type
		return strings.TrimSpace(strings.ReplaceAll(text.String(), `"`+placeholder+`"`, placeholder)), nil
	}
	return strings.TrimSpace(text.String()), nil
}
