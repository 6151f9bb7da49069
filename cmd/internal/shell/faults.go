package shell

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/internal/faults"
)

// faultCommands returns a command for each fault of the table that needs only a cluster.
func faultCommands() (commands []Command) {
	for _, k := range faults.OfCluster() {
		c := Command{Name: k.Name, Params: k.Usage(), Summary: k.Summary, fault: &k, do: injectFault}
		for _, alias := range k.Aliases {
			if !strings.Contains(alias, " ") && alias != slow {
				c.Aliases = append(c.Aliases, alias)
			}
		}
		if k.Name == slowDisk {
			c.Aliases = append(c.Aliases, slow)
		}
		commands = append(commands, c)
	}
	return commands
}

// The word "slow" has two meanings. Followed only by a target and a duration, it is the network's fault, as in a
// schedule. Otherwise it is the disk's, with a default delay of its own.
const (
	slow, slowDisk, slowNetwork = "slow", "slow-disk", "slow-network"
	slowDefault                 = 3 * time.Second
)

// injectFault executes the command of a fault.
func injectFault(p *parser) error {
	duration := p.cutDuration()
	twoWords := slices.Contains(p.command.fault.Aliases, p.calledAs+" "+strings.ToLower(p.peek())) // as in "full disk"
	if twoWords {
		p.next()
	} else if p.calledAs == slow && duration > 0 && !slices.ContainsFunc(splitAtCommas(p.words), isAmount) {
		p.command, _ = commandNamed(slowNetwork)
	}
	kind := p.command.fault
	if kind.Instant && duration > 0 {
		p.fail(`%s cannot be undone, so it has no duration; remove "for %v"`, kind.Name, duration)
	}
	args := p.faultArgs(kind)
	if err := p.end(); err != nil {
		return err
	}
	if p.calledAs == slow && kind.Name == slowDisk && len(args.Times) == 0 {
		args.Times = []time.Duration{slowDefault}
	}
	return p.inject(kind, args, duration)
}

// inject injects a fault, and has it undone after the duration unless that is 0.
func (p *parser) inject(kind *faults.Kind, args faults.Args, duration time.Duration) error {
	timed := &timedFault{undoer: p.undoer, kind: kind, node: args.Node}
	if duration > 0 {
		args.EnsureUp = timed.requestStart
	}
	effect, err := kind.Inject(args)
	if effect.Note != "" {
		fmt.Fprintln(p.Out, effect.Note)
	}
	if effect.Fault != nil {
		p.result.Fault = effect.Fault.ID()
	}
	if !effect.Lasts() {
		return err
	}
	if kind.OfProcess {
		p.undoer.processChanged(args.Node)
	}
	if duration > 0 {
		timed.undoAfter(duration, effect)
	}
	return err
}

// cutDuration removes "for TIME" from the end of the words, and returns the time. It returns 0 if there is none.
func (p *parser) cutDuration() time.Duration {
	at := len(p.words) - 2
	if at < 0 || !strings.EqualFold(p.words[at], "for") {
		return 0
	}
	before := p.words[:at]
	p.words = p.words[at+1:]
	d := p.duration()
	if p.words = before; d == 0 {
		p.fail(`%s needs a duration above zero, as in "for 2s"`, p.command.Name)
	}
	return d
}

// faultArgs reads the target and the parameters of a fault.
func (p *parser) faultArgs(kind *faults.Kind) faults.Args {
	a := faults.Args{Cluster: p.c}
	switch kind.Target {
	case faults.OnNode:
		a.Node = p.node()
	case faults.OnBroker:
		a.Node = p.broker()
	case faults.OnLink:
		required := slices.DeleteFunc(slices.Clone(kind.Params), func(param faults.Param) bool { return param.Optional })
		a.From, a.To = p.sides(len(required))
	case faults.OnRequests:
		a.From, a.To = p.side(), p.side()
	case faults.OnCluster, faults.OnProgram:
	}
	for _, param := range kind.Params {
		if !param.Optional || len(p.words) > 0 {
			p.readParam(param.Type, &a)
		}
	}
	return a
}

func (p *parser) readParam(t faults.ParamType, a *faults.Args) {
	switch t {
	case faults.Time:
		a.Times = append(a.Times, p.duration())
	case faults.Fraction:
		a.Fraction = new(p.percentage())
	case faults.Rate:
		a.Rate = p.rate()
	case faults.Count:
		a.Count = p.count()
	case faults.Partition:
		part := p.partition()
		a.Partition = brokersim.TopicPartition{Topic: part.Topic, Partition: part.Partition}
	case faults.API:
		a.API = p.api()
	case faults.KafkaError:
		a.KafkaError = p.kafkaError()
	case faults.Action:
		a.Action = p.action()
	case faults.Flaw:
		a.Flaw = oneOf(p, "expired, wrong-host or unknown-authority", map[string]brokersim.CertificateFlaw{
			"expired": brokersim.Expired, "wrong-host": brokersim.WrongHost, "unknown-authority": brokersim.UnknownAuthority,
		})
	}
}

func (p *parser) action() brokersim.Action {
	switch {
	case p.skip("delay"):
		return brokersim.Delay(p.duration())
	case p.skip("answer"):
		return brokersim.Answer(p.kafkaError())
	}
	return oneOf(p, "an action that help lists", map[string]brokersim.Action{
		"hold-request": brokersim.HoldRequest, "hold-response": brokersim.HoldResponse,
		"drop-request": brokersim.DropRequest, "drop-response": brokersim.DropResponse,
	})
}

// heal ends one fault, or all of them.
func heal(p *parser) error {
	if len(p.words) == 0 {
		p.c.Heal()
		return nil
	}
	word := p.next()
	id, err := strconv.Atoi(word)
	if err != nil {
		p.failExpected("the id of a fault, such as 1", word)
	}
	if err := p.end(); err != nil {
		return err
	}
	f := p.c.Fault(id)
	if f == nil {
		return fmt.Errorf(`no fault with the id %d is in force; dump lists the faults, and "heal" alone ends all of them`, id)
	}
	f.Heal()
	return nil
}
