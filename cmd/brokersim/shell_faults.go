package main

import (
	"fmt"
	"syscall"
	"time"

	"github.com/brokersim/brokersim"
)

// inject injects a fault, unless parsing the command has failed.
func (p *commandParser) inject(fault func() *brokersim.Fault) error {
	if err := p.end(); err != nil {
		return err
	}
	return fault().Err()
}

func (p *commandParser) disk() *brokersim.Disk {
	p.skip("disk")
	if n := p.node(); n != nil {
		return n.Disk()
	}
	return nil
}

func slowDisk(p *commandParser) error {
	disk, write := p.disk(), optional(p, p.duration, 3*time.Second)
	sync := optional(p, p.duration, write)
	return p.inject(func() *brokersim.Fault { return disk.Slow(write, sync) })
}

func fullDisk(p *commandParser) error { return p.inject(p.disk().Full) }

func failDisk(p *commandParser) error {
	disk := p.disk()
	return p.inject(func() *brokersim.Fault { return disk.Fail(syscall.EIO) })
}

func wipeDisk(p *commandParser) error {
	p.skip("disk")
	b := p.broker()
	if err := p.end(); err != nil {
		return err
	}
	return b.Wipe()
}

func rot(p *commandParser) error {
	b, part, place := p.broker(), p.partition(), optional(p, p.percentage, 0.5)
	if err := p.end(); err != nil {
		return err
	}
	where, err := b.Rot(part.Topic, part.Partition, place)
	if err == nil {
		fmt.Fprintf(p.out, "%s: a bit is flipped in %s\n", b.Name(), where) // no event reports this
	}
	return err
}

func cut(p *commandParser) error {
	a, b := p.sides(0)
	return p.inject(func() *brokersim.Fault { return p.c.Net().Cut(a, b) })
}

func oneWay(p *commandParser) error {
	from, to := p.sides(0)
	return p.inject(func() *brokersim.Fault { return p.c.Net().OneWay(from, to) })
}

func latency(p *commandParser) error {
	a, b := p.sides(1)
	d, jitter := p.duration(), optional(p, p.duration, 0)
	return p.inject(func() *brokersim.Fault { return p.c.Net().Latency(a, b, d, jitter) })
}

func loss(p *commandParser) error {
	a, b := p.sides(1)
	chance := p.percentage()
	return p.inject(func() *brokersim.Fault { return p.c.Net().Loss(a, b, chance) })
}

func bandwidth(p *commandParser) error {
	a, b := p.sides(1)
	rate := p.rate()
	return p.inject(func() *brokersim.Fault { return p.c.Net().Bandwidth(a, b, rate) })
}

func intercept(p *commandParser) error {
	from, to, key := p.side(), p.side(), p.api()
	var do brokersim.Action
	switch {
	case p.skip("delay"):
		do = brokersim.Delay(p.duration())
	case p.skip("answer"):
		do = brokersim.Answer(p.kafkaError())
	default:
		do = oneOf(p, "an action that help lists", map[string]brokersim.Action{
			"hold-request": brokersim.HoldRequest, "hold-response": brokersim.HoldResponse,
			"drop-request": brokersim.DropRequest, "drop-response": brokersim.DropResponse,
		})
	}
	return p.inject(func() *brokersim.Fault { return p.c.Net().Intercept(from, to, key, do) })
}

func failNext(p *commandParser) error {
	b, key, kafkaErr, n := p.broker(), p.api(), p.kafkaError(), optional(p, p.count, 1)
	return p.inject(func() *brokersim.Fault { return b.FailNext(key, kafkaErr, n) })
}
