package main

import (
	"fmt"
	"syscall"
	"time"

	"github.com/brokersim/brokersim"
)

// inject puts a fault in force, unless the line has a mistake.
func (p *phrase) inject(fault func() *brokersim.Fault) error {
	if err := p.end(); err != nil {
		return err
	}
	return fault().Err()
}

func (p *phrase) disk() *brokersim.Disk {
	p.skip("disk")
	if n := p.node(); n != nil {
		return n.Disk()
	}
	return nil
}

func slowDisk(p *phrase) error {
	disk, write := p.disk(), optional(p, p.duration, 3*time.Second)
	sync := optional(p, p.duration, write)
	return p.inject(func() *brokersim.Fault { return disk.Slow(write, sync) })
}

func fullDisk(p *phrase) error { return p.inject(p.disk().Full) }

func failDisk(p *phrase) error {
	disk := p.disk()
	return p.inject(func() *brokersim.Fault { return disk.Fail(syscall.EIO) })
}

func wipeDisk(p *phrase) error {
	p.skip("disk")
	b := p.broker()
	if err := p.end(); err != nil {
		return err
	}
	return b.Wipe()
}

func rot(p *phrase) error {
	b, part, place := p.broker(), p.partition(), optional(p, p.share, 0.5)
	if err := p.end(); err != nil {
		return err
	}
	where, err := b.Rot(part.Topic, part.Partition, place)
	if err == nil {
		fmt.Fprintf(p.out, "%s: a bit is flipped in %s\n", b.Name(), where) // no event tells of it
	}
	return err
}

func cut(p *phrase) error {
	a, b := p.sides(0)
	return p.inject(func() *brokersim.Fault { return p.c.Net().Cut(a, b) })
}

func oneWay(p *phrase) error {
	from, to := p.sides(0)
	return p.inject(func() *brokersim.Fault { return p.c.Net().OneWay(from, to) })
}

func latency(p *phrase) error {
	a, b := p.sides(1)
	d, jitter := p.duration(), optional(p, p.duration, 0)
	return p.inject(func() *brokersim.Fault { return p.c.Net().Latency(a, b, d, jitter) })
}

func loss(p *phrase) error {
	a, b := p.sides(1)
	chance := p.share()
	return p.inject(func() *brokersim.Fault { return p.c.Net().Loss(a, b, chance) })
}

func bandwidth(p *phrase) error {
	a, b := p.sides(1)
	rate := p.rate()
	return p.inject(func() *brokersim.Fault { return p.c.Net().Bandwidth(a, b, rate) })
}

func intercept(p *phrase) error {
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

func failNext(p *phrase) error {
	b, key, answer, n := p.broker(), p.api(), p.kafkaError(), optional(p, p.count, 1)
	return p.inject(func() *brokersim.Fault { return b.FailNext(key, answer, n) })
}
