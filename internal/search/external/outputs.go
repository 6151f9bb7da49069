package external

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/metadata"
)

// checkPlace names the output of a command among the places of results. The command itself may have a login.
const checkPlace = "check"

// outputs says where a search looks for the tokens.
type outputs struct {
	stdout, stderr bool
	files, topics  []string
	checks         []namedText // each place with its command

	places []string // in the order of the command line, those of dead letters last
	proper []string // the places that are not for dead letters
	all    bool
}

func (o Options) outputs() (outputs, error) {
	all := outputs{all: o.All}
	texts := slices.Clone(o.Outputs)
	if o.Check != "" {
		texts = append(texts, checkPlace+":"+o.Check)
	}
	if len(texts) == 0 {
		texts = []string{"stdout"}
	}
	for _, text := range texts {
		if err := all.add(text, o.Input); err != nil {
			return all, fmt.Errorf("--out %w", err)
		}
	}
	all.proper = slices.Clone(all.places)
	for _, text := range o.DeadLetters {
		if slices.Contains(texts, text) {
			return all, errors.New("a place is both for results and for --dead-letters; name it once")
		}
		if err := all.add(text, o.Input); err != nil {
			return all, fmt.Errorf("--dead-letters %w", err)
		}
	}
	return all, nil
}

func (o outputs) withoutDeadLetters(places []string) []string {
	return slices.DeleteFunc(slices.Clone(places), func(place string) bool { return !slices.Contains(o.proper, place) })
}

func (o *outputs) add(place, input string) error {
	if name, found := strings.CutPrefix(place, "file:./"); found {
		place = "file:" + name
	}
	switch kind, name, _ := strings.Cut(place, ":"); {
	case slices.Contains(o.places, place):
		return nil
	case place == "stdout":
		o.stdout = true
	case place == "stderr":
		o.stderr = true
	case kind == "file" && name != "":
		o.files = append(o.files, name)
	case kind == checkPlace && name != "":
		place = checkPlace
		if len(o.checks) > 0 {
			place += fmt.Sprint("-", len(o.checks)+1)
		}
		o.checks = append(o.checks, namedText{place, name})
	case kind == "topic" && name == input && input != "":
		return fmt.Errorf("%s is the topic that the search feeds; name the one that the program writes", place)
	case kind == "topic":
		if err := metadata.ValidateTopicName(name); err != nil {
			return fmt.Errorf("%.80q: %w", place, err)
		}
		o.topics = append(o.topics, name)
	default:
		word, _, _ := strings.Cut(kind, " ")
		return fmt.Errorf("%.80q is not known; use stdout, stderr, file:NAME, topic:NAME or check:COMMAND", word)
	}
	o.places = append(o.places, place)
	return nil
}

// asksProgram reports whether a check reads the results from the program's own port, so that it works only while the program runs.
func (o outputs) asksProgram() bool {
	return slices.ContainsFunc(o.checks, func(c namedText) bool { return portName.MatchString(c.text) })
}

func (o outputs) String() string {
	if o.all {
		return describePlaces(o.proper, " and ")
	}
	return describePlaces(o.places, " or ")
}

func describePlaces(places []string, conjunction string) string {
	var names []string
	for _, place := range places {
		switch kind, name, found := strings.Cut(place, ":"); {
		case found:
			names = append(names, "the "+kind+" "+name)
		case place == checkPlace:
			names = append(names, "the output of --check")
		default:
			names = append(names, place)
		}
	}
	return strings.Join(names, conjunction)
}
